// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.append;

import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;

@FanoutTest
@Tag("long")
class PostgresUnroutedTypesTest extends UnroutedTypesContract<Connection> {

    private final HikariDataSource pool;

    PostgresUnroutedTypesTest(TestDatabase database) {
        database.reset();
        pool = database.pool(12);
    }

    @AfterEach
    @Override
    void closeEngines() {
        super.closeEngines();
        pool.close();
    }

    @Override
    Storage<Connection> store() {
        return Storage.of(PostgresStore.of(pool));
    }

    @Override
    void until(BooleanSupplier condition) {
        await().atMost(Engines.PATIENCE).until(condition::getAsBoolean);
    }
}
