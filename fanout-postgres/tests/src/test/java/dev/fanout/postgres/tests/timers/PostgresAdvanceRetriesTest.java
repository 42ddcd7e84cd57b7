// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.timers;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Store;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;

@FanoutTest
@Tag("long")
class PostgresAdvanceRetriesTest extends AdvanceRetriesContract<Connection> {

    private final HikariDataSource pool;

    PostgresAdvanceRetriesTest(TestDatabase database) {
        database.reset();
        pool = database.pool(12);
    }

    @Override
    Store<Connection> store() {
        return PostgresStore.of(pool);
    }

    @AfterEach
    @Override
    void closeEngines() {
        super.closeEngines();
        pool.close();
    }
}
