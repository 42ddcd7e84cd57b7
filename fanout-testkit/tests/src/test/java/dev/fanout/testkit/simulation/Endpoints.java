// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.ChildSpec;
import dev.fanout.ConsumerSpec;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Filter;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Queue;
import dev.fanout.Status;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.memory.SteppingClock;
import java.net.ConnectException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;

/** A queue with an instance per endpoint, with default settings, whose calls overlap in virtual time. */
final class Endpoints implements AutoCloseable {

    static final String QUEUE = "hooks";
    static final Duration SECOND = Duration.ofSeconds(1);

    /** How an endpoint answers. */
    interface Answer {
        Outcome to(Queue.Item item) throws Exception;
    }

    record Endpoint(String tenant, String id) {}

    /** A call, with the time since its event was appended. */
    record Call(Endpoint endpoint, String entity, long version, Duration at, Duration waited) {}

    final List<Call> calls = new ArrayList<>();
    final List<Call> delivered = new ArrayList<>();
    final Map<Endpoint, Answer> answers = new HashMap<>();
    final Fanout<MemoryTransaction> fanout;
    final Queue queue;
    Duration callTime = Duration.ofMillis(20);

    private final CoroutineScheduler scheduler;
    private final CoroutineProcess world;
    private final MemoryDatabase database;
    private final UnaryOperator<ChildSpec<MemoryTransaction>> options;
    private final Instant start = Instant.EPOCH;
    private int entities;

    Endpoints(long seed, UnaryOperator<ChildSpec<MemoryTransaction>> options) {
        this.scheduler = new CoroutineScheduler(new Random(seed));
        this.world = scheduler.newProcess();
        this.database = MemoryDatabase.create(SteppingClock.over(scheduler::now, start));
        this.options = options;
        this.fanout = another();
        this.queue = fanout.queue(QUEUE);
        fanout.start();
        pass(SECOND.multipliedBy(2));
    }

    /** Returns the engine of a further process, which is not started. */
    Fanout<MemoryTransaction> another() {
        return builder().build();
    }

    FanoutBuilder<MemoryTransaction> builder() {
        return Fanout.builder(database.connect(scheduler.newProcess())).stream("orders", s -> s.entities("order"))
                .child(QUEUE, c -> options.apply(c.of("orders").queue()));
    }

    /** Registers the instances of some tenants, whose names begin with a prefix. */
    List<Endpoint> register(String prefix, int tenants, int each, int inFlight) {
        List<Endpoint> all = IntStream.range(0, tenants * each)
                .mapToObj(i -> new Endpoint(prefix + i / each, "e" + i % each))
                .toList();
        queue.register(all.stream()
                .map(one -> InstanceSpec.of(one.tenant(), one.id())
                        .filter(Filter.type("for." + one.id()))
                        .inFlight(inFlight))
                .toList());
        return all;
    }

    void consume(Fanout<MemoryTransaction> engine, int threads) {
        engine.queue(QUEUE).consume(ConsumerSpec.of(this::handle).concurrency(threads));
    }

    Outcome handle(Queue.Item item) throws Exception {
        Endpoint endpoint = new Endpoint(item.tenant(), item.instance());
        Call call = new Call(
                endpoint,
                item.event().entity().id(),
                item.event().version(),
                now(),
                Duration.between(item.event().occurredAt(), start.plus(now())));
        calls.add(call);
        Outcome outcome = answers.getOrDefault(endpoint, this::accept).to(item);
        if (outcome.acknowledged()) {
            delivered.add(call);
        }
        return outcome;
    }

    Outcome accept(Queue.Item item) {
        world.sleep(callTime.toNanos());
        return Outcome.applied();
    }

    /** Lets a call take some time. */
    void work(Duration time) {
        world.sleep(time.toNanos());
    }

    Outcome hang(Queue.Item item) throws Exception {
        world.sleep(SECOND.multipliedBy(5).toNanos());
        throw new SocketTimeoutException("timed out");
    }

    Outcome refuse(Queue.Item item) {
        return Outcome.failed(new ConnectException("refused"));
    }

    /** Appends events of new entities for each endpoint. */
    void send(List<Endpoint> endpoints, int each) {
        for (int i = 0; i < each; i++) {
            endpoints.forEach(endpoint -> send(endpoint, "o" + entities++));
        }
    }

    /** Does the same in one transaction. */
    void sendTogether(List<Endpoint> endpoints, int each) {
        try (MemoryTransaction tx = database.begin()) {
            for (int i = 0; i < each; i++) {
                endpoints.forEach(endpoint -> append(tx, endpoint, "o" + entities++));
            }
            tx.commit();
        }
    }

    void send(Endpoint endpoint, String entity) {
        try (MemoryTransaction tx = database.begin()) {
            append(tx, endpoint, entity);
            tx.commit();
        }
    }

    private void append(MemoryTransaction tx, Endpoint endpoint, String entity) {
        fanout.append(
                tx, Append.to(new EntityRef(endpoint.tenant(), "order", entity)).event("for." + endpoint.id(), null));
    }

    void pass(Duration time) {
        scheduler.await(world, time.toNanos(), () -> scheduler.failure() != null);
        assertThat(scheduler.failure()).isNull();
    }

    Duration now() {
        return Duration.ofNanos(scheduler.now());
    }

    List<Call> callsTo(Predicate<Endpoint> endpoints) {
        return calls.stream().filter(call -> endpoints.test(call.endpoint())).toList();
    }

    List<Status.Problem> problems() {
        return fanout.inspect().problems(fanout.status());
    }

    @Override
    public void close() {
        scheduler.close();
    }
}
