// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.ownership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.Append;
import dev.fanout.Appended;
import dev.fanout.Applied;
import dev.fanout.Children;
import dev.fanout.ConsumerSpec;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Filter;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.StartRefusedException;
import dev.fanout.Status;
import dev.fanout.Subscriber;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.postgres.tests.kit.Warnings;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.PostgresServer;
import dev.fanout.testkit.TestDatabase;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A test's cleaner empties fanout's tables, before a start or under a running node. */
@FanoutTest
@Tag("long")
class EmptiedSchemaTest {

    private static final String HISTORY = "flyway_schema_history";

    private final List<String> received = new CopyOnWriteArrayList<>();
    private TestDatabase database;

    /** The cleaners. Each raises its deadlock timeout, so that PostgreSQL aborts fanout's statement in a deadlock. */
    private enum Cleaner {
        TRUNCATE("truncate %s"),
        RESTART_IDENTITY("truncate %s restart identity cascade"),
        DELETE("set local session_replication_role = replica; delete from %s");

        private final String sql;

        Cleaner(String sql) {
            this.sql = sql;
        }

        void empty(TestDatabase database, List<String> tables) {
            String statements = this == DELETE
                    ? String.join(";", tables.stream().map(sql::formatted).toList())
                    : sql.formatted(String.join(", ", tables));
            // As the manual says, the cleaner repeats its statements after a deadlock.
            database.execute("do $$ begin loop begin " + statements
                    + "; exit; exception when deadlock_detected then null; end; end loop; end $$");
        }
    }

    @BeforeEach
    void createDatabase(PostgresServer server) {
        database = server.createDatabase();
    }

    @AfterEach
    void dropDatabase() {
        database.close();
    }

    private List<String> tablesExcept(String... kept) {
        return database.column("select tablename from pg_tables where schemaname = 'fanout' order by 1").stream()
                .filter(table -> !List.of(kept).contains(table))
                .map(table -> "fanout." + table)
                .toList();
    }

    private Outcome receive(String receiver, Event event) {
        received.add(receiver + " " + event.payload().json().replace("\"", ""));
        return Outcome.applied();
    }

    private FanoutBuilder<Connection> with(String child) {
        return Engines.on(database.pool(6))
                .settings(Engines.BRISK.leaseLength(Engines.PATIENCE))
                .child(child, c -> c.of(Engines.STREAM).projection(event -> receive(child, event)));
    }

    private static Append event(String value) {
        return Append.to("asset", "x").eventJson("set", "\"" + value + "\"");
    }

    private static Appended append(Fanout<Connection> fanout, String value) {
        return Engines.again(fanout, tx -> fanout.append(tx, event(value)));
    }

    private static void eventually(ThrowingRunnable assertion) {
        Awaitility.await()
                .atMost(Engines.PATIENCE)
                .pollInterval(Duration.ofMillis(20))
                .untilAsserted(assertion);
    }

    private void assertDelivers(Fanout<Connection> fanout, String value) {
        assertThat(fanout.awaitApplied("search", append(fanout, value), Engines.PATIENCE))
                .isEqualTo(Applied.APPLIED);
        assertThat(received).contains("search " + value);
    }

    private void runOnce(String value) {
        try (Fanout<Connection> fanout = with("search").build()) {
            fanout.start();
            assertDelivers(fanout, value);
        }
    }

    @Test
    void a_start_recovers_after_each_cleaner() {
        runOnce("first");
        String history = "select script || checksum || (version is null) from fanout." + HISTORY + " order by 1";
        List<String> migrations = database.column(history);
        for (Cleaner cleaner : Cleaner.values()) {
            for (String kept : List.of(HISTORY, "nothing")) {
                cleaner.empty(database, tablesExcept(kept));
                try (Warnings warnings = new Warnings()) {
                    runOnce(cleaner + kept);
                    assertThat(warnings.lines()).singleElement().asString().contains("schema=fanout was emptied");
                }
                assertThat(database.column(history)).isEqualTo(migrations);
            }
        }
    }

    @Test
    void a_running_node_delivers_the_next_append_to_every_kind_of_receiver() {
        // Gives the stream another number than a new registration would.
        Fanout.builder(PostgresStore.of(database.pool(2))).stream("other", s -> s.entities("other"))
                .build()
                .close();
        try (Fanout<Connection> fanout = with("search").stream("copy", s -> s.partitions(1))
                        .child("link", c -> c.of(Engines.STREAM).stream("copy"))
                        .child("table", c -> c.of("copy").transactional((event, tx) -> receive("table", event)))
                        .child("work", c -> c.of(Engines.STREAM).queue())
                        .build();
                Warnings warnings = new Warnings()) {
            fanout.queue("work").declare(InstanceSpec.of("worker"));
            fanout.queue("work").consume(ConsumerSpec.of(item -> receive("consumer", item.event())));
            subscribe(fanout, event -> receive("subscriber", event));
            fanout.start();
            assertAllReceive(fanout, "first");
            for (Cleaner cleaner : Cleaner.values()) {
                for (String kept : List.of(HISTORY, "nothing")) {
                    cleaner.empty(database, tablesExcept(kept));
                    assertAllReceive(fanout, cleaner + kept);
                }
            }
            assertThat(warnings.lines())
                    .filteredOn(line -> !line.contains("failed and will be tried again")) // a deadlock's victim
                    .hasSize(6)
                    .allMatch(line -> line.contains("was emptied"));
            assertThat(fanout.status().problems()).isEmpty();
        }
    }

    @Test
    void a_busy_subscriber_gets_the_events_that_were_read_before_its_gap() {
        CompletableFuture<Void> release = new CompletableFuture<>();
        try (Fanout<Connection> fanout = with("search").build()) {
            subscribe(fanout, event -> {
                receive("busy", event);
                release.join();
            });
            subscribe(fanout, event -> receive("idle", event));
            fanout.start();
            try {
                append(fanout, "first");
                eventually(() -> assertThat(received).contains("busy first", "idle first"));
                Cleaner.RESTART_IDENTITY.empty(database, tablesExcept());
                append(fanout, "second");
                eventually(() -> assertThat(received).contains("idle second"));
            } finally {
                release.complete(null);
            }

            eventually(() -> assertThat(received).containsOnlyOnce("busy second"));
        }
    }

    private static void subscribe(Fanout<Connection> fanout, Consumer<Event> receiver) {
        fanout.subscribe(Engines.STREAM, Filter.anyType(), new Subscriber() {
            @Override
            public void onEvent(Event event, String token) {
                receiver.accept(event);
            }

            @Override
            public void onGap(Gap gap, String token) {}
        });
    }

    private void assertAllReceive(Fanout<Connection> fanout, String value) {
        Engines.again(fanout, tx -> {
            fanout.schedule(tx, "timer", Instant.now(), event("timer " + value));
            return fanout.append(tx, event(value));
        });
        for (String receiver : List.of("search", "table", "consumer", "subscriber")) {
            eventually(
                    () -> assertThat(received).containsOnlyOnce(receiver + " " + value, receiver + " timer " + value));
        }
    }

    @Test
    void a_node_that_surveys_a_cleaner_halfway_delivers_the_next_append() {
        try (Fanout<Connection> fanout = with("search").build()) {
            fanout.start();
            assertDelivers(fanout, "first");
            try (Warnings warnings = new Warnings()) {
                Cleaner.RESTART_IDENTITY.empty(database, List.of("fanout.stream"));
                eventually(() -> assertThat(warnings.ofAnyLevel()).contains("is declared here, and detached"));
            }
            Cleaner.RESTART_IDENTITY.empty(database, tablesExcept("stream"));

            assertDelivers(fanout, "second");
        }
    }

    @Test
    void an_append_finds_the_streams_if_the_recovery_commits_while_it_reads_them() throws SQLException {
        PostgresStore store = PostgresStore.of(database.pool(3));
        try (Fanout<Connection> fanout = Fanout.builder(store).stream(Engines.STREAM, s -> s.entities("asset"))
                        .build();
                Connection tx = database.pool(1).getConnection()) {
            Cleaner.RESTART_IDENTITY.empty(database, tablesExcept());
            tx.setAutoCommit(false);
            InvocationHandler recoverHalfway = (proxy, method, arguments) -> {
                if (method.getName().equals("prepareStatement")
                        && arguments[0].toString().matches("(?s).*exists \\(select from \\S+\\.incarnation\\)\\s*")) {
                    with("search").build().close();
                }
                return method.invoke(tx, arguments);
            };

            Optional<Layout> layout = Storage.of(store).appends().layout((Connection) Proxy.newProxyInstance(
                    getClass().getClassLoader(), new Class<?>[] {Connection.class}, recoverHalfway));

            assertThat(layout.orElseThrow().stream(Engines.STREAM)).isPresent();
            assertThat(fanout.children().list())
                    .extracting(Children.Child::name)
                    .containsExactly("search");
        }
    }

    @Test
    void a_process_registers_its_children_when_another_has_recovered_the_schema() {
        try (Fanout<Connection> first = with("search").build();
                Fanout<Connection> second = with("mail").build()) {
            first.start();
            second.start();
            for (int round = 0; round < 2; round++) {
                String value = "round " + round;
                if (round == 1) {
                    second.stop(Engines.PATIENCE);
                }
                Cleaner.RESTART_IDENTITY.empty(database, tablesExcept());
                assertDelivers(first, value);
                second.start();
                eventually(() -> assertThat(received).contains("mail " + value));
            }
            assertThat(second.children().list()).noneMatch(Children.Child::needsRebuild);
        }
    }

    @Test
    void a_self_gated_store_gets_higher_versions_and_needs_a_rebuild() {
        List<Integer> incarnations = new CopyOnWriteArrayList<>();
        try (Fanout<Connection> fanout = with("search")
                .child(
                        "index",
                        c -> c.of(Engines.STREAM).selfGated(event -> {
                            incarnations.add(event.incarnation());
                            return Outcome.applied();
                        }))
                .build()) {
            fanout.start();
            for (int round = 1; round <= 2; round++) {
                Cleaner.TRUNCATE.empty(database, tablesExcept());
                fanout.awaitApplied("index", append(fanout, "x"), Engines.PATIENCE);
            }
            assertThat(incarnations).containsExactly(1, 2);
            assertThat(fanout.children().list())
                    .filteredOn(Children.Child::needsRebuild)
                    .extracting(Children.Child::name)
                    .containsExactly("index");
        }
    }

    @Test
    void some_emptied_tables_are_an_error_in_the_status_and_refuse_a_start() {
        assertReported(List.of("fanout." + HISTORY), "has lost the rows of " + HISTORY);
        assertReported(List.of("fanout.incarnation"), "has lost the rows of incarnation");
        assertReported(List.of("fanout.attachment"), "has lost the rows of attachment");
        assertReported(List.of("fanout.stream"), "has lost the rows of stream");
        assertReported(List.of("fanout.entity", "fanout.event"), "has lost the rows of entity");
        assertReported(tablesExcept("entity", "event"), "these tables still hold data: event");
    }

    private void assertReported(List<String> emptied, String message) {
        try (Fanout<Connection> fanout = with("search").build()) {
            fanout.start();
            assertDelivers(fanout, message);
            eventually(() -> assertThat(database.number("select count(*) from fanout.gate"))
                    .isPositive());
            Cleaner.RESTART_IDENTITY.empty(database, emptied);

            eventually(() -> assertThat(fanout.status().problems())
                    .anyMatch(problem -> problem.kind().equals("tables_emptied")
                            && problem.severity() == Status.Severity.ERROR
                            && problem.cause().contains(message)));
        }
        assertThatThrownBy(() -> with("search").build())
                .isInstanceOf(StartRefusedException.class)
                .hasMessageContaining(message);
        Cleaner.TRUNCATE.empty(database, tablesExcept());
    }

    @Test
    void emptied_events_are_an_error_in_the_status_also_after_a_restart_and_an_append() {
        runOnce("first");
        database.execute("truncate fanout.event");

        try (Fanout<Connection> fanout = with("search").build()) {
            assertLost(fanout, "event");
            fanout.start();
            assertDelivers(fanout, "second");
            assertLost(fanout, "event");
        }
    }

    @Test
    void the_sweep_keeps_the_cursors_that_show_emptied_attachments() {
        runOnce("first");
        PostgresStore store = PostgresStore.of(database.pool(2));
        try (Fanout<Connection> fanout = Fanout.builder(store).build()) {
            database.execute("truncate fanout.attachment cascade");
            Storage.of(store).attachments().sweep(100);

            assertLost(fanout, "attachment");
        }
    }

    @Test
    void the_sweep_keeps_the_log_of_emptied_streams() {
        runOnce("first");
        PostgresStore store = PostgresStore.of(database.pool(2));
        try (Fanout<Connection> fanout = Fanout.builder(store).build()) {
            for (String emptied : List.of("stream", "cursor")) {
                database.execute("truncate fanout." + emptied + " cascade");
                Storage.of(store).attachments().sweep(100);

                assertThat(database.number("select count(*) from fanout.log")).isOne();
                assertLost(fanout, "stream");
            }
        }
    }

    @Test
    void records_that_reach_the_last_deleted_stream_are_swept_and_are_no_loss() {
        runOnce("first");
        database.execute("create table late as table fanout.log");
        PostgresStore store = PostgresStore.of(database.pool(2));
        try (Fanout<Connection> fanout = Fanout.builder(store).build()) {
            fanout.deleteStream(Engines.STREAM);
            database.execute("insert into fanout.log table late");

            assertThat(fanout.status().problems())
                    .noneMatch(problem -> problem.kind().equals("tables_emptied"));
            assertThat(Storage.of(store).attachments().sweep(100).records()).isOne();
        }
    }

    @Test
    void a_recovery_that_fails_leaves_every_table_empty() {
        runOnce("first");
        Cleaner.TRUNCATE.empty(database, tablesExcept());
        database.execute("alter table fanout.attachment add constraint failing check (false)");

        assertThatThrownBy(() -> with("search").build()).hasStackTraceContaining("failing");
        assertThat(tablesExcept()).allMatch(table -> database.number("select count(*) from " + table) == 0);

        database.execute("alter table fanout.attachment drop constraint failing");
        runOnce("second");
    }

    @Test
    void deleting_the_stream_of_the_last_child_is_no_loss() {
        runOnce("first");
        PostgresStore store = PostgresStore.of(database.pool(2));
        try (Fanout<Connection> fanout =
                Fanout.builder(store).stream("other", s -> s.entities("other")).build()) {
            fanout.deleteStream(Engines.STREAM);

            assertThat(database.number("select count(*) from fanout.attachment"))
                    .isZero();
            assertThat(fanout.status().problems())
                    .noneMatch(problem -> problem.kind().equals("tables_emptied"));
        }
    }

    private static void assertLost(Fanout<Connection> fanout, String table) {
        assertThat(fanout.status().problems())
                .anyMatch(problem -> problem.severity() == Status.Severity.ERROR
                        && problem.cause().contains("has lost the rows of " + table));
    }

    @Test
    void a_start_accepts_emptied_entities_whose_numbers_are_not_used_again() {
        runOnce("first");
        database.execute("truncate fanout.entity, fanout.event cascade");

        runOnce("second");
    }

    @Test
    void a_start_does_not_guess_the_version_of_a_schema() {
        runOnce("first");
        Cleaner.TRUNCATE.empty(database, tablesExcept());
        database.execute("comment on function fanout.outbox_id is null");
        assertThatThrownBy(() -> with("search").build())
                .isInstanceOf(StartRefusedException.class)
                .hasMessageContaining("its version is unknown");

        database.execute("drop table fanout." + HISTORY);
        assertThatThrownBy(() -> with("search").build())
                .isInstanceOf(StartRefusedException.class)
                .hasMessageContaining("has lost " + HISTORY);
    }
}
