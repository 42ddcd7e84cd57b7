// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.rebuild;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@FanoutTest
@Tag("long")
class PostgresReplayAppendsTest extends ReplayAppendsContract<Connection> {

    private final TestDatabase database;
    private final HikariDataSource pool;

    PostgresReplayAppendsTest(TestDatabase database) {
        database.reset();
        this.database = database;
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

    @Test
    void a_rebuild_deletes_the_counts_of_the_previous_one() throws Exception {
        start(true);
        rebuild();
        rebuild();

        assertThat(database.column("select sum(appends)::text from fanout.ignored_append"))
                .containsExactly("" + ORDERS);
    }
}
