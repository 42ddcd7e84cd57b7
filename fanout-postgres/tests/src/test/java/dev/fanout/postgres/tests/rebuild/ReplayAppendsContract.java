// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.rebuild;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.Append;
import dev.fanout.Appended;
import dev.fanout.Applied;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Generations;
import dev.fanout.Inspectable;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Rebuild;
import dev.fanout.Rebuilds.Option;
import dev.fanout.StartRefusedException;
import dev.fanout.TransactionalProjection;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.tests.kit.Engines;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Rebuilds a projection that appends an invoice for each order. Another child pays each invoice that it receives. */
abstract class ReplayAppendsContract<T> {

    static final int ORDERS = 20;

    final List<String> payouts = new CopyOnWriteArrayList<>();
    private final List<Appended> results = new CopyOnWriteArrayList<>();
    private final Set<String> failing = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean resetFails = new AtomicBoolean();
    Fanout<T> fanout;
    volatile BiConsumer<Event, T> billing = (order, tx) -> results.add(fanout.append(tx, invoice(order)));

    abstract Storage<T> store();

    @AfterEach
    void close() {
        fanout.close();
    }

    @Test
    void a_rebuild_ignores_and_counts_the_appends() throws Exception {
        start(true);

        assertThat(rebuild().ignoredAppends()).isEqualTo(ORDERS);
        assertThat(rebuild().ignoredAppends()).isEqualTo(ORDERS);
        assertPaidOnce();

        place("new");
        assertThat(drainedPayouts()).hasSize(ORDERS + 1).contains("new");
    }

    @Test
    void the_result_says_that_it_was_ignored_and_a_wait_ends_at_once() throws Exception {
        start(true);
        assertThat(results).noneMatch(Appended::ignored);
        results.clear();

        rebuild();

        assertThat(results).hasSize(ORDERS).allSatisfy(result -> {
            assertThat(result.ignored()).isTrue();
            assertThat(result.streams()).isEmpty();
            assertThat(fanout.awaitApplied("payout", result, Engines.PATIENCE)).isEqualTo(Applied.FILTERED);
            assertThat(fanout.history(result.entity()).events()).hasSize(1);
        });
    }

    @ParameterizedTest
    @EnumSource(names = {"BESIDE", "DRILL", "INCOMPLETE"})
    void every_form_ignores_the_appends_of_an_external_projection(Option form) throws Exception {
        start(false);

        assertThat(rebuild(form).ignoredAppends()).isEqualTo(ORDERS);
        assertPaidOnce();
    }

    @Test
    void the_backfill_of_a_new_child_appends_nothing() throws Exception {
        fanout = declared().build();
        placeAll();
        fanout.start();
        drainedPayouts();
        fanout.close();

        fanout = declared()
                .child("billing", c -> c.of("orders").fromHistory().transactional(new Billing()))
                .build();
        fanout.start();
        await(() -> fanout.rebuilds().latest("billing").isPresent());

        assertThat(awaitRebuild().ignoredAppends()).isEqualTo(ORDERS);
        place("new");
        assertThat(drainedPayouts()).containsExactly("new");
    }

    @Test
    void side_effects_append_again() throws Exception {
        start(true);

        assertThat(rebuild(Option.SIDE_EFFECTS).ignoredAppends()).isZero();
        assertThat(drainedPayouts()).hasSize(2 * ORDERS);
    }

    @Test
    void a_batch_writes_only_its_appends_with_a_key() throws Exception {
        start(true);
        results.clear();
        billing = (order, tx) -> results.addAll(fanout.append(
                tx,
                List.of(
                        invoice(order),
                        Append.to("invoice", "fee-" + order.entity().id())
                                .eventJson("invoice.issued", "{}")
                                .key("fee"),
                        invoice(order))));

        assertThat(rebuild().ignoredAppends()).isEqualTo(2 * ORDERS);
        assertThat(results.subList(0, 3)).extracting(Appended::ignored).containsExactly(true, false, true);
        rebuild();

        assertThat(drainedPayouts()).hasSize(2 * ORDERS).doesNotHaveDuplicates();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void parked_events_that_never_succeeded_append_once(boolean transactional) throws Exception {
        start(transactional);
        parkTwoMoreEventsOf("o3");
        failing.clear();

        assertThat(rebuild().ignoredAppends()).isEqualTo(ORDERS);
        assertThat(drainedPayouts()).hasSize(ORDERS + 2);
        rebuild();
        assertThat(drainedPayouts()).hasSize(ORDERS + 2);
    }

    @Test
    void a_parked_event_that_fails_in_two_rebuilds_appends_at_its_requeue() throws Exception {
        start(true);
        parkTwoMoreEventsOf("o3");

        // The entity's first event now fails too, and is a replay.
        assertThat(rebuild().parked()).isOne();
        assertThat(rebuild().parked()).isOne();
        assertPaidOnce();
        requeue();

        assertThat(drainedPayouts()).hasSize(ORDERS + 2);
    }

    @Test
    void a_cancel_before_a_parked_event_is_refused_and_the_event_appends() throws Exception {
        start(true);
        parkTwoMoreEventsOf("o3");
        failing.clear();
        resetFails.set(true);
        fanout.rebuilds().start("billing");

        assertThatThrownBy(() -> fanout.rebuilds().cancel("billing"))
                .isInstanceOf(StartRefusedException.class)
                .hasMessageContaining("order/o3 version 2");
        place("o3");
        resetFails.set(false);

        awaitRebuild();
        assertThat(drainedPayouts()).hasSize(ORDERS + 3);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void a_cancel_is_accepted_once_the_parked_events_are_applied_or_parked_again(boolean failsAgain) throws Exception {
        start(true);
        parkTwoMoreEventsOf("o3");
        // The rebuild reaches these events after the parked ones, and the last one keeps it from ending.
        place(IntStream.range(0, 1_500).mapToObj(_ -> "late").toArray(String[]::new));
        assertThat(drainedPayouts()).hasSize(ORDERS + 1_500);
        if (!failsAgain) {
            failing.clear();
        }
        CountDownLatch reached = new CountDownLatch(1);
        CompletableFuture<Void> cancelled = new CompletableFuture<>();
        billing = (order, tx) -> {
            if (order.version() == 1_500) {
                reached.countDown();
                cancelled.join();
            }
            fanout.append(tx, invoice(order));
        };
        fanout.rebuilds().start("billing");
        try {
            assertThat(reached.await(Engines.PATIENCE.toSeconds(), TimeUnit.SECONDS))
                    .isTrue();
            assertThat(fanout.rebuilds().cancel("billing")).isTrue();
        } finally {
            cancelled.complete(null);
        }

        place("o3");
        requeue();
        drainedPayouts();
        rebuild();
        assertThat(drainedPayouts()).hasSize(ORDERS + 1_500 + 3);
    }

    @Test
    void a_discarded_event_does_not_refuse_a_cancel() throws Exception {
        start(true);
        parkTwoMoreEventsOf("o3");
        fanout.stop(Engines.PATIENCE);
        fanout.children().discard("billing", EntityRef.of("order", "o3"));
        fanout.rebuilds().start("billing");

        assertThat(fanout.rebuilds().cancel("billing")).isTrue();
    }

    @Test
    void a_parked_event_does_not_refuse_the_cancel_of_a_rebuild_beside() throws Exception {
        start(true);
        parkTwoMoreEventsOf("o3");
        fanout.rebuilds().start("billing", Option.BESIDE);

        assertThat(fanout.rebuilds().cancel("billing")).isTrue();
        requeue();

        assertThat(drainedPayouts()).hasSize(ORDERS + 2);
    }

    @Test
    void a_parked_event_with_a_pending_discard_appends_nothing() throws Exception {
        start(true);
        parkTwoMoreEventsOf("o3");
        fanout.stop(Engines.PATIENCE);
        failing.clear();
        fanout.children().discard("billing", EntityRef.of("order", "o3"));
        fanout.rebuilds().start("billing");
        fanout.start();

        awaitRebuild();
        assertPaidOnce();
    }

    @Test
    void events_that_the_child_had_not_reached_append_once() throws Exception {
        start(true);
        fanout.stop(Engines.PATIENCE);
        place("o3");
        place("new");
        fanout.rebuilds().start("billing");
        fanout.start();

        assertThat(awaitRebuild().ignoredAppends()).isEqualTo(ORDERS);
        assertThat(drainedPayouts()).hasSize(ORDERS + 2);
    }

    @Test
    void a_switch_waits_until_parked_events_have_appended() throws Exception {
        start(true);
        parkTwoMoreEventsOf("o3");
        failing.clear();

        fanout.rebuilds().start("billing", Option.BESIDE);
        await(() -> fanout.rebuilds()
                .latest("billing")
                .flatMap(Rebuild::cause)
                .orElse("")
                .contains("appends nothing"));
        requeue();

        awaitRebuild();
        assertThat(drainedPayouts()).hasSize(ORDERS + 2);
    }

    static Append invoice(Event order) {
        return Append.to("invoice", order.entity().id()).eventJson("invoice.issued", "{}");
    }

    private FanoutBuilder<T> declared() {
        Projection payout = invoice -> {
            payouts.add(invoice.entity().id());
            return Outcome.applied();
        };
        return Fanout.builder(store().asStore()).settings(Engines.BRISK.leaseLength(Duration.ofSeconds(20))).stream(
                        "orders", s -> s.entities("order"))
                .stream("invoices", s -> s.entities("invoice"))
                .child("payout", c -> c.of("invoices").projection(payout));
    }

    void start(boolean transactional) throws Exception {
        fanout = declared()
                .child(
                        "billing",
                        c -> transactional
                                ? c.of("orders").transactional(new Billing())
                                : c.of("orders").projection(new ExternalBilling()))
                .build();
        fanout.start();
        placeAll();
        assertPaidOnce();
    }

    private void placeAll() throws Exception {
        place(IntStream.range(0, ORDERS).mapToObj(id -> "o" + id).toArray(String[]::new));
    }

    private void place(String... ids) throws Exception {
        List<Append> orders = Stream.of(ids)
                .map(id -> Append.to("order", id).eventJson("order.placed", "{}"))
                .toList();
        fanout.inTransaction(tx -> fanout.append(tx, orders));
    }

    private void parkTwoMoreEventsOf(String id) throws Exception {
        failing.add(id);
        place(id, id);
        await(() -> !fanout.children().parked("billing").isEmpty());
        assertPaidOnce();
    }

    private void requeue() {
        failing.clear();
        fanout.children().requeue("billing");
        await(() -> fanout.children().parked("billing").isEmpty());
    }

    Rebuild rebuild(Option... options) {
        fanout.rebuilds().start("billing", options);
        return awaitRebuild();
    }

    /** Does not wait for the drop of a generation, which comes a lease later. */
    private Rebuild awaitRebuild() {
        Set<Rebuild.State> filled = Set.of(Rebuild.State.DROPPING, Rebuild.State.DONE);
        await(() -> filled.contains(
                fanout.rebuilds().latest("billing").orElseThrow().state()));
        return fanout.rebuilds().latest("billing").orElseThrow();
    }

    private static void await(Callable<Boolean> condition) {
        Awaitility.await()
                .pollInterval(Duration.ofMillis(20))
                .atMost(Engines.PATIENCE)
                .until(condition);
    }

    List<String> drainedPayouts() {
        // The second wait covers what the billing appended during the first one's last query.
        await(() -> fanout.status().isDrained());
        await(() -> fanout.status().isDrained());
        return List.copyOf(payouts);
    }

    private void assertPaidOnce() {
        assertThat(drainedPayouts()).hasSize(ORDERS).doesNotHaveDuplicates();
    }

    private final class Billing implements TransactionalProjection<T>, Generations<TransactionalProjection<T>> {
        @Override
        public Outcome apply(Event order, T tx) {
            billing.accept(order, tx);
            return failing.contains(order.entity().id()) ? Outcome.park("a planned failure") : Outcome.applied();
        }

        @Override
        public void reset(T tx) {
            if (resetFails.get()) {
                throw new IllegalStateException("a planned failure");
            }
        }

        @Override
        public TransactionalProjection<T> open(int generation) {
            return this;
        }
    }

    private final class ExternalBilling implements Projection, Inspectable<Projection> {
        @Override
        public Outcome apply(Event order) throws Exception {
            if (failing.contains(order.entity().id())) {
                return Outcome.park("a planned failure");
            }
            fanout.inTransaction(tx -> fanout.append(tx, invoice(order)));
            return Outcome.applied();
        }

        @Override
        public void reset() {}

        @Override
        public Projection open(int generation) {
            return this;
        }

        @Override
        public Optional<?> read(int generation, EntityRef entity) {
            return Optional.of(entity.id());
        }
    }
}
