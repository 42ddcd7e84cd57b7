// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.Append;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Outcome;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryStore;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.memory.SteppingClock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/**
 * Deploys an including stream and {@code fromHistory()} children at random moments, while a node without those declarations
 * appends and relays, and nodes are killed. A later release includes a third source. Each child must end with exactly the
 * events of its sources, in the order of their commits.
 */
final class InclusionPhase {
    private static final long SECOND = Duration.ofSeconds(1).toNanos();
    private static final int EVENTS = 60;
    private static final List<String> STREAMS = List.of("orders", "customers", "products");

    private final Random random;
    private final ViolationReporter violations;
    private final CoroutineScheduler scheduler;
    private final CoroutineProcess world;
    private final MemoryDatabase database;
    private final List<Runnable> nodes = new ArrayList<>();

    /** The events that each child must end with. */
    private final StringBuilder ofOrders = new StringBuilder();

    private final StringBuilder ofAll = new StringBuilder();
    private int release;

    private InclusionPhase(long seed, ViolationReporter violations) {
        this.random = new Random((seed + 2) * 0x94d049bb133111ebL);
        this.violations = violations;
        this.scheduler = new CoroutineScheduler(random);
        this.world = scheduler.newProcess();
        this.database = MemoryDatabase.create(SteppingClock.over(scheduler::now, Instant.EPOCH));
    }

    static void runIfSelected(Options options, ViolationReporter violations) {
        if (options.has(Use.APPEND_ORDER)) {
            new InclusionPhase(options.seed(), violations).run();
        }
    }

    private void run() {
        try (scheduler) {
            startNode();
            Fanout<MemoryTransaction> oldReplica = engine(database.connect(world));
            for (int n = 0; n < EVENTS; n++) {
                append(oldReplica, n);
                disturb();
                pass(random.nextInt(3) == 0 ? random.nextLong(2 * SECOND) : random.nextInt(3) * SECOND / 1_000);
            }
            release = 2;
            startNode();
            Fanout<MemoryTransaction> api = engine(database.connect(world));
            for (int i = 0; i < 100 && !api.status().isDrained(); i++) {
                pass(SECOND);
            }
            expect("of-orders", ofOrders);
            expect("of-all", ofAll);
        }
    }

    private void append(Fanout<MemoryTransaction> api, int n) {
        List<String> streams = new ArrayList<>(List.of(STREAMS.get(random.nextInt(3))));
        if (random.nextInt(4) == 0) {
            streams.add(STREAMS.get(random.nextInt(3)));
        }
        try (MemoryTransaction tx = database.begin()) {
            Append append = Append.to("thing", "t" + random.nextInt(8)).event("changed", n);
            api.append(tx, append.publish(streams.get(0), streams.get(streams.size() - 1)));
            tx.commit();
        }
        ofAll.append(' ').append(n);
        if (streams.contains("orders")) {
            ofOrders.append(' ').append(n);
        }
    }

    private void disturb() {
        int choice = random.nextInt(20);
        if (choice == 0) {
            release = Math.min(2, release + 1);
            if (release == 1 && random.nextBoolean()) {
                // A process that only appends attaches the child, which then waits while its log grows.
                engine(database.connect(world), true);
            }
            startNode();
        } else if (choice == 1) {
            nodes.remove(random.nextInt(nodes.size())).run();
            startNode();
        }
    }

    private void startNode() {
        CoroutineProcess process = scheduler.newProcess();
        MemoryStore store = database.connect(process);
        nodes.add(() -> {
            process.kill();
            store.cut();
            store.close();
        });
        engine(store).start();
    }

    private Fanout<MemoryTransaction> engine(MemoryStore store) {
        return engine(store, release > 1);
    }

    private Fanout<MemoryTransaction> engine(MemoryStore store, boolean withJoinedChild) {
        FanoutBuilder<MemoryTransaction> builder = Fanout.builder(store).codec(new IntegerCodec());
        STREAMS.forEach(name -> builder.stream(name, stream -> stream));
        if (release > 0) {
            String[] sources = STREAMS.subList(0, release + 1).toArray(String[]::new);
            builder.stream("sales", stream -> stream.including(sources));
            child(builder, "of-orders", "orders");
        }
        if (withJoinedChild) {
            child(builder, "of-all", "sales");
        }
        return builder.build();
    }

    private static void child(FanoutBuilder<MemoryTransaction> builder, String name, String stream) {
        builder.child(
                name,
                child -> child.of(stream).fromHistory().transactional((Event event, MemoryTransaction tx) -> {
                    tx.put(name, tx.get(name).orElse("") + " " + event.payload().json());
                    return Outcome.applied();
                }));
    }

    private void pass(long nanos) {
        scheduler.await(world, nanos, () -> false);
    }

    private void expect(String child, StringBuilder expected) {
        try (MemoryTransaction tx = database.begin()) {
            String received = tx.get(child).orElse("");
            if (!received.contentEquals(expected) || scheduler.failure() != null) {
                violations.violated(
                        Invariant.APPEND_ORDER,
                        "expected that " + child + " receives" + expected + ", but it got" + received + ": failure="
                                + scheduler.failure());
            }
        }
    }
}
