// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.Append;
import dev.fanout.ChildSpec;
import dev.fanout.Children.DiscardResult;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.OutageException;
import dev.fanout.Outcome;
import dev.fanout.Status;
import dev.fanout.internal.bridge.DeliveryTrace;
import dev.fanout.internal.store.EventOutcome;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryStore;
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
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Gives up one event that keeps failing, while it is retried, parked or pauses its partition, and while its owner may die. Another
 * failing entity may hold the cursor back. Exactly that event must be discarded and never be called again, and every other one
 * must arrive in order. If the event succeeds meanwhile, the answer must say so. For a third of the seeds, it fails in a rebuild.
 */
final class DiscardPhase {
    private static final long SECOND = Duration.ofSeconds(1).toNanos();
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final int SEEDS_PER_PHASE = 8;
    private static final int ENTITIES = 4;
    private static final int VERSIONS = 3;
    private static final String CHILD = "handler";
    private static final EntityRef BLOCKER = EntityRef.of("asset", "0");
    private static final EntityRef TICKET = EntityRef.of("asset", "1");

    private final Random random;
    private final ViolationReporter violations;
    private final @Nullable ListCalls lists;
    private final CoroutineScheduler scheduler;
    private final CoroutineProcess world;
    private final MemoryDatabase database;
    private final Map<EntityRef, Set<Long>> applied = new HashMap<>();
    private final int kind;
    private final boolean takesBatches;
    private final boolean rebuilds;
    private final long poison;
    private final Outcome failure;
    private Runnable kill = () -> {};
    private boolean blocks;
    private boolean fixed;
    private boolean discarded;
    private int failures;

    DiscardPhase(long seed, ViolationReporter violations) {
        this(seed, violations, null);
    }

    DiscardPhase(long seed, ViolationReporter violations, @Nullable ListCalls lists) {
        this.lists = lists;
        this.random = new Random((seed + 1) * 0x94d049bb133111ebL);
        this.violations = violations;
        this.scheduler = new CoroutineScheduler(random);
        this.world = scheduler.newProcess();
        this.database = MemoryDatabase.create(SteppingClock.over(scheduler::now, Instant.EPOCH));
        // A list handler has one thread, and its events share a transaction.
        this.kind = lists == null ? random.nextInt(6) : List.of(0, 2, 5).get(random.nextInt(3));
        this.takesBatches = random.nextBoolean();
        this.rebuilds = seed % 3 == 0;
        // A latest-only child never calls an older event.
        this.poison = isLatestOnly() ? VERSIONS : 1 + random.nextInt(VERSIONS);
        this.blocks = random.nextBoolean();
        this.failure = switch (random.nextInt(4)) {
            case 0 -> Outcome.park("too long");
            case 1 -> Outcome.failed(new OutageException("this event only", null));
            default -> Outcome.failed(new IllegalStateException("too long"));
        };
    }

    static void runIfSelected(long seed, ViolationReporter violations) {
        if (seed % SEEDS_PER_PHASE == 2) {
            new DiscardPhase(seed, violations).run();
        }
    }

    void run() {
        try (scheduler) {
            restart();
            Fanout<MemoryTransaction> api = engine(world, database.connect(world));
            try (MemoryTransaction tx = database.begin()) {
                for (int i = 0; i < ENTITIES * VERSIONS; i++) {
                    api.append(
                            tx, Append.to("asset", String.valueOf(i % ENTITIES)).event(Child.EVEN, i));
                }
                tx.commit();
            }
            if (rebuilds) {
                applyAllAndRebuild(api);
            }
            await(
                    "the event fails",
                    () -> failures > 1 || !api.children().parked(CHILD).isEmpty());
            pass(random.nextLong(40 * SECOND));
            expect(discard(api, poison + 1) == DiscardResult.NOT_FAILING, "another version is refused");

            fixed = random.nextInt(5) == 0;
            if (fixed) {
                api.children().requeue(CHILD, TICKET);
                pass(random.nextLong(SECOND));
            }
            if (random.nextInt(3) == 0) {
                world.schedule(Duration.ofNanos(random.nextLong(SECOND / 2)), this::restart);
            }
            // A new owner knows that the event fails only after it has called it.
            await("the owner decides", () -> {
                DiscardResult result = discard(api, poison);
                discarded = result == DiscardResult.DISCARDED;
                return discarded || (fixed && result == DiscardResult.APPLIED);
            });
            expect(discarded != appliedOf(TICKET).contains(poison), "the answer is true");
            pass(random.nextLong(2 * SECOND));
            if (random.nextBoolean()) {
                restart();
                pass(20 * SECOND);
            }

            blocks = false;
            await("the child catches up", () -> {
                api.children().requeue(CHILD, BLOCKER);
                return api.status().isDrained()
                        && api.children().parked(CHILD).isEmpty()
                        && api.rebuilds().latest(CHILD).stream()
                                .allMatch(rebuild -> rebuild.state().isOver());
            });
            check(api.status().children().get(0));
            List<Long> traced = DeliveryTrace.read(api.inspect(), TICKET).get(0).versions(EventOutcome.State.DISCARDED);
            expect(
                    traced.equals(discarded ? List.of(poison) : List.of()),
                    "the trace shows exactly that discard: " + traced);
        }
    }

    private void applyAllAndRebuild(Fanout<MemoryTransaction> api) {
        boolean blocksInRebuild = blocks;
        blocks = false;
        fixed = true;
        await("the events arrive", () -> api.status().isDrained());
        applied.clear();
        blocks = blocksInRebuild;
        fixed = false;
        api.rebuilds().start(CHILD);
    }

    private void check(Status.Child status) {
        // The counts cover the log, and not the history.
        expect(status.discarded() == (discarded && !rebuilds ? 1 : 0), "exactly that event is counted: " + status);
        for (int i = 0; i < ENTITIES; i++) {
            EntityRef entity = EntityRef.of("asset", String.valueOf(i));
            Set<Long> wanted = new HashSet<>(Set.of(1L, 2L, 3L));
            wanted.removeIf(version -> discarded && entity.equals(TICKET) && version == poison);
            long newest = wanted.contains(3L) ? 3 : 2;
            expect(
                    isLatestOnly()
                            ? appliedOf(entity).contains(newest)
                            : appliedOf(entity).equals(wanted),
                    "the other events of " + entity + " arrive");
        }
    }

    private boolean isLatestOnly() {
        return kind == 5;
    }

    private DiscardResult discard(Fanout<MemoryTransaction> api, long version) {
        return api.children().discardEvent(CHILD, TICKET, version, PATIENCE);
    }

    private void restart() {
        kill.run();
        CoroutineProcess process = scheduler.newProcess();
        MemoryStore store = database.connect(process);
        kill = () -> {
            process.kill();
            store.cut();
            store.close();
        };
        engine(process, store).start();
    }

    private Fanout<MemoryTransaction> engine(CoroutineProcess process, MemoryStore store) {
        SlowHandler.Body body = (generation, events, tx) -> handle(process, events);
        SlowHandler handler =
                lists == null ? SlowHandler.of(body, 0, takesBatches) : new ListHandler(body, lists, violations);
        return Fanout.builder(store).codec(new IntegerCodec()).stream(
                        Child.ASSETS, stream -> stream.entities("asset").partitions(1))
                .child(CHILD, child -> declare(child.of(Child.ASSETS), handler))
                .build();
    }

    private ChildSpec<MemoryTransaction> declare(ChildSpec<MemoryTransaction> child, SlowHandler handler) {
        return switch (kind) {
            case 0 -> child.projection(handler).retryOn(Exception.class);
            case 1 -> child.projection(handler).concurrency(4).retrySchedule(Duration.ofSeconds(5));
            case 2 -> child.transactional(handler);
            case 3 -> child.transactional(handler).transactionPerEvent();
            case 4 -> child.transactional(handler).concurrency(4);
            default -> child.projection(handler).latestOnly();
        };
    }

    private List<Outcome> handle(CoroutineProcess process, List<Event> events) {
        List<Outcome> outcomes = new ArrayList<>();
        for (Event event : events) {
            boolean isPoison = event.entity().equals(TICKET) && event.version() == poison;
            expect(!isPoison || !discarded || process.isKilled(), "a discarded event gets no call");
            process.sleep(random.nextLong(SECOND / 5));
            if (process.isKilled() || (blocks && event.entity().equals(BLOCKER))) {
                outcomes.add(Outcome.failed(new IllegalStateException("blocked")));
                return outcomes;
            }
            if (isPoison && !fixed) {
                failures++;
                outcomes.add(failure);
                return outcomes;
            }
            Set<Long> versions = appliedOf(event.entity());
            long before = event.version() - (event.entity().equals(TICKET) && event.version() == poison + 1 ? 2 : 1);
            expect(isLatestOnly() || before == 0 || versions.contains(before), "events keep their order");
            versions.add(event.version());
            outcomes.add(Outcome.applied());
        }
        return outcomes;
    }

    private Set<Long> appliedOf(EntityRef entity) {
        return applied.computeIfAbsent(entity, any -> new HashSet<>());
    }

    private void pass(long nanos) {
        scheduler.await(world, nanos, () -> false);
    }

    /** Waits for at most ten minutes. */
    private void await(String expectation, BooleanSupplier condition) {
        boolean holds = condition.getAsBoolean();
        for (int i = 0; i < 200 && !holds; i++) {
            pass(3 * SECOND);
            holds = condition.getAsBoolean();
        }
        expect(holds && scheduler.failure() == null, expectation);
    }

    private void expect(boolean holds, String expectation) {
        if (!holds) {
            violations.violated(
                    Invariant.PARKING,
                    "expected that " + expectation + ": kind=" + kind + " poison=" + poison + " " + failure
                            + " applied=" + applied + " failure=" + scheduler.failure());
        }
    }
}
