// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.children;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;

@FanoutTest
@Tag("long")
class RetryNowTest extends RetryNowScenarios<Connection> {

    private final HikariDataSource pool;

    RetryNowTest(TestDatabase database) {
        database.reset();
        pool = database.pool(8);
    }

    @AfterEach
    void close() {
        stop();
        pool.close();
    }

    @Override
    Link<Connection> connect() {
        return new Link<>(Storage.of(PostgresStore.of(pool)), pool::close);
    }

    /** These scenarios keep no journal. */
    @Override
    void write(Connection tx, String id, String line) {}

    @Override
    List<String> journal(String id) {
        return List.of();
    }
}
