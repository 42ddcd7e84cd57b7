// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.ownership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.Fanout;
import dev.fanout.InstanceSpec;
import dev.fanout.StartRefusedException;
import dev.fanout.postgres.tests.kit.Diary;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.PostgresServer;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Logical replication and data-only restores leave sequences behind their data. */
@FanoutTest
@Tag("long")
class SequenceRepairTest {

    private static final String SEQUENCES =
            "select oid::regclass::text from pg_class where relnamespace = 'fanout'::regnamespace and relkind = 'S'";
    private static final String RESET_LANE = "alter sequence fanout.outbox_lane_0 restart";

    private final Diary diary = new Diary();

    private TestDatabase database;

    @BeforeEach
    void createDatabase(PostgresServer server) {
        database = server.createDatabase();
    }

    @AfterEach
    void dropDatabase() {
        database.close();
    }

    /** Delivers versions 1 to 5 of x, each in a publication of its own, so that the frontier moves. */
    private void deliverFive() {
        try (Fanout<Connection> fanout = Engines.started(database.pool(4), diary)) {
            for (int i = 0; i < 5; i++) {
                diary.awaitLine("x", Engines.append(fanout, "x"));
            }
        }
    }

    @Test
    void every_sequence_of_the_schema_is_checked() {
        Engines.on(database.pool(2)).build().close();

        assertThat(database.column("select sequence::text from fanout.sequence_marks(null)"))
                .containsExactlyInAnyOrderElementsOf(database.column(SEQUENCES));
    }

    @Test
    void opening_raises_all_sequences_past_their_data() {
        deliverFive();
        try (Fanout<Connection> fanout = withQueue()) {
            fanout.queue("work").register(InstanceSpec.of("worker"));
            fanout.start();
            for (int i = 0; i < 3; i++) {
                Engines.append(fanout, "y");
                assertThat(work(fanout)).isEqualTo(i + 1);
            }
        }
        database.column(SEQUENCES).forEach(name -> database.execute("alter sequence " + name + " restart"));

        try (Fanout<Connection> fanout = withQueue()) {
            assertThat(database.column("select sequence::text from fanout.sequence_marks(null)"
                            + " where highest >= fanout.sequence_next(sequence)"))
                    .isEmpty();
            fanout.queue("work").register(InstanceSpec.of("second", "worker"));
            fanout.start();
            Engines.append(fanout, "y");
            assertThat(work(fanout)).isEqualTo(4);
        }
    }

    private Fanout<Connection> withQueue() {
        return Engines.on(database.pool(4))
                .child("work", child -> child.of(Engines.STREAM).queue())
                .build();
    }

    private static long work(Fanout<Connection> fanout) {
        var items = Awaitility.await()
                .atMost(Engines.PATIENCE)
                .until(() -> fanout.queue("work").claim(1, Duration.ofMinutes(5)), found -> !found.isEmpty());
        fanout.queue("work").acknowledge(items);
        return items.get(0).event().version();
    }

    @Test
    void events_appended_while_the_sequence_was_behind_are_delivered_in_order() {
        deliverFive();
        try (Fanout<Connection> appender = Engines.on(database.pool(2)).build()) {
            database.execute(RESET_LANE);
            // enough for the sequence to catch up, so that only the rows show the fault
            for (int i = 0; i < 8; i++) {
                Engines.append(appender, "x");
            }
        }
        try (Fanout<Connection> fanout = Engines.started(database.pool(4), diary)) {
            diary.awaitLine("x", Engines.append(fanout, "x"));
        }
        diary.assertToldOnceInOrder();
    }

    @Test
    void a_new_incarnation_raises_sequences_under_a_running_process() {
        deliverFive();
        try (Fanout<Connection> fanout = Engines.on(database.pool(2)).build()) {
            database.execute(RESET_LANE);
            fanout.restored();

            assertThat(database.number("select nextval('fanout.outbox_lane_0')"))
                    .isGreaterThan(database.number("select max(mark) from fanout.frontier"));
        }
    }

    @Test
    void the_repair_waits_for_an_open_append_and_keeps_its_event_in_order() throws Exception {
        deliverFive();
        try (Fanout<Connection> appender = Engines.on(database.pool(2)).build();
                Connection tx = database.connect()) {
            Engines.append(appender, "x");
            database.execute(RESET_LANE);
            tx.setAutoCommit(false);
            Engines.append(appender, tx, "x");
            CompletableFuture<Fanout<Connection>> opening =
                    CompletableFuture.supplyAsync(() -> Engines.started(database.pool(4), diary), Engines.ASIDE);
            Awaitility.await()
                    .atMost(Engines.PATIENCE)
                    .until(() -> database.number("select count(*) from pg_locks where not granted"
                                    + " and relation = 'fanout.entity'::regclass")
                            > 0);
            tx.commit();
            try (Fanout<Connection> fanout = opening.get()) {
                diary.awaitLine("x", Engines.append(appender, "x"));
                assertThat(fanout.children().list()).hasSize(1);
            }
        }
        diary.assertToldOnceInOrder();
    }

    @Test
    void a_role_that_may_not_raise_a_sequence_is_refused_with_the_statement() {
        deliverFive();
        String role = "raiser_" + database.name().substring("fanout_test_".length());
        database.execute("""
                create role %1$s;
                grant usage on schema fanout to %1$s;
                grant select on all tables in schema fanout to %1$s;
                grant select on all sequences in schema fanout to %1$s;
                alter function fanout.raise_sequences owner to %1$s""".formatted(role));
        try {
            database.execute("alter sequence fanout.event_seq_seq restart");

            assertThatThrownBy(() -> Engines.on(database.pool(2)).build())
                    .isInstanceOf(StartRefusedException.class)
                    .hasMessageContaining("select setval('fanout.event_seq_seq', 5);");
        } finally {
            List.of("drop owned by ", "drop role ").forEach(drop -> database.execute(drop + role));
        }
    }
}
