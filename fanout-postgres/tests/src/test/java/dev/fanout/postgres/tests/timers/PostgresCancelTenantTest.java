// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.timers;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.ChildSpec;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@FanoutTest
@Tag("long")
class PostgresCancelTenantTest extends CancelTenantContract<Connection> {

    private final TestDatabase database;
    private final HikariDataSource pool;

    PostgresCancelTenantTest(TestDatabase database) {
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

    /** The upgrade creates no index on a large table. */
    @ParameterizedTest
    @CsvSource({"true, 20000", "false, 3"})
    void the_lookup_by_key_does_not_read_the_other_timers(boolean indexed, int tenants) throws Exception {
        build(ChildSpec::queue);
        database.execute("""
                insert into fanout.timer (due_at, fire_at, entity_version, size, deletes, history_only, tenant, key, entity_type,
                                          entity_id, streams, event_ids, event_types, payloads, headers)
                select '2999-01-01', '2999-01-01', 0, 0, false, false, 't' || mod(n, TENANTS), 'k' || n, 'order', n, '{}', '{}', '{}', '{}', '{}'
                  from generate_series(1, 20000) n""".replace("TENANTS", "" + tenants));
        if (!indexed) {
            database.execute("drop index fanout.timer_key");
        }
        try {
            assertOutsideADelivery();

            long fetched = fanout.inTransaction(tx -> {
                long before = pagesRead(tx);
                assertThat(fanout.cancel(tx, KEY)).isFalse();
                return pagesRead(tx) - before;
            });
            assertThat(fetched).isLessThan(50);
        } finally {
            database.execute("create index if not exists timer_key on fanout.timer (key) where tenant <> 'default'");
        }
    }

    /** Returns the session's unreported reads of the timers and their indexes, which do not reset within a transaction. */
    private static long pagesRead(Connection tx) throws SQLException {
        try (var statement = tx.createStatement();
                var row = statement.executeQuery(
                        "select sum(pg_stat_get_xact_blocks_fetched(oid)) from pg_class where relkind in ('r', 'i') and relname ~ '^timer'")) {
            row.next();
            return row.getLong(1);
        }
    }
}
