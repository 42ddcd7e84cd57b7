// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.rebuild;

import static java.util.stream.Collectors.groupingBy;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.ChildSpec;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.FanoutListener;
import dev.fanout.Filter;
import dev.fanout.HistoryPolicy;
import dev.fanout.Inspectable;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Rebuild;
import dev.fanout.Rebuilds.Option;
import dev.fanout.StreamSpec;
import dev.fanout.StreamSpec.Partitioner;
import dev.fanout.internal.store.OrderedHistory;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A child with one call at a time is rebuilt in append order, or the result says that it was not. */
@FanoutTest
@Tag("long")
class AppendOrderReplayTest {

    private static final String CHILD = "view";
    private static final Outcome LATER = Outcome.retry(Duration.ofHours(1));
    private static final Outcome FAILED = Outcome.failed(new IllegalArgumentException("invalid"));

    private final TestDatabase database;
    private final HikariDataSource pool;
    private final Map<Integer, List<Event>> generations = new ConcurrentHashMap<>();
    private volatile Projection handler = event -> Outcome.applied();
    private Fanout<Connection> fanout;

    AppendOrderReplayTest(TestDatabase database) {
        database.reset();
        this.database = database;
        this.pool = database.pool(5);
    }

    @AfterEach
    void close() {
        fanout.close();
        pool.close();
    }

    /** Records the applied events. Each entity's state depends on all of them, and on their order. */
    private final class View implements Projection, Inspectable<Projection> {
        private final int generation;

        View(int generation) {
            this.generation = generation;
        }

        @Override
        public Outcome apply(Event event) throws Exception {
            Outcome outcome = handler.apply(event);
            if (outcome.acknowledged()) {
                events(generation).add(event);
            }
            return outcome;
        }

        @Override
        public void reset() {
            events(generation).clear();
        }

        @Override
        public Projection open(int other) {
            return new View(other);
        }

        @Override
        public Optional<?> read(int other, EntityRef entity) {
            return Optional.of(applied(other));
        }
    }

    @Test
    void a_history_window_with_tombstones_and_other_streams_is_replayed_in_order() throws Exception {
        start(builder(s -> s.history(HistoryPolicy.window(Duration.ofDays(7)))).child(CHILD, this::view));
        append("c", "i", "c", "d", "j");
        fanout.inTransaction(tx -> fanout.append(tx, change("c").historyOnly()));
        fanout.inTransaction(tx -> fanout.append(tx, Append.to("customer", "d").deleted()));
        append("i", "c");
        drain();

        Rebuild result = rebuild(Option.INCOMPLETE);

        assertThat(applied(0)).containsExactly("c1", "i1", "c2", "d1", "j1", "d2", "i2", "c4");
        assertThat(result.cause()).isEmpty();
        assertThat(result.examined()).isEqualTo(result.total()).isEqualTo(9);
    }

    @Test
    void a_new_child_is_filled_in_order() throws Exception {
        start(builder(s -> s));
        append("c", "i", "c");
        await().atMost(Engines.PATIENCE).until(() -> database.number("select count(*) from fanout.log") == 3);
        fanout.children().attach(view(ChildSpec.named(CHILD)));

        assertThat(rebuild().applied()).isEqualTo(3);
        assertThat(applied(0)).containsExactly("c1", "i1", "c2");
    }

    @Test
    void each_tenant_of_a_repartitioned_stream_keeps_its_order() throws Exception {
        start(builder(s -> s.partitioner(Partitioner.TENANT)).child(CHILD, this::view));
        for (String id : List.of("c", "d", "c")) {
            for (int tenant = 0; tenant < 10; tenant++) {
                Append change =
                        Append.to(new EntityRef("t" + tenant, "customer", id)).event("changed", null);
                fanout.inTransaction(tx -> fanout.append(tx, change));
            }
        }
        drain();
        fanout.repartition("sales", 8);
        await().atMost(Engines.PATIENCE).until(() -> database.number("select reading_set from fanout.attachment") == 1);

        Rebuild result = rebuild();

        assertThat(events(0).stream()
                        .collect(groupingBy(event -> event.entity().tenant()))
                        .values())
                .hasSize(10)
                .allSatisfy(events ->
                        assertThat(events).map(AppendOrderReplayTest::name).containsExactly("c1", "d1", "c2"));
        assertThat(result.cause()).isEmpty();
        assertThat(result.examined()).isEqualTo(result.total()).isEqualTo(30);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void an_invoice_that_passed_its_failing_customer_follows_it_as_a_replay(boolean parked) throws Exception {
        start();
        fail("d1", parked ? Outcome.park("invalid") : FAILED);
        append("c", "i", "d", "j", "c");
        awaitGate("c", 2);
        fanout.close();
        handler = event -> Outcome.applied();
        fanout = builder(s -> s).child(CHILD, this::view).build();
        fanout.rebuilds().start(CHILD);
        fanout.start();

        assertThat(result().cause()).isEmpty();
        drain();
        assertThat(applied(0)).containsExactly("c1", "i1", "d1", "j1", "c2");
        assertThat(events(0)).filteredOn(event -> !name(event).equals("d1")).allMatch(Event::replayed);
    }

    @Test
    void an_entity_that_the_replay_parks_is_requeued_with_all_its_versions() throws Exception {
        start();
        append("c", "d", "i", "c", "d", "i", "c");
        drain();
        fail("c1", Outcome.park("invalid"));
        assertThat(rebuild().parked()).isOne();

        handler = event -> Outcome.applied();
        fanout.children().requeue(CHILD);

        awaitGate("c", 3);
        assertThat(applied(0)).containsExactly("d1", "i1", "d2", "i2", "c1", "c2", "c3");
    }

    @Test
    void an_entity_that_is_erased_during_the_replay_arrives_erased() throws Exception {
        start();
        append("c", "i", "c", "d", "j", "d");
        drain();
        CountDownLatch proceed = rebuildUpTo("c1");
        fanout.erase(EntityRef.of("customer", "d"));
        proceed.countDown();
        result();
        drain();

        assertThat(applied(0)).startsWith("c1", "i1", "c2").contains("j1").endsWith("d3");
        assertThat(events(0))
                .filteredOn(event -> event.entity().id().equals("d"))
                .allMatch(event -> event.erased() || event.deleted());
    }

    @Test
    void a_transaction_that_commits_between_two_pages_loses_no_version_in_a_new_generation() throws Exception {
        start();
        try (Connection open = database.connect()) {
            open.setAutoCommit(false);
            fanout.append(open, change("d"));
            append("c", "i", "c");
            // More keys than one query lists.
            database.execute(
                    "insert into fanout.event (entity_no, version, id, size, deleted, type, streams, payload)"
                            + " select no, 1 + n, gen_random_uuid(), 2, false, 'noted', '{}', '{}' from fanout.entity, generate_series(1, 17000) n where id = 'i'");
            fanout.append(open, change("d"));
            append("j");
            drain();
            CountDownLatch proceed = rebuildUpTo("c1", Option.BESIDE);
            open.commit();
            awaitGate("d", 2);
            proceed.countDown();
        }

        await().atMost(Engines.PATIENCE).until(() -> applied(1).contains("d2"));
        assertThat(applied(1)).containsExactly("c1", "i1", "c2", "j1", "d1", "d2");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_drill_of_a_joining_store_reports_differences_only_behind_a_failing_event(boolean failing) throws Exception {
        start();
        append("c", "i", "c");
        drain();
        fail("d1", failing ? FAILED : Outcome.applied());
        append("d", "j");
        awaitGate("j", 1);

        assertThat(drill().orElse("")).matches(failing ? "2 of 2 entities differ.*still being delivered.*" : "");
    }

    @ParameterizedTest
    @ValueSource(strings = {"INCOMPLETE", "BESIDE"})
    void a_rebuild_waits_for_the_events_that_had_passed_a_failing_one(Option option) throws Exception {
        passFailingEvent();
        CountDownLatch reports = new CountDownLatch(option == Option.BESIDE ? 6 : 3);
        handler = event -> {
            if (name(event).equals("j1")) {
                reports.await();
            }
            return name(event).equals("d1") ? FAILED : Outcome.applied();
        };
        start(builder(s -> s).child(CHILD, this::view).listener(new FanoutListener() {
            @Override
            public void rebuilding(Rebuild progress) {
                if (progress.applied() > 0 && !progress.state().isOver()) {
                    reports.countDown();
                }
            }
        }));

        rebuild(option);

        assertThat(applied(option == Option.BESIDE ? 1 : 0)).containsExactly("c1", "j1");
    }

    @Test
    void a_rebuild_ends_if_the_events_that_had_passed_a_failing_one_are_now_filtered() throws Exception {
        passFailingEvent();
        start(builder(s -> s)
                .settings(Engines.BRISK.attempts(1_000).handlerTimeout(Duration.ofSeconds(2)))
                .child(CHILD, c -> view(c).filter(Filter.type("other"))));

        assertThat(rebuild().parked()).isZero();
        assertThat(applied(0)).isEmpty();
    }

    private void passFailingEvent() throws Exception {
        start();
        fail("d1", FAILED);
        append("c");
        fanout.inTransaction(tx -> fanout.append(tx, Append.to("customer", "d").event("other", null)));
        append("j");
        awaitGate("j", 1);
        fanout.close();
    }

    @Test
    void a_drill_finds_a_store_that_was_filled_in_another_order() throws Exception {
        start();
        append("c", "i", "c");
        drain();
        Collections.swap(events(0), 1, 2);

        assertThat(drill()).hasValueSatisfying(cause -> assertThat(cause).contains("2 of 2 entities differ"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"INCOMPLETE", "BESIDE", "DRILL"})
    void versions_from_a_sequence_that_was_behind_are_all_replayed_and_reported(Option option) throws Exception {
        start();
        append("d", "j", "d");
        database.execute("alter table fanout.event alter seq restart with 100");
        append("c", "i");
        database.execute("alter table fanout.event alter seq restart with 50");
        fanout.inTransaction(tx -> fanout.append(tx, change("c").historyOnly()));
        append("c");
        database.execute("alter table fanout.event alter seq restart with 200");
        drain();

        Rebuild result = rebuild(option);

        assertThat(applied(option == Option.INCOMPLETE ? 0 : 1)).containsExactly("d1", "j1", "d2", "c1", "c3", "i1");
        assertThat(result.cause().orElseThrow())
                .matches((option == Option.DRILL ? "4 of 4 entities differ.*order of the replay.*" : "")
                        + OrderedHistory.UNORDERED);
        assertThat(result.examined()).isEqualTo(result.total());
        assertThat(fanout.children().list()).allMatch(child -> child.needsRebuild() == (option == Option.DRILL));
    }

    /** With two calls at a time, a node reads and checkpoints as release 0.8 does. */
    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void a_rebuild_that_a_reader_by_entity_began_or_finished_is_complete_and_reported(int calls) throws Exception {
        start(builder(s -> s).child(CHILD, c -> view(c).concurrency(calls)));
        append("c", "i", "d", "c", "i", "d");
        drain();
        CountDownLatch reached = new CountDownLatch(1);
        handler = event -> {
            if (name(event).equals("d1")) {
                reached.countDown();
                return LATER;
            }
            return Outcome.applied();
        };
        fanout.rebuilds().start(CHILD);
        reached.await();
        fanout.close();
        handler = event -> Outcome.applied();
        start(builder(s -> s).child(CHILD, c -> view(c).concurrency(3 - calls)));

        assertThat(result().cause()).contains(OrderedHistory.UNORDERED);
        assertThat(applied(0)).containsExactlyInAnyOrder("c1", "i1", "d1", "c2", "i2", "d2");
    }

    @Test
    void a_rebuild_that_only_a_reader_by_entity_runs_is_reported() throws Exception {
        start(builder(s -> s).child(CHILD, c -> view(c).concurrency(2)));
        append("c", "i", "c");
        drain();
        fanout.close();
        try (Fanout<Connection> newer = builder(s -> s).child(CHILD, this::view).build()) {
            newer.rebuilds().start(CHILD);
        }
        start(builder(s -> s).child(CHILD, c -> view(c).concurrency(2)));

        assertThat(result().cause()).contains(OrderedHistory.UNORDERED);
    }

    @Test
    void a_self_gated_child_is_replayed_by_entity_without_a_report() throws Exception {
        start(builder(s -> s).child(CHILD, c -> c.of("sales").selfGated(new View(0))));
        append("c", "i", "c");
        drain();

        assertThat(rebuild().cause()).isEmpty();
        assertThat(applied(0)).containsExactly("c1", "c2", "i1");
    }

    @Test
    void events_that_a_parent_forwarded_ahead_of_its_cursor_are_replayed_in_order() throws Exception {
        startBelowParent();
        append("c", "i", "c");
        drain();
        fanout.children().pause("parent");
        // The state of a parent whose cursor waits at a failing event.
        database.execute(
                "update fanout.cursor set position = 0 where attachment = (select no from fanout.attachment where child = 'parent')");

        assertThat(rebuild().cause()).isEmpty();
        assertThat(applied(0)).containsExactly("c1", "i1", "c2");
    }

    @Test
    void events_that_a_reattached_parent_will_repeat_are_replayed_by_entity_and_reported() throws Exception {
        startBelowParent();
        append("c", "i", "c");
        drain();
        fanout.children().detach("parent");
        fanout.children().attach(parent(ChildSpec.named("parent")).delay(Duration.ofHours(1)));

        assertThat(rebuild().cause()).contains(OrderedHistory.UNORDERED);
        assertThat(applied(0)).containsExactly("c1", "c2", "i1");
    }

    private FanoutBuilder<Connection> builder(UnaryOperator<StreamSpec> stream) {
        return Fanout.builder(PostgresStore.of(pool))
                .settings(Engines.BRISK.slabRecords(2).attempts(1_000))
                .stream(
                        "sales",
                        s -> stream.apply(s.entities("customer", "invoice").partitions(1)));
    }

    private ChildSpec<Connection> view(ChildSpec<Connection> child) {
        return child.of("sales").projection(new View(0));
    }

    private static ChildSpec<Connection> parent(ChildSpec<Connection> child) {
        return child.of("sales").stream("copy").fromBeginning();
    }

    private void startBelowParent() {
        start(builder(s -> s).stream("copy", s -> s.partitions(1))
                .child("parent", AppendOrderReplayTest::parent)
                .child(CHILD, c -> c.of("copy").projection(new View(0))));
    }

    private void start() {
        start(builder(s -> s).child(CHILD, this::view));
    }

    private void start(FanoutBuilder<Connection> builder) {
        fanout = builder.build();
        fanout.start();
    }

    private static Append change(String id) {
        return Append.to(id.compareTo("i") < 0 ? "customer" : "invoice", id).event("changed", null);
    }

    private void append(String... ids) throws Exception {
        for (String id : ids) {
            fanout.inTransaction(tx -> fanout.append(tx, change(id)));
        }
    }

    private void fail(String name, Outcome outcome) {
        handler = event -> name(event).equals(name) ? outcome : Outcome.applied();
    }

    private void drain() {
        Drained.await(fanout, Engines.PATIENCE);
    }

    private void awaitGate(String id, long version) {
        await().atMost(Engines.PATIENCE)
                .until(() -> database.number(
                                "select count(*) from fanout.gate g join fanout.entity t on t.no = g.entity_no"
                                        + " join fanout.attachment a on a.no = g.attachment where t.id = ? and g.version = ?",
                                id,
                                version)
                        > 0);
    }

    /** Starts a rebuild, and holds the call for an event until the returned latch opens. */
    private CountDownLatch rebuildUpTo(String name, Option... options) throws InterruptedException {
        CountDownLatch reached = new CountDownLatch(1);
        CountDownLatch proceed = new CountDownLatch(1);
        handler = event -> {
            if (name(event).equals(name)) {
                reached.countDown();
                proceed.await();
            }
            return Outcome.applied();
        };
        fanout.rebuilds().start(CHILD, options);
        reached.await();
        return proceed;
    }

    private Rebuild rebuild(Option... options) {
        fanout.rebuilds().start(CHILD, options);
        return result();
    }

    /** Returns a drill's findings without waiting a lease for its generation to be dropped. */
    private Optional<String> drill() {
        fanout.rebuilds().start(CHILD, Option.DRILL);
        return await().atMost(Engines.PATIENCE)
                .until(
                        () -> fanout.rebuilds().latest(CHILD).orElseThrow(),
                        drill -> drill.state() == Rebuild.State.DROPPING
                                || drill.state().isOver())
                .cause();
    }

    private Rebuild result() {
        Rebuild result =
                fanout.rebuilds().await(CHILD, Engines.PATIENCE, progress -> {}).orElseThrow();
        assertThat(result.state()).isEqualTo(Rebuild.State.DONE);
        return result;
    }

    private List<Event> events(int generation) {
        return generations.computeIfAbsent(generation, any -> new CopyOnWriteArrayList<>());
    }

    private List<String> applied(int generation) {
        return events(generation).stream().map(AppendOrderReplayTest::name).toList();
    }

    private static String name(Event event) {
        return event.entity().id() + event.version();
    }
}
