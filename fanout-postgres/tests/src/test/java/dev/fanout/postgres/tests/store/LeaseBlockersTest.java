// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.internal.store.Lease;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.EmbeddedPostgres;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Needs a server of its own, because it sets the counters of transactions and multixacts to the same number. */
@Tag("long")
class LeaseBlockersTest {

    private static final int LOCKERS = 12;

    @Test
    void a_taker_ends_no_transaction_whose_id_equals_the_multixact_of_the_lease() throws SQLException {
        try (EmbeddedPostgres server =
                        EmbeddedPostgres.builder().set("autovacuum", "off").start();
                TestDatabase database = server.createDatabase();
                Parts taker = Parts.open(database.pool(2), database.dataSource())) {
            Lease stale = taker.lease("lane/7");
            advanceMultixactsPastTransactions(database);
            String fence = "select from fanout.lease for share";
            try (Connection first = begin(database, fence);
                    Connection second = begin(database, fence)) {
                long multixact = database.number("select xmax::text from fanout.lease where resource = 'lane/7'");
                database.execute(
                        "do $$ begin while txid_current() < " + (multixact - 1) + " loop commit; end loop; end $$");
                try (Connection application = begin(database, "select txid_current()")) {
                    assertThat(database.column(
                                    "select backend_xid from pg_stat_activity where backend_xid is not null"))
                            .contains(Long.toString(multixact));

                    await().atMost(Engines.PATIENCE)
                            .until(() -> taker.leases
                                    .take("lane/7", stale.token(), stale.node())
                                    .isPresent());

                    assertThat(List.of(first.isValid(0), second.isValid(0))).containsOnly(false);
                    assertThat(application.isValid(0)).isTrue();
                }
            }
        }
    }

    /** Each row gets another set of lockers, and so another multixact. */
    private static void advanceMultixactsPastTransactions(TestDatabase database) throws SQLException {
        database.execute("create table shared as select generate_series(1, " + (1 << LOCKERS) + ") as id");
        List<Connection> lockers = new ArrayList<>();
        for (int bit = 0; bit < LOCKERS; bit++) {
            lockers.add(begin(database, "select from shared where id & " + (1 << bit) + " <> 0 for share"));
        }
        for (Connection locker : lockers) {
            locker.close();
        }
    }

    private static Connection begin(TestDatabase database, String sql) throws SQLException {
        Connection connection = database.connect();
        connection.setAutoCommit(false);
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
        return connection;
    }
}
