// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.queues;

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
class PostgresItemOrderTest extends ItemOrderContract<Connection> {

    private final HikariDataSource pool;

    PostgresItemOrderTest(TestDatabase database) {
        database.reset();
        this.pool = database.pool(6);
    }

    @Override
    Storage<Connection> store() {
        return Storage.of(PostgresStore.of(pool));
    }

    @AfterEach
    @Override
    void close() {
        super.close();
        pool.close();
    }
}
