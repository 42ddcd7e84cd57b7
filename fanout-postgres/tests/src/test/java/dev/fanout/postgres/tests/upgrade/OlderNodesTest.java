// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.Append;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.PostgresServer;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Upgrades databases that have rows of nodes from before the previous release. */
@FanoutTest
@Tag("long")
class OlderNodesTest {

    private static final String REQUIRED = "select max(version::integer) from fanout.flyway_schema_history";
    private static final String NODES = "select name from fanout.node";

    /** Inserts the columns that the previous release does. */
    private static final String JOIN =
            "insert into fanout.node (name, lease_length, children, schema_version) values (?, '1 hour', '{}', ?)";

    /** No node starts, so none can evict the dead ones. */
    @ParameterizedTest
    @CsvSource({"released, 7, false", "released, 7, true", "payments, 40, false", "payments, 40, true"})
    void dead_nodes_prevent_no_timer_erasure_or_repartition(
            String dump, int version, boolean script, PostgresServer server) throws Exception {
        try (TestDatabase database = server.createDatabase()) {
            Dump.load(database, dump, Duration.ofHours(1));
            assertThat(database.column(NODES)).isNotEmpty();
            if (script) {
                database.execute(PostgresStore.upgradeScript("fanout", version));
                assertThat(database.number(REQUIRED)).isEqualTo(79);
            }

            try (Fanout<Connection> fanout = Fanout.builder(PostgresStore.of(database.pool(4))).stream(
                                    "probes", stream -> stream.entities("probe"))
                            .build();
                    Connection tx = database.connect()) {
                tx.setAutoCommit(false);
                fanout.schedule(
                        tx, "probe", Instant.EPOCH, Append.to("probe", "new").eventJson("expired", "{}"));
                fanout.append(tx, Append.to("probe", "old").eventJson("created", "{}"));
                tx.commit();

                assertThat(database.column("select key from fanout.timers")).contains("probe");
                assertThat(fanout.erase(EntityRef.of("probe", "old"))).isTrue();
                fanout.repartition("probes", 3);
                assertThat(database.number("select partitions from fanout.stream where name = 'probes'"))
                        .as("the old partition and the new ones")
                        .isEqualTo(1 + 3);
            }
            assertThat(database.number(REQUIRED)).isEqualTo(79);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void the_upgrade_keeps_the_nodes_of_the_previous_release_and_evicts_older_ones_for_good(
            boolean script, PostgresServer server) throws Exception {
        try (TestDatabase database = server.createDatabase()) {
            Dump.load(database, "bakery", Duration.ofHours(1));
            database.execute("delete from fanout.node");
            database.execute(JOIN, "previous", 79);
            database.execute(JOIN, "older", 76);

            if (script) {
                database.execute(PostgresStore.upgradeScript("fanout", 79));
            } else {
                Fanout.builder(PostgresStore.of(database.pool(4))).build().close();
            }

            assertThat(database.column(NODES)).containsExactly("previous");
            assertThat(database.number(REQUIRED)).isEqualTo(79);
            assertThatThrownBy(() -> database.execute(JOIN, "older", 76))
                    .hasStackTraceContaining("node older cannot join: the schema requires version 79");
            assertThat(database.execute(JOIN, "restarted", 79)).isOne();
        }
    }

    @Test
    void the_upgrade_deletes_the_stored_warnings_about_a_lower_required_version(PostgresServer server)
            throws Exception {
        try (TestDatabase database = server.createDatabase()) {
            Dump.load(database, "hotel", Duration.ofHours(1));
            database.execute("delete from fanout.node");
            assertThat(database.text("select fanout.require_version(51, 'a feature')::text"))
                    .isEqualTo("true");
            String warnings = "select count(*) from fanout.problem where kind = 'rollback_limited'";
            assertThat(database.number(warnings)).isPositive();

            Fanout.builder(PostgresStore.of(database.pool(4))).build().close();

            assertThat(database.number(warnings)).isZero();
        }
    }

    /** A view that selects {@code *} names each column, as a dump of {@code pg_dump --data-only} does. */
    @Test
    void the_upgrade_keeps_each_column_of_the_nodes(PostgresServer server) throws Exception {
        try (TestDatabase database = server.createDatabase()) {
            Dump.load(database, "bakery", Duration.ofHours(1));
            database.execute("create view public.replicas as select * from fanout.node");

            Fanout.builder(PostgresStore.of(database.pool(4))).build().close();

            assertThat(database.column("select name from public.replicas")).isNotEmpty();
        }
    }

    /** Release 0.13 stored {@code kafka_policy_unknown} without an expiry. */
    @Test
    void the_upgrade_deletes_a_removed_kind_of_problem_and_keeps_the_others(PostgresServer server) throws Exception {
        try (TestDatabase database = server.createDatabase()) {
            Dump.load(database, "cinema", Duration.ofHours(1));
            database.execute("""
                    insert into fanout.problem (kind, subject, severity, cause, remedy, expires_at)
                    select kind, 'search/orders', 'WARNING', 'why', 'how', now() + interval '99 years'
                      from unnest(array['kafka_policy_unknown', 'moved']) kind""");

            Fanout.builder(PostgresStore.of(database.pool(4))).build().close();

            assertThat(database.column("select kind from fanout.problem where subject = 'search/orders'"))
                    .containsExactly("moved");
        }
    }
}
