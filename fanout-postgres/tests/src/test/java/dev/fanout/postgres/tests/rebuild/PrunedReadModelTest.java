// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.rebuild;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;

@FanoutTest
@Tag("long")
class PrunedReadModelTest extends PrunedReadModelScenarios<Connection> {

    private final TestDatabase database;
    private final HikariDataSource pool;

    PrunedReadModelTest(TestDatabase database) {
        database.reset();
        this.database = database;
        this.pool = database.pool(8);
    }

    @Override
    Storage<Connection> connect() {
        return Storage.of(PostgresStore.of(pool));
    }

    @Override
    void expireLog() {
        database.execute("update fanout.log set committed_at = committed_at - interval '8 days'");
    }

    @AfterEach
    void closePool() {
        stop();
        pool.close();
    }
}
