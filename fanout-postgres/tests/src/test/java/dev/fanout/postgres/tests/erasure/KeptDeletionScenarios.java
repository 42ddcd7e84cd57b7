// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.erasure;

import static dev.fanout.postgres.tests.erasure.ErasureFixture.eventually;
import static dev.fanout.postgres.tests.kit.Engines.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Append;
import dev.fanout.ChildSpec;
import dev.fanout.ConsumerSpec;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.EventType;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Filter;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Rebuild;
import dev.fanout.Status;
import dev.fanout.Store;
import dev.fanout.Upcaster;
import dev.fanout.testkit.Drained;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An application deletes a customer with an event that holds only the id, and then erases the customer. */
abstract class KeptDeletionScenarios<T> {

    record Moved(long customerId, String address) {}

    record Closed(long customerId) {}

    static final EventType<Moved> MOVED = EventType.of("customer.moved", Moved.class);
    static final EventType<Closed> CLOSED = EventType.deletion("customer.closed", Closed.class);
    static final EventType<Closed> DELETED = EventType.deletion("customer.deleted", Closed.class);
    static final EntityRef ADA = EntityRef.of("customer", "42");

    final Map<Long, String> addresses = new ConcurrentHashMap<>();
    final List<Closed> closures = new CopyOnWriteArrayList<>();
    private final List<Fanout<T>> engines = new ArrayList<>();

    abstract Store<T> store();

    @AfterEach
    void stop() {
        engines.forEach(Fanout::close);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_waiting_deletion_reaches_its_handler_once_and_causes_no_warning(boolean latestOnly) throws Exception {
        UnaryOperator<ChildSpec<T>> child = c -> latestOnly ? closing(c).latestOnly() : closing(c);
        deliverAddress(shop(child));
        Fanout<T> fanout = open(shop(child));
        append(fanout, moved().event(CLOSED, new Closed(42)));

        fanout.erase(ADA);
        start(fanout);

        assertThat(addresses).isEmpty();
        assertThat(closures).containsExactly(new Closed(42));
        assertThat(unhandled(fanout)).isEmpty();
        assertThat(fanout.history(ADA).events()).extracting(Event::erased).containsExactly(true, true, false, true);
    }

    @Test
    void an_applied_deletion_runs_again_neither_after_an_erasure_nor_in_a_rebuild() throws Exception {
        UnaryOperator<ChildSpec<T>> child = c -> c.onReset(tx -> closures.clear())
                .on(MOVED, (moved, event, tx) -> {})
                .on(CLOSED, (closed, event, tx) -> closures.add(closed));
        Fanout<T> earlier = open(shop(child));
        append(earlier, moved().event(CLOSED, new Closed(42)));
        start(earlier).close();
        Fanout<T> fanout = open(shop(child));

        fanout.erase(ADA);
        fanout.erase(ADA);
        start(fanout);
        assertThat(closures).hasSize(1);

        fanout.rebuilds().start("addresses");
        assertThat(fanout.rebuilds().await("addresses", PATIENCE, progress -> {}))
                .map(Rebuild::state)
                .contains(Rebuild.State.DONE);
        assertThat(closures).isEmpty();
        assertThat(unhandled(fanout)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"no deletion", "reopened", "rejected", "timer"})
    void a_handler_that_does_not_receive_the_last_deletion_is_reported(String kind) throws Exception {
        UnaryOperator<ChildSpec<T>> child = c -> kind.equals("rejected")
                ? closing(c).filter(Filter.anyType().where("payload.address").equalTo("London"))
                : closing(c);
        deliverAddress(shop(child));
        Fanout<T> fanout = open(shop(child));
        switch (kind) {
            case "reopened" -> append(fanout, closed().event(MOVED, new Moved(42, "Paris")));
            case "rejected" -> append(fanout, closed());
            case "timer" ->
                fanout.inTransaction(tx -> {
                    fanout.schedule(tx, "close", Instant.parse("2999-01-01T00:00:00Z"), closed());
                    return true;
                });
            default -> {}
        }

        fanout.erase(ADA);
        start(fanout);

        assertThat(closures).hasSize(kind.equals("reopened") ? 1 : 0);
        assertThat(unhandled(fanout)).containsExactly("addresses:customer.deleted");
    }

    @Test
    void a_deletion_with_further_fields_fails_until_the_handler_takes_its_tombstone() throws Exception {
        deliverAddress(shop(this::closing));
        Fanout<T> fanout = open(shop(this::closing));
        append(fanout, Append.to(ADA).deleted(CLOSED.name(), new Moved(42, "London")));
        fanout.erase(ADA);

        fanout.start();
        await().atMost(PATIENCE).until(() -> unhandled(fanout).equals(List.of("addresses:customer.deleted:failing")));
        fanout.close();

        start(open(shop(c -> closing(c).on(EventType.deletionOf("customer"), (_, _) -> addresses.remove(42L)))));
        assertThat(addresses).isEmpty();
    }

    @Test
    void a_handler_that_was_added_after_the_deletion_is_reported() throws Exception {
        Fanout<T> earlier = open(shop(this::moving));
        append(earlier, moved().event(CLOSED, new Closed(42)));
        start(earlier).close();
        Fanout<T> fanout = start(open(shop(this::closing)));

        fanout.erase(ADA);

        eventually(() -> assertThat(unhandled(fanout)).containsExactly("addresses:customer.deleted"));
        assertThat(closures).isEmpty();
    }

    @Test
    void a_tombstone_reaches_the_handler_of_its_own_type_as_an_object() throws Exception {
        Fanout<T> fanout =
                open(shop(c -> closing(c).on(DELETED, (gone, event) -> addresses.remove(gone.customerId()))));
        append(fanout, moved());
        start(fanout);
        assertThat(addresses).hasSize(1);

        fanout.erase(ADA);

        eventually(() -> assertThat(addresses).isEmpty());
        assertThat(closures).isEmpty();
    }

    @Test
    void a_kept_deletion_is_upcast_from_its_own_revision() throws Exception {
        Upcaster first = Upcaster.ofJson("customer.left", 1, json -> "{}");
        Upcaster second = Upcaster.ofMap("customer.left", 2, left -> left.put("customerId", left.remove("no")))
                .renameTo(CLOSED.name(), 1);
        Fanout<T> fanout = open(shop(this::closing).upcaster(first).upcaster(second));
        append(fanout, Append.to(ADA).deleted("customer.left", Map.of("no", 42)));

        fanout.erase(ADA);
        start(fanout);

        assertThat(closures).containsExactly(new Closed(42));
        assertThat(unhandled(fanout)).isEmpty();
    }

    @Test
    void a_deletion_behind_a_parked_event_reaches_its_handler() throws Exception {
        Fanout<T> fanout = open(shop(c -> c.noRetryOn(IllegalArgumentException.class)
                .on(MOVED, (moved, event) -> {
                    if (addresses.putIfAbsent(moved.customerId(), moved.address()) != null) {
                        throw new IllegalArgumentException("has an address");
                    }
                })
                .on(CLOSED, (closed, event) -> addresses.remove(closed.customerId()))));
        append(fanout, moved().event(MOVED, new Moved(42, "Paris")).event(CLOSED, new Closed(42)));
        fanout.start();
        eventually(() -> assertThat(fanout.children().parked("addresses", 9)).hasSize(1));

        fanout.erase(ADA);

        eventually(() -> assertThat(fanout.children().parked("addresses", 9)).isEmpty());
        Drained.await(fanout, PATIENCE);
        assertThat(addresses).isEmpty();
        assertThat(unhandled(fanout)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"failing", "parked", "rejected"})
    void an_entity_whose_first_event_fails_is_reported_only_without_its_deletion(String kind) throws Exception {
        AtomicInteger calls = new AtomicInteger();
        Filter filter = kind.equals("rejected")
                ? Filter.anyType().where("payload.address").equalTo("London")
                : Filter.anyType();
        Fanout<T> fanout = open(shop(c -> c.noRetryOn(IllegalArgumentException.class)
                .filter(filter)
                .on(MOVED, (moved, event) -> {
                    calls.incrementAndGet();
                    throw kind.equals("failing") ? new IllegalStateException("no") : new IllegalArgumentException("no");
                })
                .on(CLOSED, (closed, event) -> closures.add(closed))));
        append(fanout, moved());
        fanout.start();
        eventually(() -> assertThat(calls).hasPositiveValue());
        eventually(() -> assertThat(fanout.children().parked("addresses", 9)).hasSize(kind.equals("failing") ? 0 : 1));
        append(fanout, closed());

        fanout.erase(ADA);

        eventually(() -> assertThat(fanout.children().parked("addresses", 9)).isEmpty());
        Drained.await(fanout, PATIENCE);
        assertThat(closures).hasSize(kind.equals("rejected") ? 0 : 1);
        assertThat(unhandled(fanout)).hasSize(kind.equals("rejected") ? 1 : 0);
    }

    @Test
    void a_kept_deletion_is_retried_beyond_the_limit() throws Exception {
        AtomicInteger calls = new AtomicInteger();
        List<Event> givenUp = new CopyOnWriteArrayList<>();
        Fanout<T> fanout = open(shop(c -> c.maxAttempts(1)
                .retrySchedule(Duration.ofMillis(50), Duration.ofMillis(50), Duration.ofMillis(50))
                .fallback((event, cause) -> givenUp.add(event))
                .on(CLOSED, (closed, event) -> {
                    if (calls.incrementAndGet() < 3) {
                        throw new IllegalStateException("not yet");
                    }
                    closures.add(closed);
                })));
        append(fanout, closed());

        fanout.erase(ADA);
        fanout.start();

        eventually(() -> assertThat(closures).hasSize(1));
        assertThat(givenUp).isEmpty();
    }

    @Test
    void a_projection_gets_the_tombstone_although_its_filter_function_needs_a_removed_header() throws Exception {
        Recorder view = new Recorder();
        Fanout<T> fanout = open(shop(c -> c.filter("user").projection(view))
                .filter(
                        "user",
                        event -> event.headers().getOrDefault("user", "").charAt(0) == 'a'));
        append(fanout, moved());
        start(fanout).close();
        Fanout<T> next = open(shop(c -> c.filter("user").projection(view))
                .filter(
                        "user",
                        event -> event.headers().getOrDefault("user", "").charAt(0) == 'a'));
        append(next, closed());

        next.erase(ADA);
        next.start();

        eventually(() ->
                assertThat(view.calls).extracting(Event::type).containsExactly("customer.moved", "customer.deleted"));
    }

    @Test
    void a_queued_deletion_stays_with_the_instances_whose_filters_accept_it() throws Exception {
        Fanout<T> fanout = open(shop(ChildSpec::queue));
        var queue = fanout.queue("addresses");
        queue.register(InstanceSpec.of("closures").filter(Filter.of(CLOSED)));
        queue.register(InstanceSpec.of("moves").filter(Filter.of(MOVED)));
        fanout.start();
        fanout.awaitApplied(
                fanout.inTransaction(tx -> fanout.append(tx, moved().event(CLOSED, new Closed(42)))), PATIENCE);

        fanout.erase(ADA);

        Map.of("closures", "customer.closed", "moves", "customer.deleted").forEach((instance, first) -> {
            List<String> types = new ArrayList<>();
            eventually(() -> {
                queue.claim(instance, 9, PATIENCE).forEach(item -> {
                    types.add(item.event().type());
                    queue.acknowledge(List.of(item));
                });
                assertThat(types).containsExactly(first, "customer.deleted");
            });
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_blocking_deletion_becomes_a_tombstone(boolean transactional) throws Exception {
        Fanout<T> fanout = open(shop(c -> transactional
                ? c.maxAttempts(1)
                        .on(MOVED, (moved, event, tx) -> addresses.put(42L, moved.address()))
                        .on(CLOSED, (closed, event, tx) -> refuse())
                        .on(DELETED, (gone, event, tx) -> addresses.remove(gone.customerId()))
                : moving(c.maxAttempts(1))
                        .on(CLOSED, (closed, event) -> refuse())
                        .on(DELETED, (gone, event) -> addresses.remove(gone.customerId()))));
        append(fanout, moved().event(CLOSED, new Closed(42)));
        fanout.start();
        eventually(() -> assertThat(fanout.children().parked("addresses", 9)).hasSize(1));
        assertThat(addresses).hasSize(1);

        fanout.erase(ADA);

        eventually(() -> assertThat(addresses).isEmpty());
        eventually(() -> assertThat(fanout.children().parked("addresses", 9)).isEmpty());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_blocking_item_becomes_a_tombstone_if_its_instance_takes_those(boolean takesAll) throws Exception {
        Fanout<T> fanout = open(shop(ChildSpec::queue));
        var queue = fanout.queue("addresses");
        queue.register(InstanceSpec.of("default").filter(takesAll ? Filter.anyType() : Filter.of(CLOSED)));
        fanout.start();
        fanout.awaitApplied(fanout.inTransaction(tx -> fanout.append(tx, closed())), PATIENCE);
        fanout.erase(ADA);
        List<String> types = new CopyOnWriteArrayList<>();

        queue.consume(ConsumerSpec.of(item -> {
            types.add(item.event().type());
            return types.size() == 1 ? Outcome.failed(new IllegalStateException("refused")) : Outcome.applied();
        }));

        String second = takesAll ? DELETED.name() : CLOSED.name();
        eventually(() -> assertThat(types).containsExactly(CLOSED.name(), second, DELETED.name()));
    }

    @Test
    void a_rebuild_replays_a_kept_deletion_as_a_tombstone() throws Exception {
        AtomicInteger open = new AtomicInteger();
        Fanout<T> fanout = open(shop(c -> c.onReset(tx -> open.set(0))
                .on(MOVED, (moved, event, tx) -> open.incrementAndGet())
                .on(CLOSED, (closed, event, tx) -> open.decrementAndGet())
                .on(DELETED, (gone, event, tx) -> {})));
        append(fanout, moved().event(CLOSED, new Closed(42)));
        append(fanout, Append.to(EntityRef.of("customer", "43")).event(MOVED, new Moved(43, "Paris")));
        start(fanout).erase(ADA);

        fanout.rebuilds().start("addresses");

        assertThat(fanout.rebuilds().await("addresses", PATIENCE, progress -> {}))
                .map(Rebuild::state)
                .contains(Rebuild.State.DONE);
        assertThat(open).hasValue(1);
        assertThat(unhandled(fanout)).isEmpty();
    }

    private static void refuse() {
        throw new IllegalStateException("refused");
    }

    private ChildSpec<T> moving(ChildSpec<T> child) {
        return child.on(MOVED, (moved, event) -> addresses.put(moved.customerId(), moved.address()));
    }

    ChildSpec<T> closing(ChildSpec<T> child) {
        return moving(child).on(CLOSED, (closed, event) -> {
            addresses.remove(closed.customerId());
            closures.add(closed);
        });
    }

    FanoutBuilder<T> shop(UnaryOperator<ChildSpec<T>> child) {
        return Fanout.builder(store()).settings(ErasureFixture.SETTINGS).stream(
                        "customers", s -> s.entities("customer"))
                .child("addresses", c -> child.apply(c.of("customers")));
    }

    void deliverAddress(FanoutBuilder<T> builder) throws Exception {
        Fanout<T> fanout = open(builder);
        append(fanout, moved());
        start(fanout).close();
        assertThat(addresses).containsOnlyKeys(42L);
    }

    Fanout<T> open(FanoutBuilder<T> builder) {
        Fanout<T> fanout = builder.build();
        engines.add(fanout);
        return fanout;
    }

    Fanout<T> start(Fanout<T> fanout) {
        fanout.start();
        Drained.await(fanout, PATIENCE);
        return fanout;
    }

    private void append(Fanout<T> fanout, Append append) throws Exception {
        fanout.inTransaction(tx -> fanout.append(tx, append));
    }

    private static Append moved() {
        return Append.to(ADA).event(MOVED, new Moved(42, "London")).header("user", "ada");
    }

    private static Append closed() {
        return Append.to(ADA).event(CLOSED, new Closed(42)).header("user", "ada");
    }

    static List<String> unhandled(Fanout<?> fanout) {
        return fanout.status().problems().stream()
                .filter(problem -> problem.kind().equals("erasure_unhandled"))
                .map(Status.Problem::subject)
                .toList();
    }
}
