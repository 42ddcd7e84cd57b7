// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.store;

import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import dev.fanout.testkit.contract.Harness;
import dev.fanout.testkit.contract.StoreContract;
import java.sql.Connection;
import java.sql.SQLException;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;

@FanoutTest
@Tag("long")
@Tag("core")
class PostgresStoreContractTest extends StoreContract<Connection> {

    private static PostgresHarness.Pools pools;

    private final TestDatabase database;

    PostgresStoreContractTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeAll
    static void prepare(TestDatabase database) {
        database.execute("create table host (key text primary key, value text not null)");
        pools = PostgresHarness.Pools.of(database);
    }

    @Override
    protected Harness<Connection> harness() throws SQLException {
        return new PostgresHarness(database, pools);
    }
}
