// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.Append;
import dev.fanout.ChildSpec;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.ParkedEntity;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryStore;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.memory.SteppingClock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Kills each process that handles one event, beside a slow and innocent handler. Only that event may be parked, within five
 * deaths. A restart must not retry it, and a requeue costs one death. Crashes with another cause must park nothing.
 */
final class CrashPhase {
    private static final long SECOND = Duration.ofSeconds(1).toNanos();
    private static final int SEEDS_PER_PHASE = 8;
    private static final int EVENTS = 30;
    private static final String FATAL = "fatal";
    private static final String INNOCENT = "innocent";

    private record Replica(CoroutineProcess process, MemoryStore store) {
        void kill() {
            process.kill();
            store.cut();
            store.close();
        }
    }

    private final Random random;
    private final ViolationReporter violations;
    private final @Nullable ListCalls lists;
    private final CoroutineScheduler scheduler;
    private final CoroutineProcess world;
    private final MemoryDatabase database;
    private final List<Replica> replicas = new ArrayList<>();
    private final Set<String> handled = new HashSet<>();
    private final int kind;
    private final int partitions;
    private final boolean takesBatches;
    private final String culprit;
    private boolean fixed;
    private int deaths;
    private int otherCrashes;

    CrashPhase(long seed, ViolationReporter violations) {
        this(seed, violations, null);
    }

    CrashPhase(long seed, ViolationReporter violations, @Nullable ListCalls lists) {
        this.lists = lists;
        this.random = new Random((seed + 1) * 0x94d049bb133111ebL);
        this.violations = violations;
        this.scheduler = new CoroutineScheduler(random);
        this.world = scheduler.newProcess();
        this.database = MemoryDatabase.create(SteppingClock.over(scheduler::now, Instant.EPOCH));
        // A list handler has one thread, and its events share a transaction.
        this.kind = lists == null ? Math.floorMod(seed, 5) : 2 * random.nextInt(2);
        this.partitions = 1 + random.nextInt(3);
        this.takesBatches = random.nextBoolean();
        this.culprit = "e" + random.nextInt(EVENTS);
    }

    static void runIfSelected(long seed, ViolationReporter violations) {
        if (seed % SEEDS_PER_PHASE == 0) {
            new CrashPhase(seed, violations).run();
        }
    }

    void run() {
        try (scheduler) {
            for (int i = random.nextInt(3); i >= 0; i--) {
                replicas.add(start());
            }
            Fanout<MemoryTransaction> api = engine(new Replica(world, database.connect(world)));
            append(api, "e");
            await(
                    "the status names the deaths",
                    () -> api.inspect().problems(api.status()).stream()
                            .anyMatch(problem -> problem.subject().equals(FATAL)
                                    && problem.cause().contains("keep dying")));
            await("only the culprit is parked", () -> handled.size() == 2 * EVENTS - 1 && isParked(api));
            expect(deaths <= 5, "five deaths suffice");

            deaths = 0;
            replicas.forEach(Replica::kill);
            append(api, "f");
            await("a restart delivers the others", () -> handled.size() == 4 * EVENTS - 1);
            expect(deaths == 0, "a restart does not retry the culprit");

            int attempts = attempts(api);
            api.children().requeue(FATAL);
            await("the requeued culprit is parked again", () -> attempts(api) > attempts);
            expect(deaths == 1, "a requeue costs one death");

            fixed = true;
            api.children().requeue(FATAL);
            await("the fixed handler gets the culprit", () -> handled.size() == 4 * EVENTS && attempts(api) == 0);

            otherCrashes = 8;
            replicas.forEach(Replica::kill);
            replicas.subList(1, replicas.size()).clear();
            append(api, "g");
            await("other crashes park nothing", () -> handled.size() == 6 * EVENTS);
        }
    }

    private boolean isParked(Fanout<MemoryTransaction> api) {
        return api.children().parked(FATAL).stream()
                .anyMatch(parked -> parked.cause().contains(culprit));
    }

    private static int attempts(Fanout<MemoryTransaction> api) {
        return api.children().parked(FATAL).stream()
                .mapToInt(ParkedEntity::attempts)
                .sum();
    }

    private Replica start() {
        CoroutineProcess process = scheduler.newProcess();
        Replica replica = new Replica(process, database.connect(process));
        engine(replica).start();
        if (otherCrashes-- > 0) {
            // This is after the takeover, and before a call of the slowest event can end.
            world.schedule(Duration.ofSeconds(14), replica::kill);
        }
        return replica;
    }

    private Fanout<MemoryTransaction> engine(Replica replica) {
        return Fanout.builder(replica.store()).codec(new IntegerCodec()).stream(
                        Child.ASSETS, stream -> stream.entities("asset").partitions(partitions))
                .child(FATAL, child -> declare(child.of(Child.ASSETS), handler(replica, FATAL)))
                .child(INNOCENT, child -> child.of(Child.ASSETS).projection(handler(replica, INNOCENT)))
                .build();
    }

    private ChildSpec<MemoryTransaction> declare(ChildSpec<MemoryTransaction> child, SlowHandler handler) {
        return switch (kind) {
            case 0 -> child.projection(handler).retryOn(Exception.class);
            case 1 -> child.projection(handler).concurrency(4).retrySchedule(Duration.ofSeconds(5));
            case 2 -> child.transactional(handler);
            case 3 -> child.transactional(handler).transactionPerEvent();
            default -> child.transactional(handler).concurrency(4);
        };
    }

    private SlowHandler handler(Replica replica, String child) {
        SlowHandler.Body body = (generation, events, tx) -> {
            events.forEach(event -> handle(replica, child, event));
            return Collections.nCopies(events.size(), Outcome.applied());
        };
        return lists == null ? SlowHandler.of(body, 0, takesBatches) : new ListHandler(body, lists, violations);
    }

    private void handle(Replica replica, String child, Event event) {
        String id = event.entity().id();
        boolean isSlow = child.equals(INNOCENT) && id.substring(1).equals("0");
        replica.process().sleep(isSlow ? 15 * SECOND : random.nextLong(SECOND / 10));
        if (replica.process().isKilled()) {
            return;
        }
        if (child.equals(FATAL) && id.equals(culprit) && !fixed) {
            deaths++;
            replica.kill();
        } else {
            handled.add(child + id);
        }
    }

    private void append(Fanout<MemoryTransaction> api, String prefix) {
        try (MemoryTransaction tx = database.begin()) {
            for (int i = 0; i < EVENTS; i++) {
                api.append(tx, Append.to("asset", prefix + i).event(Child.EVEN, i));
            }
            tx.commit();
        }
    }

    /** Restarts dead replicas until a condition holds, for at most ten minutes. */
    private void await(String expectation, BooleanSupplier condition) {
        for (int i = 0; i < 200 && deaths <= 5 && !condition.getAsBoolean(); i++) {
            replicas.replaceAll(replica -> replica.process().isKilled() ? start() : replica);
            scheduler.await(world, 3 * SECOND, () -> false);
        }
        expect(condition.getAsBoolean() && scheduler.failure() == null, expectation);
    }

    private void expect(boolean holds, String expectation) {
        if (!holds) {
            violations.violated(
                    Invariant.PARKING,
                    "expected that " + expectation + ": deaths=" + deaths + " handled=" + handled.size() + " failure="
                            + scheduler.failure());
        }
    }
}
