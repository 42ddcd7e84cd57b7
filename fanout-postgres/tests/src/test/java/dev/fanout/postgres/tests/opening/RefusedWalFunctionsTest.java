// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.opening;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.postgres.tests.kit.Shop;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.PostgresServer;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Servers that refuse the WAL or control-file functions, as Aurora does. Each test alters its own database's catalog. */
@FanoutTest
@Tag("long")
class RefusedWalFunctionsTest {

    private final TestDatabase database;

    RefusedWalFunctionsTest(PostgresServer server) {
        this.database = server.createDatabase();
    }

    @AfterEach
    void drop() {
        database.close();
    }

    @ParameterizedTest
    @CsvSource({
        "pg_current_wal_lsn, '', pg_lsn, 55000",
        "pg_walfile_name, pg_lsn, text, 0A000",
        "pg_control_system, '', table (system_identifier bigint), 0A000"
    })
    void a_fresh_install_delivers(String function, String parameter, String result, String state) {
        refuse(function, parameter, result, state);

        assertDelivers(database.dataSource());
    }

    @Test
    void the_script_installs_a_schema_that_delivers() {
        refuse("pg_current_wal_lsn", "", "pg_lsn", "55000");
        try {
            database.execute(PostgresStore.script("fanout", "no_wal"));

            assertDelivers(database.dataSource());
        } finally {
            database.execute("drop schema if exists fanout cascade");
            database.execute("drop role if exists no_wal_reader, no_wal_appender, no_wal_runner");
        }
    }

    @Test
    void an_owner_that_may_not_call_the_functions_delivers_and_every_role_gets_the_same_answer() {
        database.execute("revoke execute on function pg_current_wal_lsn(), pg_control_system() from public");
        database.execute("create role wal_owner login password 'x'; create schema fanout authorization wal_owner");
        try {
            assertDelivers(Logins.as(database, "wal_owner"));

            assertThat(database.text("select fanout.timeline()::text")).isEqualTo("(0,0)");
        } finally {
            database.execute("drop owned by wal_owner cascade; drop role wal_owner");
        }
    }

    @Test
    void a_transient_error_is_not_mistaken_for_another_timeline() {
        Shop.on(database.dataSource()).close();
        assertThat(database.number("select timeline from fanout.timeline()")).isPositive();
        refuse("pg_current_wal_lsn", "", "pg_lsn", "53200");

        assertThatThrownBy(() -> database.text("select fanout.timeline()::text"))
                .hasStackTraceContaining("refused");
    }

    private void refuse(String function, String parameter, String result, String state) {
        String signature = "pg_catalog." + function + "(" + parameter + ")";
        database.execute("alter function " + signature + " rename to replaced");
        database.execute("create function " + signature + " returns " + result
                + " language plpgsql as $$ begin raise 'refused' using errcode = '" + state + "'; end $$");
    }

    private void assertDelivers(DataSource source) {
        AtomicBoolean delivered = new AtomicBoolean();
        try (Fanout<Connection> fanout = Engines.started(source, event -> {
            delivered.set(true);
            return Outcome.applied();
        })) {
            Engines.append(fanout, "a");
            await().atMost(Engines.PATIENCE).untilTrue(delivered);
        }
        assertThat(database.number("select count(*) from fanout.incarnation")).isEqualTo(1);
        assertThat(database.number("select checksum from fanout.flyway_schema_history where version = '1'"))
                .as("the checksum that existing databases have recorded")
                .isEqualTo(-1062287801);
    }
}
