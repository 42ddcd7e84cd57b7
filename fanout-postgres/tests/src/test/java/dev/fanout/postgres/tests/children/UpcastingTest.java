// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.children;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import dev.fanout.Append;
import dev.fanout.Appended;
import dev.fanout.Applied;
import dev.fanout.CodecException;
import dev.fanout.ConsumerSpec;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.FanoutException;
import dev.fanout.FanoutListener;
import dev.fanout.Filter;
import dev.fanout.Inspectable;
import dev.fanout.InstanceSpec;
import dev.fanout.Inventory;
import dev.fanout.Outcome;
import dev.fanout.ParkedEntity;
import dev.fanout.Projection;
import dev.fanout.Queue;
import dev.fanout.Rebuild;
import dev.fanout.Rebuilds;
import dev.fanout.Settings;
import dev.fanout.StartRefusedException;
import dev.fanout.StreamSpec.Partitioner;
import dev.fanout.Upcaster;
import dev.fanout.Verified;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.rollup.Contribution;
import dev.fanout.postgres.rollup.Rollup;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** {@code order.created} has euros. {@code order.placed} has the same payload in revision 1, and cents in revision 2. */
@FanoutTest
@Tag("long")
class UpcastingTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final Settings SETTINGS = Settings.defaults()
            .reconcileInterval(Duration.ofMillis(200))
            .pollInterval(Duration.ofMillis(200))
            .retryBackoff(Duration.ofMillis(50))
            .retryBackoffCap(Duration.ofMillis(200))
            .undecidedFor(Duration.ofMillis(500));
    private static final Filter PLACED = Filter.type("order.placed");

    private final TestDatabase database;
    private final List<Fanout<Connection>> engines = new ArrayList<>();
    private final Set<String> failingOrders = ConcurrentHashMap.newKeySet();
    private final Set<String> unowned = ConcurrentHashMap.newKeySet();
    private final AtomicInteger conversions = new AtomicInteger();
    private final View view = new View();

    record Euros(long euros) {}

    record Cents(long cents) {}

    UpcastingTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void emptyDatabase() {
        database.reset();
    }

    @AfterEach
    void closeEngines() {
        engines.forEach(Fanout::close);
    }

    @Test
    void every_kind_of_child_and_filter_sees_the_current_form_and_storage_is_unchanged() throws Exception {
        View selfGated = new View();
        View downstream = new View();
        Rollup rollup = Rollup.named("sum", event -> Contribution.to("all", cents(event)));
        Fanout<Connection> fanout = start(newRelease().stream("placed", s -> s.partitions(1))
                .filter("large", event -> cents(event) > 100)
                .child(
                        "view",
                        c -> c.of("orders")
                                .filter(PLACED.where("payload.cents").equalTo(100))
                                .projection(view))
                .child(
                        "gated",
                        c -> c.of("orders").filter("large").selfGated(selfGated).concurrency(2))
                .child("sum", c -> c.of("orders").transactional(rollup))
                .child("forward", c -> c.of("orders").filter(PLACED).stream("placed"))
                .child("downstream", c -> c.of("placed").projection(downstream)));

        Appended first = append(fanout, created("a", 1));
        append(fanout, order("b").event("order.placed", new Euros(2)).revision(1));
        append(fanout, order("c").event("order.placed", new Cents(300)));

        assertThat(fanout.awaitApplied(first, TIMEOUT))
                .containsEntry("view", Applied.APPLIED)
                .containsEntry("gated", Applied.FILTERED)
                .containsEntry("downstream", Applied.APPLIED);
        Drained.await(fanout, TIMEOUT);
        await().untilAsserted(() ->
                assertThat(downstream.seen).containsExactly(placed("a", 100), placed("b", 200), placed("c", 300)));
        assertThat(view.seen).containsExactly(placed("a", 100));
        assertThat(selfGated.seen).containsExactlyInAnyOrder(placed("b", 200), placed("c", 300));
        assertThat(database.number("select amount from fanout.rollup_total")).isEqualTo(600);
        assertThat(fanout.readTenant("orders", EntityRef.DEFAULT_TENANT, 0))
                .extracting(UpcastingTest::describe, Event::tenantSequence)
                .containsExactly(tuple(placed("a", 100), 1L), tuple(placed("b", 200), 2L), tuple(placed("c", 300), 3L));
        assertThat(database.column("select concat_ws(' ', type, headers ->> 'fanout-revision', payload)"
                        + " from fanout.event order by entity_no"))
                .containsExactly(
                        "order.created {\"euros\": 1}",
                        "order.placed 1 {\"euros\": 2}",
                        "order.placed 2 {\"cents\": 300}");
    }

    @Test
    void an_upcaster_runs_once_per_delivery_and_not_for_current_events() throws Exception {
        Fanout<Connection> fanout = start(newRelease()
                .filter("any", event -> true)
                .child("view", c -> c.of("orders").filter("any").projection(view)));

        append(
                fanout,
                created("a", 1)
                        .event("order.placed", new Cents(5))
                        .event("order.paid", new Cents(6))
                        .deleted("order.created", new Euros(7))
                        .deleted("order.placed", new Cents(8)));

        await().until(() -> view.seen.size() == 5);
        assertThat(view.seen)
                .containsExactly(
                        placed("a", 100), placed("a", 5), "a order.paid@1 6", placed("a", 700), placed("a", 8));
        assertThat(conversions).hasValue(2);
    }

    @Test
    void a_failing_upcaster_parks_only_its_entity_in_subscribed_children_until_a_requeue() throws Exception {
        failingOrders.add("a");
        View payments = new View();
        Fanout<Connection> fanout = start(newRelease()
                .child("view", c -> c.of("orders").projection(view))
                .child(
                        "payments",
                        c -> c.of("orders").filter(Filter.type("order.paid")).projection(payments)));

        append(fanout, created("a", 1).event("order.paid", new Cents(9)).event("order.created", new Euros(3)));
        append(fanout, created("b", 2));

        await().until(() -> view.seen.contains(placed("b", 200)) && payments.seen.size() == 1);
        await().untilAsserted(() -> assertParked(fanout.children().parked("view"), "a"));
        assertThat(view.seen).hasSize(1);
        assertThat(fanout.children().parked("payments")).isEmpty();
        assertThatThrownBy(() -> fanout.readTenant("orders", EntityRef.DEFAULT_TENANT, 0))
                .isInstanceOf(CodecException.class);

        failingOrders.clear();
        fanout.children().requeue("view");

        await().untilAsserted(() -> assertThat(view.seen)
                .containsExactly(placed("b", 200), placed("a", 100), "a order.paid@1 9", placed("a", 300)));
    }

    @Test
    void a_failure_for_an_event_that_was_applied_ahead_of_the_cursor_parks_nothing() throws Exception {
        Projection failsForX = event ->
                event.entity().id().equals("x") ? Outcome.failed(new IllegalStateException("down")) : view.apply(event);
        Fanout<Connection> first = start(newRelease()
                .settings(SETTINGS.attempts(1_000).undecidedFor(Duration.ofMinutes(15)))
                .child("view", c -> c.of("orders").projection(failsForX)));
        append(first, order("x").event("order.paid", new Cents(1)));
        assertThat(first.awaitApplied("view", append(first, created("a", 1)), TIMEOUT))
                .isEqualTo(Applied.APPLIED);
        first.close();
        failingOrders.add("a");

        Fanout<Connection> second =
                start(newRelease().child("view", c -> c.of("orders").projection(view)));
        Appended paid = append(second, order("a").event("order.paid", new Cents(2)));

        assertThat(second.awaitApplied("view", paid, TIMEOUT)).isEqualTo(Applied.APPLIED);
        assertThat(second.children().parked("view")).isEmpty();
    }

    @Test
    void an_upcaster_that_hangs_is_interrupted_and_parks_its_entity() throws Exception {
        Fanout<Connection> fanout = start(oldRelease()
                .settings(SETTINGS.handlerTimeout(Duration.ofSeconds(1)))
                .upcaster(Upcaster.of("order.created", 1, event -> {
                    try {
                        new CountDownLatch(1).await();
                        return event.payload();
                    } catch (InterruptedException interrupted) {
                        throw new IllegalStateException(interrupted);
                    }
                }))
                .child("view", c -> c.of("orders").projection(view)));

        append(fanout, created("a", 1).revision(1));
        append(fanout, order("b").event("order.paid", new Cents(9)));

        await().until(() ->
                view.seen.size() == 1 && fanout.children().parked("view").size() == 1);
    }

    @Test
    void rebuilds_drills_and_repairs_upcast() throws Exception {
        Fanout<Connection> fanout = start(newRelease().stream("placed", s -> s.partitions(1))
                .child("forward", c -> c.of("orders").filter(PLACED).stream("placed"))
                .child(
                        "view",
                        c -> c.of("placed")
                                .filter(Filter.anyType().where("payload.cents").exists())
                                .projection(view)));
        append(fanout, order("x").event("order.other", new Cents(0)).revision(7));
        append(fanout, created("a", 1));
        assertThat(fanout.awaitApplied("view", append(fanout, created("b", 2)), TIMEOUT))
                .isEqualTo(Applied.APPLIED);

        assertThat(rebuild(fanout).applied()).isEqualTo(2);
        assertThat(view.seen).containsExactly(placed("a", 100), placed("b", 200));

        Rebuild drill = rebuild(fanout, Rebuilds.Option.DRILL);
        assertThat(drill.applied()).isEqualTo(2);
        assertThat(drill.cause()).isEmpty();

        view.seen.clear();
        fanout.children()
                .repair("view", view, new Verified.Mismatch(Verified.Kind.MISSING, EntityRef.of("order", "a"), 0, 1));
        assertThat(view.seen).containsExactly(placed("a", 100));

        failingOrders.add("a");
        rebuild(fanout);
        assertParked(fanout.children().parked("view"), "a");
        assertThat(view.seen).containsExactly(placed("b", 200));

        failingOrders.clear();
        fanout.children().requeue("view");
        await().untilAsserted(() -> assertThat(view.seen).containsExactly(placed("b", 200), placed("a", 100)));
    }

    @Test
    void a_node_without_upcasters_delivers_up_to_a_newer_revision_and_leaves_the_child() throws Exception {
        View payments = new View();
        Fanout<Connection> old = build(oldRelease()
                .child("view", c -> c.of("orders").projection(view))
                .child(
                        "payments",
                        c -> c.of("orders").filter(Filter.type("order.paid")).projection(payments)));
        append(old, order("a").event("order.paid", new Cents(1)));
        append(old, order("b").event("order.placed", new Cents(2)).revision(2));
        append(old, order("c").event("order.paid", new Cents(3)));
        old.start();

        await().until(() -> unowned.contains("view") && payments.seen.size() == 2);
        assertThat(view.seen).containsExactly("a order.paid@1 1");
        assertThat(old.children().parked("view")).isEmpty();
        assertThat(old.readTenant("orders", EntityRef.DEFAULT_TENANT, 0)).hasSize(1);
        assertThatThrownBy(() -> old.readTenant("orders", EntityRef.DEFAULT_TENANT, 1))
                .isInstanceOf(FanoutException.class)
                .hasMessageContaining("revision 2 of 'order.placed'");

        View newView = new View();
        start(newRelease().child("view", c -> c.of("orders").projection(newView)));

        await().untilAsserted(() -> assertThat(newView.seen).containsExactly(placed("b", 2), "c order.paid@1 3"));
    }

    @Test
    void a_requeue_of_a_newer_revision_waits_for_a_node_that_knows_it() throws Exception {
        Fanout<Connection> first =
                start(newRelease().child("view", c -> c.of("orders").projection(event -> Outcome.park("no"))));
        append(first, order("a").event("order.placed", new Cents(2)));
        await().until(() -> first.children().parked("view").size() == 1);
        first.close();

        start(oldRelease().child("view", c -> c.of("orders").projection(view)))
                .children()
                .requeue("view");
        await().until(() -> unowned.contains("view"));
        assertThat(view.seen).isEmpty();

        start(newRelease().child("view", c -> c.of("orders").projection(view)));
        await().untilAsserted(() -> assertThat(view.seen).containsExactly(placed("a", 2)));
    }

    @Test
    void instance_filters_consumers_and_claims_see_the_current_form_live_and_when_catching_up() throws Exception {
        Fanout<Connection> fanout =
                start(withQueue(newRelease().instanceFilter("large", config -> event -> cents(event) > 100)));
        Queue queue = fanout.queue("work");
        queue.register(
                InstanceSpec.of("live").filter(PLACED.where("payload.cents").equalTo(100)));
        append(fanout, created("a", 1));
        fanout.awaitApplied("work", append(fanout, created("b", 2)), TIMEOUT);
        queue.register(InstanceSpec.of("late").filter(PLACED).filter("large").fromBeginning());

        queue.consume(ConsumerSpec.of(item -> view.apply(item.event())).instance("live"));

        await().untilAsserted(() -> assertThat(view.seen).containsExactly(placed("a", 100)));
        assertThat(claim(queue, "late", 1)).containsExactly(placed("b", 200));
    }

    @Test
    void a_queued_item_is_retried_after_its_upcaster_fails() throws Exception {
        Fanout<Connection> fanout = start(withQueue(newRelease()));
        Queue queue = fanout.queue("work");
        queue.register(List.of(InstanceSpec.of("consumed"), InstanceSpec.of("claimed")));
        append(fanout, created("a", 1));
        fanout.awaitApplied("work", append(fanout, created("b", 2)), TIMEOUT);
        failingOrders.add("a");

        queue.consume(ConsumerSpec.of(item -> view.apply(item.event())).instance("consumed"));

        assertThat(claim(queue, "claimed", 1)).containsExactly(placed("b", 200));
        for (String instance : List.of("consumed", "claimed")) {
            await().untilAsserted(() -> assertThat(
                            queue.status(instance).orElseThrow().lastFailure())
                    .contains("upcaster", "no exchange rate"));
            assertThat(queue.dead(instance, 10)).isEmpty();
        }
        failingOrders.clear();
        queue.retryNow("consumed");
        await().untilAsserted(() -> assertThat(view.seen).containsExactly(placed("b", 200), placed("a", 100)));
    }

    @Test
    void a_failing_upcaster_parks_its_entity_for_an_instance_that_catches_up() throws Exception {
        Fanout<Connection> fanout = start(withQueue(newRelease()));
        Queue queue = fanout.queue("work");
        append(fanout, created("a", 1));
        fanout.awaitApplied("work", append(fanout, created("b", 2)), TIMEOUT);
        failingOrders.add("a");

        queue.register(InstanceSpec.of("late")
                .filter(PLACED.where("payload.cents").exists())
                .fromBeginning());

        assertThat(claim(queue, "late", 1)).containsExactly(placed("b", 200));
        await().untilAsserted(() -> assertParked(queue.parked("late").list(10), "a"));
        failingOrders.clear();
        queue.parked("late").requeue();
        assertThat(claim(queue, "late", 1)).containsExactly(placed("a", 100));
    }

    @Test
    void an_old_process_leaves_newer_items_and_catch_ups_to_a_new_one() throws Exception {
        Fanout<Connection> current = start(withQueue(newRelease()));
        current.queue("work").register(List.of(InstanceSpec.of("claimed").inFlight(10), InstanceSpec.of("consumed")));
        append(current, order("a").event("order.placed", new Cents(1)).event("order.paid", new Cents(2)));
        current.awaitApplied("work", append(current, order("b").event("order.paid", new Cents(3))), TIMEOUT);
        current.stop(TIMEOUT);

        Fanout<Connection> old = start(withQueue(oldRelease()));
        old.queue("work")
                .consume(ConsumerSpec.of(item -> view.apply(item.event())).instance("consumed"));
        assertThat(claim(old.queue("work"), "claimed", 1)).containsExactly("b order.paid@1 3");
        old.queue("work").register(InstanceSpec.of("late").filter(PLACED).fromBeginning());
        await().until(() -> unowned.contains("work") && !view.seen.isEmpty());
        old.close();
        assertThat(view.seen).containsExactly("b order.paid@1 3");

        current.start();
        for (String instance : List.of("claimed", "consumed")) {
            assertThat(claim(current.queue("work"), instance, 2)).containsExactly(placed("a", 1), "a order.paid@1 2");
        }
        assertThat(claim(current.queue("work"), "late", 1)).containsExactly(placed("a", 1));
    }

    @Test
    void build_refuses_a_missing_link_and_a_subscription_to_only_the_old_name() {
        assertThatThrownBy(() -> build(newRelease().upcaster(Upcaster.ofJson("order.placed", 3, json -> json))))
                .isInstanceOf(StartRefusedException.class)
                .hasMessageContaining("no upcaster reads 'order.placed' revision 2");
        assertThatThrownBy(() -> build(newRelease()
                        .child(
                                "view",
                                c -> c.of("orders")
                                        .filter(Filter.type("order.created"))
                                        .projection(view))))
                .isInstanceOf(StartRefusedException.class)
                .hasMessageContainingAll("child 'view'", "renames to 'order.placed'");
    }

    private FanoutBuilder<Connection> oldRelease() {
        DataSource pool = database.pool(6);
        return Fanout.builder(PostgresStore.of(pool))
                .settings(SETTINGS)
                .listener(new FanoutListener() {
                    @Override
                    public void unowned(String child) {
                        unowned.add(child);
                    }
                })
                .stream("orders", s -> s.entities("order").partitions(1).partitioner(Partitioner.TENANT));
    }

    private FanoutBuilder<Connection> newRelease() {
        return oldRelease()
                .upcaster(Upcaster.rename("order.created", 1, "order.placed", 1))
                .upcaster(Upcaster.of("order.placed", 1, event -> {
                    conversions.incrementAndGet();
                    if (failingOrders.contains(event.entity().id())) {
                        throw new IllegalStateException("no exchange rate");
                    }
                    return new Cents(100
                            * Objects.requireNonNull(event.payload().as(Euros.class))
                                    .euros());
                }));
    }

    private static FanoutBuilder<Connection> withQueue(FanoutBuilder<Connection> builder) {
        return builder.child("work", c -> c.of("orders").queue());
    }

    private Fanout<Connection> build(FanoutBuilder<Connection> builder) {
        Fanout<Connection> fanout = builder.build();
        engines.add(fanout);
        return fanout;
    }

    private Fanout<Connection> start(FanoutBuilder<Connection> builder) {
        Fanout<Connection> fanout = build(builder);
        fanout.start();
        return fanout;
    }

    private static Rebuild rebuild(Fanout<Connection> fanout, Rebuilds.Option... options) {
        fanout.rebuilds().start("view", options);
        Rebuild rebuild =
                fanout.rebuilds().await("view", TIMEOUT, progress -> {}).orElseThrow();
        assertThat(rebuild.state()).isEqualTo(Rebuild.State.DONE);
        return rebuild;
    }

    private static List<String> claim(Queue queue, String instance, int count) {
        List<String> events = new ArrayList<>();
        await().pollInSameThread().until(() -> {
            List<Queue.Item> items = queue.claim(instance, 10, TIMEOUT);
            items.forEach(item -> events.add(describe(item.event())));
            assertThat(queue.acknowledge(items).complete()).isTrue();
            return events.size() >= count;
        });
        return events;
    }

    private static void assertParked(List<ParkedEntity> parked, String id) {
        assertThat(parked).singleElement().satisfies(one -> {
            assertThat(one.entity().id()).isEqualTo(id);
            assertThat(one.cause()).contains("upcaster from 'order.placed' revision 1", "no exchange rate");
        });
    }

    private static ConditionFactory await() {
        return Awaitility.await().atMost(TIMEOUT);
    }

    private static Appended append(Fanout<Connection> fanout, Append append) throws Exception {
        return fanout.inTransaction(tx -> fanout.append(tx, append));
    }

    private static Append order(String id) {
        return Append.to("order", id);
    }

    private static Append created(String id, long euros) {
        return order(id).event("order.created", new Euros(euros));
    }

    private static String placed(String id, long cents) {
        return id + " order.placed@2 " + cents;
    }

    private static long cents(Event event) {
        return Objects.requireNonNull(event.payload().as(Cents.class)).cents();
    }

    private static String describe(Event event) {
        return event.entity().id() + " " + event.type() + "@" + event.revision() + " " + cents(event);
    }

    private static final class View implements Projection, Inspectable<Projection>, Inventory {
        private final List<String> seen = new CopyOnWriteArrayList<>();
        private final List<String> drilled = new CopyOnWriteArrayList<>();

        @Override
        public Outcome apply(Event event) {
            seen.add(describe(event));
            return Outcome.applied();
        }

        @Override
        public void reset() {
            seen.clear();
        }

        @Override
        public Projection open(int generation) {
            return event -> {
                drilled.add(describe(event));
                return Outcome.applied();
            };
        }

        @Override
        public Optional<String> read(int generation, EntityRef entity) {
            return (generation == 0 ? seen : drilled)
                    .stream().filter(line -> line.startsWith(entity.id() + " ")).findFirst();
        }

        @Override
        public Map<EntityRef, Long> held(Collection<EntityRef> entities) {
            return Map.of();
        }

        @Override
        public void reapply(Event event) {
            seen.add(describe(event));
        }

        @Override
        public void remove(EntityRef entity) {
            seen.removeIf(line -> line.startsWith(entity.id() + " "));
        }
    }
}
