// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.children;

import static dev.fanout.postgres.tests.kit.Engines.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.ChildSpec;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.FanoutListener;
import dev.fanout.Outcome;
import dev.fanout.ParkedEntity;
import dev.fanout.Projection;
import dev.fanout.Settings;
import dev.fanout.Status.Problem;
import dev.fanout.TransactionalProjection;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.tests.kit.Engines;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.UnaryOperator;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;

/**
 * An application whose child "charge" records the calls of its handler, its fallback and its listener. An event is written as
 * {@code id/version}. By default, the handler declines version 1 of each order.
 */
abstract class MaxAttemptsFixture<T> {

    static final String CHILD = "charge";
    static final Duration SOON = Duration.ofMillis(10);

    /** With this retry interval, only a requeue brings the next call. */
    static final Duration NEVER = Duration.ofHours(1);

    /** A node's store, and the action that ends its access to the database, as a crash does. */
    record Link<T>(Storage<T> store, Runnable cut) {}

    /** A call of the handler, with its {@link Fanout#attempt} and its {@link System#nanoTime}. */
    record Call(String event, int attempt, long nanos) {}

    /** A call of the fallback, or of {@link FanoutListener#fellBack}. */
    record Fallen(String event, String cause) {}

    final List<Call> calls = new CopyOnWriteArrayList<>();
    final List<Fallen> fallbacks = new CopyOnWriteArrayList<>();
    final List<Fallen> fellBack = new CopyOnWriteArrayList<>();
    final List<String> gaveUp = new CopyOnWriteArrayList<>();

    volatile Projection handler = event -> event.version() == 1 ? decline(event) : Outcome.applied();
    volatile ChildSpec.Fallback fallback = (event, cause) -> {};
    volatile Link<T> link;

    /** The lease is long, because a call whose lease expires is not counted. */
    Settings settings = Engines.BRISK
            .reconcileInterval(Duration.ofMillis(20))
            .checkpointInterval(SOON)
            .retryBackoff(SOON)
            .retryBackoffCap(Duration.ofMillis(50))
            .leaseLength(Duration.ofSeconds(60));

    UnaryOperator<FanoutBuilder<T>> customizer = builder -> builder;
    String[] entityTypes = {"order"};

    /** The node that has started last. */
    Fanout<T> node;

    private final List<Fanout<T>> running = new ArrayList<>();

    abstract Link<T> connect();

    /** Adds a line to an entity's journal. */
    abstract void write(T tx, String id, String line) throws Exception;

    /** Returns the committed lines of an entity's journal. */
    abstract List<String> journal(String id);

    @AfterEach
    void stop() {
        running.forEach(Fanout::close);
        running.clear();
    }

    /** Returns the child without a limit. If it is transactional, each call first writes {@code charged version}. */
    ChildSpec<T> child(boolean transactional) {
        ChildSpec<T> child = ChildSpec.<T>named(CHILD).of("orders");
        if (transactional) {
            return child.transactional(new TransactionalProjection<T>() {
                @Override
                public Outcome apply(Event event, T tx) throws Exception {
                    write(tx, event.entity().id(), "charged " + event.version());
                    return handle(event);
                }

                @Override
                public void reset(T tx) {}
            });
        }
        return child.projection(new Projection() {
            @Override
            public Outcome apply(Event event) throws Exception {
                return handle(event);
            }

            @Override
            public void reset() {}
        });
    }

    /** Returns the child with a fallback. If it is transactional, each call first writes {@code failed version}. */
    ChildSpec<T> withFallback(boolean transactional, int attempts) {
        ChildSpec<T> child = child(transactional).maxAttempts(attempts);
        if (transactional) {
            return child.fallback((event, cause, tx) -> {
                write(tx, event.entity().id(), "failed " + event.version());
                fallBack(event, cause);
            });
        }
        return child.fallback((event, cause) -> fallBack(event, cause));
    }

    private Outcome handle(Event event) throws Exception {
        calls.add(new Call(name(event), Fanout.attempt(event), System.nanoTime()));
        return handler.apply(event);
    }

    private void fallBack(Event event, String cause) throws Exception {
        ChildSpec.Fallback current = fallback;
        fallbacks.add(new Fallen(name(event), cause));
        current.handle(event, cause);
    }

    Outcome decline(Event event) {
        throw new IllegalStateException(name(event) + " declined in call " + callsOf(event));
    }

    /** Returns the summary of the exception that {@link #decline} throws. */
    static String declined(String event, int call) {
        return "java.lang.IllegalStateException: " + event + " declined in call " + call;
    }

    void breakFallback() {
        fallback = (event, cause) -> {
            throw new IllegalStateException("the ledger is closed");
        };
    }

    void fixFallback() {
        fallback = (event, cause) -> {};
    }

    /** Stops all nodes, and starts one. */
    void start(ChildSpec<T> child) {
        stop();
        addNode(child);
    }

    /** Starts a node, and then stops the others. */
    void takeOver(ChildSpec<T> child) {
        addNode(child);
        while (running.size() > 1) {
            running.remove(0).close();
        }
    }

    void addNode(ChildSpec<T> child) {
        link = connect();
        FanoutBuilder<T> builder = Fanout.builder(link.store().asStore()).settings(settings).stream(
                        "orders", stream -> stream.entities(entityTypes).partitions(1))
                .child(CHILD, any -> child)
                .listener(new FanoutListener() {
                    @Override
                    public void fellBack(String name, Event event, String cause) {
                        fellBack.add(new Fallen(name(event), cause));
                    }

                    @Override
                    public void gaveUp(String name, String instance, Event event, Outcome failure) {
                        gaveUp.add(name(event));
                    }
                });
        node = customizer.apply(builder).build();
        running.add(node);
        node.start();
    }

    /** Replaces the only node, whose link is cut. Removing its registration saves the wait for its lease. */
    void replaceCrashedNode(ChildSpec<T> child) {
        running.remove(0).close(Duration.ofMillis(200));
        try (Storage<T> store = connect().store()) {
            store.leases().survey().nodes().forEach(dead -> store.leases().remove(dead.no()));
        }
        addNode(child);
    }

    /** Appends the next version of each of these orders, in one transaction. */
    void append(String... ids) throws Exception {
        List<Append> appends = Arrays.stream(ids)
                .map(id -> Append.to(order(id)).eventJson("order.changed", "{}"))
                .toList();
        node.inTransaction(tx -> node.append(tx, appends));
    }

    /** Requeues an order, and waits until one more failure is stored. */
    ParkedEntity failAgain(String id) {
        int attempts = node.children().parked(CHILD, order(id)).orElseThrow().attempts();
        requeue(id);
        return awaitParked(id, attempts + 1);
    }

    void requeue(String id) {
        assertThat(node.children().requeue(CHILD, order(id))).isTrue();
    }

    ParkedEntity awaitParked(String id, int attempts) {
        await().untilAsserted(() -> assertThat(node.children().parked(CHILD, order(id)))
                .map(ParkedEntity::attempts)
                .contains(attempts));
        return node.children().parked(CHILD, order(id)).orElseThrow();
    }

    /** Waits until the fallback's result is stored for exactly these events, and nothing is parked. */
    void awaitFallbacks(String... events) {
        await().untilAsserted(
                        () -> assertThat(fellBack).extracting(Fallen::event).containsExactlyInAnyOrder(events));
        awaitSettled();
    }

    void awaitSettled() {
        await().until(() ->
                node.status().isDrained() && node.children().parked(CHILD).isEmpty());
    }

    /** Returns {@link Fanout#attempt} of each of the handler's calls for an event. */
    List<Integer> attempts(String event) {
        return calls.stream()
                .filter(call -> call.event().equals(event))
                .map(Call::attempt)
                .toList();
    }

    /** Returns the number of the handler's calls for an event, including a running one. */
    int callsOf(Event event) {
        return attempts(name(event)).size();
    }

    /** Returns the time between an event's call with this number and its next call. */
    Duration pauseAfter(String event, int number) {
        List<Call> own =
                calls.stream().filter(call -> call.event().equals(event)).toList();
        return Duration.ofNanos(own.get(number).nanos() - own.get(number - 1).nanos());
    }

    List<Problem> problems(String kind) {
        return node.inspect().problems(node.status()).stream()
                .filter(problem -> problem.kind().equals(kind))
                .toList();
    }

    static EntityRef order(String id) {
        return EntityRef.of("order", id);
    }

    static String name(Event event) {
        return event.entity().id() + "/" + event.version();
    }

    static ConditionFactory await() {
        return Awaitility.await().atMost(PATIENCE).pollInterval(SOON);
    }
}
