// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.Append;
import dev.fanout.ConsumerSpec;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Queue;
import dev.fanout.Status;
import dev.fanout.internal.plan.StreamPlan;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.memory.SteppingClock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;

/** Runs {@link Release}s on one database in memory, with real engines in virtual time. */
final class Deployments implements AutoCloseable {

    /** A running process. */
    record Replica(Release release, StreamPlan plan, Fanout<MemoryTransaction> fanout) {}

    /** An event, whose entity has no other. */
    record Published(String service, String type, String id) {}

    private final CoroutineScheduler scheduler;
    private final CoroutineProcess world;
    private final MemoryDatabase database;
    private final List<Replica> running = new ArrayList<>();
    private final Map<String, Set<String>> received = new HashMap<>();
    private int events;

    Deployments(long seed) {
        scheduler = new CoroutineScheduler(new Random(seed));
        world = scheduler.newProcess();
        database = MemoryDatabase.create(SteppingClock.over(scheduler::now, Instant.EPOCH));
    }

    /** Starts a replica beside the running ones, or throws the refusal of the planner or the store. */
    Replica start(Release release) {
        FanoutBuilder<MemoryTransaction> builder =
                Fanout.builder(database.connect(scheduler.newProcess())).codec(new IntegerCodec());
        AtomicReference<StreamPlan> plan = new AtomicReference<>();
        release.declare(builder, this::receive, plan::set);
        Fanout<MemoryTransaction> fanout = builder.build();
        for (Release.Handler handler : release.handlers()) {
            if (handler.is("queue")) {
                Queue queue = fanout.queue(handler.name());
                queue.declare(InstanceSpec.of("default").filter(handler.filter()));
                queue.consume(ConsumerSpec.of(item -> {
                    receive(handler.name(), item.event());
                    return Outcome.applied();
                }));
            }
        }
        fanout.start();
        Replica replica = new Replica(release, plan.get(), fanout);
        running.add(replica);
        return replica;
    }

    private void receive(String reader, Event event) {
        received.computeIfAbsent(reader, _ -> new HashSet<>())
                .add(event.entity().id());
    }

    void stop(Replica replica) {
        running.remove(replica);
        replica.fanout().close();
    }

    List<Replica> running() {
        return List.copyOf(running);
    }

    List<Replica> running(String service) {
        return running.stream()
                .filter(replica -> replica.release().service().equals(service))
                .toList();
    }

    /** Publishes one event of each entity type that a replica has a stream for. */
    List<Published> publish(Replica replica) {
        List<Published> published = new ArrayList<>();
        for (String type : Release.TYPES) {
            if (replica.plan().streams().values().stream()
                    .anyMatch(stream -> stream.entityTypes().contains(type))) {
                Published event = new Published(replica.release().service(), type, "e" + events++);
                try (MemoryTransaction tx = database.begin()) {
                    replica.fanout().append(tx, Append.to(type, event.id()).event(Release.eventType(type), 0));
                    tx.commit();
                }
                published.add(event);
            }
        }
        return published;
    }

    /** Waits until each running replica has delivered everything, or for two minutes. */
    void drain() {
        for (int i = 0; i < 240; i++) {
            pass(Duration.ofMillis(500));
            if (i > 2
                    && running.stream()
                            .allMatch(replica -> replica.fanout().status().isDrained())) {
                break;
            }
        }
    }

    void pass(Duration time) {
        scheduler.await(world, time.toNanos(), () -> false);
        if (scheduler.failure() != null) {
            throw new IllegalStateException("a task threw", scheduler.failure());
        }
    }

    boolean hasReceived(String reader, Published event) {
        return received.getOrDefault(reader, Set.of()).contains(event.id());
    }

    boolean awaitReceived(String reader, Published event, Duration limit) {
        if (!hasReceived(reader, event)) {
            scheduler.await(world, limit.toNanos(), () -> hasReceived(reader, event));
        }
        return hasReceived(reader, event);
    }

    List<Status.Problem> problems() {
        Fanout<?> fanout = running.getLast().fanout();
        return fanout.inspect().problems(fanout.status());
    }

    @Override
    public void close() {
        scheduler.close();
    }
}
