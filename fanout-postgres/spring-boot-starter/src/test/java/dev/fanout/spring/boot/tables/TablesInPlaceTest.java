// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.tables;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Rebuild.State;
import dev.fanout.Rebuilds.Option;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.PGConnection;

/** Tests a rebuild in place that begins while another transaction uses a table. */
@FanoutTest
@Tag("long")
class TablesInPlaceTest {

    @ParameterizedTest
    @ValueSource(
            strings = {
                "select from sale",
                "select from visit_0",
                "lock table sale in share update exclusive mode" // as VACUUM does
            })
    void only_the_rebuild_waits(String use, TestDatabase database) throws SQLException {
        try (Shop shop = new Shop(database);
                Connection report = database.connect();
                Statement statement = report.createStatement()) {
            database.execute("""
                    create table visit (id text) partition by hash (id);
                    create table visit_0 partition of visit for values with (modulus 1, remainder 0)
                    """);
            shop.start("tables=sale, revenue, visit").sell(3);
            shop.model.price = 2;
            report.setAutoCommit(false);
            statement.execute("set application_name = report; " + use);

            shop.startRebuild(Option.IN_PLACE);

            shop.awaitCause(
                    "waits for backend " + report.unwrap(PGConnection.class).getBackendPID() + " (report)");
            database.execute("set lock_timeout = '20s'; select from sale, revenue, visit");
            assertThat(shop.total()).isEqualTo(3);

            report.rollback();
            shop.awaitState(State.DONE);
            assertThat(shop.total()).isEqualTo(6);
        }
    }
}
