// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.timers;

import static java.time.Duration.ofDays;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMinutes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.Append;
import dev.fanout.AppendRefusedException;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Filter;
import dev.fanout.Generations;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Rebuild;
import dev.fanout.Rebuilds;
import dev.fanout.Status;
import dev.fanout.TransactionalProjection;
import dev.fanout.Upcaster;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.TestTime;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The behaviour of timers on every store. Each test has an empty database. */
abstract class TimersContract<T> {

    static final EntityRef ORDER = EntityRef.of("order", "1");

    private final List<Fanout<T>> engines = new ArrayList<>();
    final List<Event> received = new CopyOnWriteArrayList<>();
    final Projection recording = event -> {
        received.add(event);
        return Outcome.applied();
    };

    abstract Storage<T> store();

    @AfterEach
    void closeEngines() {
        engines.forEach(Fanout::close);
    }

    FanoutBuilder<T> bare() {
        return Fanout.builder(store().asStore()).settings(Engines.BRISK.leaseLength(Duration.ofSeconds(20)));
    }

    FanoutBuilder<T> orders() {
        return bare().stream("orders", s -> s.entities("order"))
                .child("view", c -> c.of("orders").projection(recording));
    }

    Fanout<T> built(FanoutBuilder<T> builder) {
        Fanout<T> fanout = builder.build();
        engines.add(fanout);
        return fanout;
    }

    Fanout<T> started(FanoutBuilder<T> builder) {
        Fanout<T> fanout = built(builder);
        fanout.start();
        return fanout;
    }

    static ConditionFactory await() {
        return Awaitility.await()
                .pollInSameThread()
                .pollInterval(Duration.ofMillis(20))
                .atMost(Engines.PATIENCE);
    }

    Instant now() {
        return Instant.now();
    }

    void until(BooleanSupplier condition) {
        await().until(condition::getAsBoolean);
    }

    Status advance(Duration by, Fanout<T> fanout) {
        return TestTime.advance(by, fanout);
    }

    static Append event(EntityRef entity, String type) {
        return Append.to(entity).eventJson(type, "{}");
    }

    void schedule(Fanout<T> fanout, String key, Duration in, Append append) throws Exception {
        fanout.inTransaction(tx -> {
            fanout.schedule(tx, key, now().plus(in), append);
            return key;
        });
    }

    static <T> void append(Fanout<T> fanout, Append append) throws Exception {
        fanout.inTransaction(tx -> fanout.append(tx, append));
    }

    static <T> boolean cancel(Fanout<T> fanout, String tenant, String key) throws Exception {
        return fanout.inTransaction(tx -> fanout.cancel(tx, tenant, key));
    }

    static <T> boolean cancel(Fanout<T> fanout, String key) throws Exception {
        return fanout.inTransaction(tx -> fanout.cancel(tx, key));
    }

    static List<String> types(Fanout<?> fanout, EntityRef entity) {
        return fanout.history(entity).events().stream().map(Event::type).toList();
    }

    @Test
    void a_timer_fires_once_when_due_unless_it_was_replaced_cancelled_or_rolled_back() throws Exception {
        Fanout<T> fanout = started(orders());
        EntityRef ofAcme = new EntityRef("acme", "order", "1");
        append(fanout, event(ORDER, "placed").stateJson("{\"total\": 5}"));
        schedule(fanout, "expire", ofMinutes(5), event(ORDER, "replaced"));
        schedule(
                fanout,
                "expire",
                ofMinutes(30),
                event(ORDER, "expired").eventJson("noted", "[\"a,\\\"{b}\"]").header("by", "ada"));
        schedule(fanout, "expire", ofMinutes(30), event(ofAcme, "cancelled"));
        assertThatThrownBy(() -> fanout.inTransaction(tx -> {
                    fanout.cancel(tx, "expire");
                    fanout.schedule(tx, "undone", Instant.EPOCH, event(ORDER, "undone"));
                    throw new IllegalStateException("rolled back");
                }))
                .hasMessage("rolled back");
        assertThat(cancel(fanout, "acme", "expire")).isTrue();
        assertThat(cancel(fanout, "acme", "expire")).isFalse();

        advance(ofMinutes(20), fanout);
        assertThat(received).extracting(Event::type).containsExactly("placed");
        advance(ofMinutes(10), fanout);

        assertThat(received).extracting(Event::type).containsExactly("placed", "expired", "noted");
        assertThat(received.get(2).payload().json()).isEqualTo("[\"a,\\\"{b}\"]");
        assertThat(received.get(2).headers()).containsEntry("by", "ada").hasSize(1);
        assertThat(fanout.inTransaction(tx -> fanout.find(tx, ORDER))
                        .orElseThrow()
                        .state())
                .isPresent();
        assertThat(cancel(fanout, "expire")).isFalse();
    }

    @Test
    void a_timer_creates_its_entity_and_is_not_early() throws Exception {
        Fanout<T> fanout = started(orders());
        Instant dueAt = now().plusMillis(200);
        fanout.inTransaction(tx -> {
            fanout.schedule(tx, "soon", dueAt, event(ORDER, "expired").key("once"));
            fanout.schedule(tx, "again", dueAt, event(ORDER, "expired").key("once"));
            return dueAt;
        });

        until(() -> !received.isEmpty());

        assertThat(received.get(0).occurredAt()).isAfterOrEqualTo(dueAt);
        assertThat(cancel(fanout, "soon") || cancel(fanout, "again")).isFalse();
        assertThat(types(fanout, ORDER)).containsExactly("expired");
    }

    @Test
    void mistakes_fail_in_the_caller_and_leave_its_transaction_usable() throws Exception {
        Fanout<T> fanout = built(orders());
        Append valid = event(ORDER, "expired");
        Instant now = now();
        fanout.inTransaction(tx -> {
            for (Append invalid : List.of(
                    valid.stateJson("{}"),
                    valid.expecting(1),
                    valid.sourceVersion(1),
                    valid.publish("unknown"),
                    valid.eventJson("broken", "{"),
                    Append.to(ORDER),
                    Append.to(ORDER).deleted().eventJson("revived", "{}"),
                    event(EntityRef.of("unrouted", "1"), "expired"))) {
                assertThatThrownBy(() -> fanout.schedule(tx, "key", now, invalid))
                        .isInstanceOf(AppendRefusedException.class);
            }
            for (String key : List.of("", "k".repeat(601), "a\0b", "\ud800")) {
                assertThatIllegalArgumentException().isThrownBy(() -> fanout.schedule(tx, key, now, valid));
                assertThatIllegalArgumentException().isThrownBy(() -> fanout.cancel(tx, key));
            }
            assertThatIllegalArgumentException().isThrownBy(() -> fanout.schedule(tx, "key", Instant.MAX, valid));
            fanout.schedule(tx, "語".repeat(600), now, valid);
            assertThat(fanout.cancel(tx, "語".repeat(600))).isTrue();
            return fanout.append(tx, valid);
        });
    }

    @Test
    void a_timer_does_not_revive_a_deleted_entity() throws Exception {
        Fanout<T> fanout = started(orders());
        EntityRef deletedByTimer = EntityRef.of("order", "2");
        schedule(fanout, "expire", ofHours(1), event(ORDER, "expired"));
        append(fanout, Append.to(ORDER).deleted());
        schedule(fanout, "delete", ofHours(1), event(deletedByTimer, "closed").deleted());
        schedule(fanout, "late", ofHours(2), event(deletedByTimer, "late"));

        advance(ofHours(3), fanout);

        assertThat(types(fanout, ORDER)).containsExactly("order.deleted");
        assertThat(types(fanout, deletedByTimer)).containsExactly("closed", "order.deleted");
        assertThat(cancel(fanout, "expire") || cancel(fanout, "late")).isFalse();
    }

    @Test
    void a_timer_of_a_deleted_entity_is_visibly_dropped_and_spares_its_successor() throws Exception {
        Fanout<T> fanout = started(orders());
        append(fanout, event(ORDER, "opened"));
        schedule(fanout, "abandon", ofHours(1), Append.to(ORDER).deleted());
        append(fanout, Append.to(ORDER).deleted());
        schedule(fanout, "remind", ofHours(2), event(ORDER, "reminded"));
        append(fanout, event(ORDER, "reopened"));

        Status status = advance(ofHours(2), fanout);

        assertThat(types(fanout, ORDER)).containsExactly("opened", "order.deleted", "reopened", "reminded");
        assertThat(status.isHealthy()).isTrue();
        assertThat(status.problems()).singleElement().satisfies(problem -> {
            assertThat(problem.kind()).isEqualTo("timer_dropped");
            assertThat(problem.cause()).contains("'abandon'");
        });
    }

    @Test
    void overdue_timers_of_one_entity_fire_in_due_order() throws Exception {
        Fanout<T> fanout = built(orders());
        schedule(fanout, "delete", ofHours(-1), Append.to(ORDER).deleted());
        schedule(fanout, "remind", ofHours(-2), event(ORDER, "reminded"));

        fanout.start();
        until(() -> !received.isEmpty());

        assertThat(types(fanout, ORDER)).containsExactly("reminded", "order.deleted");
    }

    @Test
    void a_late_childs_skipped_timers_are_reported_until_a_rebuild_sets_them() throws Exception {
        Fanout<T> earlier = started(orders());
        append(earlier, event(ORDER, "expired").eventJson("placed", "{}"));
        until(() -> received.size() == 2);
        earlier.close();
        Fanout<T> fanout = withDeadlines(Filter.anyType());

        assertThat(skippedByRebuild(fanout)).containsExactly("deadlines");
        assertThat(cancel(fanout, "expire/1")).isFalse();
        assertThat(skippedByRebuild(fanout)).containsExactly("deadlines");
        skippedByRebuild(fanout, Rebuilds.Option.SIDE_EFFECTS);
        until(() -> subjects(fanout, "timer_skipped").isEmpty());
        assertThat(cancel(fanout, "expire/1")).isTrue();
        assertThat(skippedByRebuild(fanout)).isEmpty();
    }

    @Test
    void a_cancel_that_a_narrower_filter_missed_is_reported_by_one_rebuild() throws Exception {
        Fanout<T> earlier = withDeadlines(Filter.type("placed"));
        append(earlier, event(ORDER, "placed").eventJson("paid", "{}"));
        advance(Duration.ofSeconds(1), earlier);
        assertThat(skippedByRebuild(earlier)).isEmpty();
        earlier.close();
        Fanout<T> fanout = withDeadlines(Filter.type("paid"));

        assertThat(skippedByRebuild(fanout)).containsExactly("deadlines");
        fanout.resolve("timer_skipped", "deadlines");
        assertThat(skippedByRebuild(fanout)).isEmpty();
    }

    @Test
    void a_timer_for_an_event_before_a_tombstone_spares_the_recreated_entity() throws Exception {
        Fanout<T> fanout = withDeadlines(Filter.anyType());
        EntityRef placedAgain = EntityRef.of("order", "2");
        append(fanout, event(ORDER, "placed").deleted().eventJson("drafted", "{}"));
        append(fanout, event(placedAgain, "placed").deleted().eventJson("placed", "{}"));

        advance(ofHours(1), fanout);

        assertThat(types(fanout, ORDER)).endsWith("drafted");
        assertThat(types(fanout, placedAgain)).endsWith("expired");
        assertThat(subjects(fanout, "timer_dropped")).containsExactly("order");
    }

    /** Only a tombstone after the scheduling drops a timer, so programs that reuse an id keep their timers. */
    @Test
    void a_timer_that_is_scheduled_after_the_tombstone_reaches_the_recreated_entity() throws Exception {
        Fanout<T> fanout = started(orders());
        append(fanout, event(ORDER, "placed").deleted());
        fanout.inTransaction(tx -> {
            fanout.schedule(tx, "before", now().plus(ofMinutes(5)), event(ORDER, "reminded"));
            fanout.append(tx, event(ORDER, "placed"));
            fanout.schedule(tx, "after", now().plus(ofMinutes(6)), event(ORDER, "expired"));
            return tx;
        });

        advance(ofHours(1), fanout);

        assertThat(types(fanout, ORDER)).endsWith("placed", "reminded", "expired");
        assertThat(subjects(fanout, "timer_dropped")).isEmpty();
    }

    private Fanout<T> withDeadlines(Filter filter) {
        AtomicReference<Fanout<T>> self = new AtomicReference<>();
        TransactionalProjection<T> deadlines = new TransactionalProjection<>() {
            @Override
            public Outcome apply(Event event, T tx) {
                String key = "expire/" + event.entity().id();
                if (event.type().equals("placed")) {
                    self.get().schedule(tx, key, now().plus(ofHours(1)), event(event.entity(), "expired"));
                } else if (event.type().equals("paid")) {
                    self.get().cancel(tx, key);
                }
                return Outcome.applied();
            }

            @Override
            public void reset(T tx) {}
        };
        Fanout<T> fanout = built(
                orders().child("deadlines", c -> c.of("orders").filter(filter).transactional(deadlines)));
        self.set(fanout);
        fanout.start();
        return fanout;
    }

    private List<String> skippedByRebuild(Fanout<T> fanout, Rebuilds.Option... options) {
        fanout.rebuilds().start("deadlines", options);
        until(() -> fanout.rebuilds().latest("deadlines").orElseThrow().state().isOver());
        return subjects(fanout, "timer_skipped");
    }

    private List<String> subjects(Fanout<T> fanout, String kind) {
        return fanout.status().problems().stream()
                .filter(problem -> problem.kind().equals(kind))
                .map(Status.Problem::subject)
                .toList();
    }

    @Test
    void erasure_removes_the_timers_of_entities_with_and_without_events() throws Exception {
        Fanout<T> fanout = built(orders());
        EntityRef absent = EntityRef.of("order", "absent");
        append(fanout, event(ORDER, "placed"));
        for (String tenant : List.of(EntityRef.DEFAULT_TENANT, "acme", "other")) {
            schedule(fanout, "a", ofHours(1), event(new EntityRef(tenant, "order", "1"), "expired"));
            schedule(fanout, "b", ofHours(1), event(new EntityRef(tenant, "order", "absent"), "expired"));
        }

        assertThat(fanout.erase(ORDER) && fanout.erase(absent)).isTrue();
        fanout.eraseTenant("acme");

        for (String key : List.of("a", "b")) {
            assertThat(cancel(fanout, EntityRef.DEFAULT_TENANT, key) || cancel(fanout, "acme", key))
                    .isFalse();
            assertThat(cancel(fanout, "other", key)).isTrue();
        }
    }

    @Test
    void a_timer_keeps_its_revision_and_goes_to_the_streams_that_exist_when_it_fires() throws Exception {
        Fanout<T> earlier = built(orders());
        schedule(earlier, "expire", ofHours(1), Append.to(ORDER).eventJson("expired", "{\"old\": 1}"));
        earlier.repartition("orders", 3);
        Fanout<T> later = built(orders().stream("audit", s -> s.entities("order"))
                .child("trail", c -> c.of("audit").projection(recording))
                .upcaster(Upcaster.ofMap("expired", 1, payload -> payload.put("new", payload.remove("old")))));
        Fanout<T> unrelated = started(bare());

        advance(ofHours(1), unrelated);
        later.start();

        until(() -> received.size() == 2);
        assertThat(received).allMatch(event -> event.payload().json().contains("new"));
    }

    @Test
    void a_refused_timer_is_reported_blocks_no_other_and_fires_once_the_cause_is_fixed() throws Exception {
        Fanout<T> earlier = built(orders().stream("legacy", s -> s));
        schedule(earlier, "refused", ofHours(1), event(ORDER, "kept").publish("legacy"));
        schedule(earlier, "other", ofHours(2), event(ORDER, "expired"));
        earlier.close();
        Fanout<T> fanout = started(orders());
        fanout.deleteStream("legacy");
        // Starts a node whose layout lacks the stream.
        advance(Duration.ZERO, fanout);

        Status status = advance(ofHours(2), fanout);

        assertThat(types(fanout, ORDER)).containsExactly("expired");
        assertThat(status.problems()).singleElement().satisfies(problem -> {
            assertThat(problem.kind()).isEqualTo("timer_refused");
            assertThat(problem.subject()).endsWith("/refused");
            assertThat(problem.cause()).contains("[legacy] were deleted");
        });
        built(orders().stream("legacy", s -> s));
        until(() -> fanout.status().problems().isEmpty());
        assertThat(types(fanout, ORDER)).containsExactly("expired", "kept");
    }

    @Test
    void a_rebuild_neither_schedules_nor_cancels() throws Exception {
        List<Fanout<T>> self = new CopyOnWriteArrayList<>();
        TransactionalProjection<T> deadlines = new TransactionalProjection<>() {
            @Override
            public Outcome apply(Event event, T tx) {
                received.add(event);
                if (event.type().equals("placed")) {
                    self.get(0).schedule(tx, "expire", now().plus(ofHours(1)), event(ORDER, "expired"));
                    self.get(0).cancel(tx, "remind");
                }
                return Outcome.applied();
            }

            @Override
            public void reset(T tx) {}
        };
        Fanout<T> fanout = built(bare().stream("orders", s -> s.entities("order"))
                .child("deadlines", c -> c.of("orders").transactional(deadlines)));
        self.add(fanout);
        fanout.start();
        append(fanout, event(ORDER, "placed"));
        advance(ofHours(1), fanout);
        assertThat(types(fanout, ORDER)).containsExactly("placed", "expired");
        schedule(fanout, "remind", ofHours(1), event(ORDER, "reminded"));

        fanout.rebuilds().start("deadlines");
        assertThat(fanout.rebuilds().await("deadlines", Engines.PATIENCE, progress -> {}))
                .isPresent();

        assertThat(received).filteredOn(Event::replayed).hasSize(2);
        assertThat(cancel(fanout, "expire")).isFalse();
        assertThat(cancel(fanout, "remind")).isTrue();
    }

    @Test
    void a_rebuild_in_place_sets_the_timers_of_parked_events() throws Exception {
        Fanout<T> fanout = withParkedDeadline();

        fanout.rebuilds().start("deadlines");

        assertRebuiltWithTimer(fanout);
    }

    @Test
    void a_switch_waits_until_parked_events_have_set_their_timers() throws Exception {
        Fanout<T> fanout = withParkedDeadline();

        fanout.rebuilds().start("deadlines", Rebuilds.Option.BESIDE);
        until(() -> fanout.status().problems().stream()
                .anyMatch(problem -> problem.kind().equals("switch_blocked")
                        && problem.toString().contains("neither schedules nor cancels timers")));
        requeueDeadline(fanout);

        assertRebuiltWithTimer(fanout);
    }

    @Test
    void parked_events_of_a_handler_without_timers_do_not_block_its_switch() throws Exception {
        Fanout<T> fanout = withParkedOrder("deadlines", false);

        fanout.rebuilds().start("deadlines", Rebuilds.Option.BESIDE);

        until(() -> fanout.rebuilds().latest("deadlines").orElseThrow().state() != Rebuild.State.FILLING);
        assertThat(fanout.children().parked("deadlines")).isEmpty();
        assertThat(subjects(fanout, "timer_skipped")).isEmpty();
    }

    @Test
    void a_switch_waits_for_a_renamed_handler_that_sets_no_timer_for_a_replay() throws Exception {
        withParkedOrder("deadlines", true).close();
        Fanout<T> fanout = started(orders().child(
                        "expiry",
                        c -> c.of("orders")
                                .renamedFrom("deadlines")
                                .transactional(new SameCode<>((event, tx) -> Outcome.applied()))));

        fanout.rebuilds().start("expiry", Rebuilds.Option.BESIDE);

        until(() -> subjects(fanout, "switch_blocked").contains("expiry"));
    }

    /** A projection whose generations all run the same code. */
    private record SameCode<T>(TransactionalProjection<T> code)
            implements TransactionalProjection<T>, Generations<TransactionalProjection<T>> {
        @Override
        public Outcome apply(Event event, T tx) throws Exception {
            return code.apply(event, tx);
        }

        @Override
        public TransactionalProjection<T> open(int generation) {
            return this;
        }
    }

    /** Starts a child that applies one order and parks another, in a database whose other code has a timer. */
    private Fanout<T> withParkedOrder(String child, boolean setsTimers) throws Exception {
        AtomicReference<Fanout<T>> self = new AtomicReference<>();
        SameCode<T> projection = new SameCode<>((event, tx) -> {
            if (event.replayed()) {
                return Outcome.applied();
            }
            if (event.entity().equals(ORDER)) {
                return Outcome.park("not ready");
            }
            if (setsTimers) {
                self.get().schedule(tx, "expire", now().plus(ofHours(1)), event(event.entity(), "expired"));
            }
            return Outcome.applied();
        });
        Fanout<T> fanout = built(orders().child(child, c -> c.of("orders").transactional(projection)));
        self.set(fanout);
        fanout.start();
        schedule(fanout, "remind", ofHours(1), event(ORDER, "reminded"));
        append(fanout, event(EntityRef.of("order", "2"), "placed"));
        append(fanout, event(ORDER, "placed"));
        until(() ->
                fanout.status().isDrained() && !fanout.children().parked(child).isEmpty());
        return fanout;
    }

    /** Starts a child whose first delivery schedules a timer and then parks, which rolls the timer back. */
    private Fanout<T> withParkedDeadline() throws Exception {
        AtomicReference<Fanout<T>> self = new AtomicReference<>();
        AtomicBoolean failing = new AtomicBoolean(true);
        class Deadlines implements TransactionalProjection<T>, Generations<TransactionalProjection<T>> {
            @Override
            public Outcome apply(Event event, T tx) {
                self.get().schedule(tx, "expire", now().plus(ofHours(1)), event(ORDER, "expired"));
                return failing.get() ? Outcome.park("not ready") : Outcome.applied();
            }

            @Override
            public void reset(T tx) {}

            @Override
            public TransactionalProjection<T> open(int generation) {
                return this;
            }
        }
        Fanout<T> fanout = built(bare().stream("orders", s -> s.entities("order"))
                .child("deadlines", c -> c.of("orders").transactional(new Deadlines())));
        self.set(fanout);
        fanout.start();
        append(fanout, event(ORDER, "placed"));
        until(() -> !fanout.children().parked("deadlines").isEmpty());
        failing.set(false);
        return fanout;
    }

    private void requeueDeadline(Fanout<T> fanout) {
        fanout.children().requeue("deadlines");
        until(() -> fanout.children().parked("deadlines").isEmpty());
    }

    private void assertRebuiltWithTimer(Fanout<T> fanout) throws Exception {
        assertThat(fanout.rebuilds().await("deadlines", Engines.PATIENCE, progress -> {}))
                .isPresent();
        assertThat(cancel(fanout, "expire")).isTrue();
    }

    @Test
    void a_test_can_skip_a_delay_and_retention_removes_nothing() throws Exception {
        Fanout<T> fanout = started(bare().stream("orders", s -> s.entities("order"))
                .child("later", c -> c.of("orders").delay(ofDays(3)).projection(recording)));
        append(fanout, event(ORDER, "placed").eventJson("paid", "{}"));

        advance(ofDays(2), fanout);
        assertThat(received).isEmpty();
        advance(ofDays(400), fanout);

        assertThat(received).extracting(Event::type).containsExactly("placed", "paid");
    }
}
