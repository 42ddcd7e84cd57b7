// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.Append;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Generations;
import dev.fanout.Outcome;
import dev.fanout.Rebuilds.Option;
import dev.fanout.StartRefusedException;
import dev.fanout.TransactionalProjection;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryStore;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.memory.SteppingClock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;

/**
 * Rebuilds a transactional child that appends an invoice for each event, in place and blue/green, while nodes die, entities fail
 * and an operator requeues them. No event may ever have two invoices, and each must have one in the end.
 */
final class ReplayPhase {
    private static final long SECOND = Duration.ofSeconds(1).toNanos();
    private static final int STEPS = 40;
    private static final int ENTITIES = 5;
    private static final String CHILD = "billing";

    private final Random random;
    private final ViolationReporter violations;
    private final CoroutineScheduler scheduler;
    private final CoroutineProcess world;
    private final MemoryDatabase database;
    private final int partitions;
    private final int concurrency;
    private final Fanout<MemoryTransaction> operator;
    private final List<Runnable> kills = new ArrayList<>();
    private final Set<String> failing = new HashSet<>();
    private final List<String> steps = new ArrayList<>();
    private int events;

    ReplayPhase(long seed, ViolationReporter violations) {
        this.random = new Random((seed + 11) * 0xd6e8feb86659fd93L);
        this.violations = violations;
        this.scheduler = new CoroutineScheduler(random);
        this.world = scheduler.newProcess();
        this.database = MemoryDatabase.create(SteppingClock.over(scheduler::now, Instant.EPOCH));
        this.partitions = 1 + random.nextInt(2);
        this.concurrency = random.nextInt(3) == 0 ? 3 : 1;
        this.operator = engine(database.connect(world));
    }

    static void runIfSelected(Options options, ViolationReporter violations) {
        if (options.has(Use.REBUILDS)) {
            new ReplayPhase(options.seed(), violations).run();
        }
    }

    void run() {
        try (scheduler) {
            startNode();
            startNode();
            for (int i = 0; i < STEPS; i++) {
                append();
                disturb();
                int choice = random.nextInt(10);
                pass(random.nextLong(choice == 0 ? 20 * SECOND : choice < 5 ? SECOND : SECOND / 100));
            }
            failing.clear();
            for (int i = 0; i < 100 && !isSettled(); i++) {
                requeue();
                pass(3 * SECOND);
            }
            expect(isSettled() && scheduler.failure() == null, "the child catches up");
            for (int event = 0; event < events; event++) {
                int invoices =
                        database.history(EntityRef.of("invoice", "i" + event)).size();
                expect(invoices == 1, "event " + event + " has one invoice, and not " + invoices);
            }
        }
    }

    private void append() {
        try (MemoryTransaction tx = database.begin()) {
            operator.append(tx, Append.to("order", anyEntity()).event("ordered", events++));
            tx.commit();
        }
    }

    private void disturb() {
        int choice = random.nextInt(20);
        if (choice < 3) {
            String entity = anyEntity();
            record("failure of " + entity);
            failing.add(entity);
        } else if (choice < 5) {
            record("fix");
            failing.clear();
        } else if (choice == 5) {
            record("requeue");
            requeue();
        } else if (choice == 6) {
            record("kill");
            kills.remove(random.nextInt(kills.size())).run();
            startNode();
        } else if (choice < 10) {
            rebuild();
        } else if (choice == 10) {
            rebuild(Option.BESIDE);
        } else if (choice == 11) {
            cancel();
        }
    }

    private void cancel() {
        try {
            if (operator.rebuilds().cancel(CHILD)) {
                record("cancel");
                rebuild();
            }
        } catch (StartRefusedException parkedEventsAreUnreached) {
            record("refused cancel");
        }
    }

    private void rebuild(Option... options) {
        try {
            operator.rebuilds().start(CHILD, options);
            record("rebuild " + List.of(options));
        } catch (StartRefusedException anotherIsRunning) {
            record("refused rebuild");
        }
    }

    private void requeue() {
        operator.children().list().forEach(child -> operator.children().requeue(child.name()));
    }

    private boolean isSettled() {
        return operator.status().isDrained()
                && operator.children().parked(CHILD).isEmpty()
                && operator.rebuilds().latest(CHILD).stream()
                        .allMatch(rebuild -> rebuild.state().isOver());
    }

    private void startNode() {
        CoroutineProcess process = scheduler.newProcess();
        MemoryStore store = database.connect(process);
        kills.add(() -> {
            process.kill();
            store.cut();
            store.close();
        });
        engine(store).start();
    }

    private Fanout<MemoryTransaction> engine(MemoryStore store) {
        return Fanout.builder(store).codec(new IntegerCodec()).stream(
                        "orders", stream -> stream.entities("order").partitions(partitions))
                .stream("invoices", stream -> stream.entities("invoice"))
                .child(
                        CHILD,
                        child -> child.of("orders").concurrency(concurrency).transactional(new Billing()))
                .build();
    }

    private final class Billing
            implements TransactionalProjection<MemoryTransaction>,
                    Generations<TransactionalProjection<MemoryTransaction>> {

        @Override
        public Outcome apply(Event event, MemoryTransaction tx) {
            operator.append(
                    tx, Append.to("invoice", "i" + event.payload().json()).event("invoiced", 0));
            if (!failing.contains(event.entity().id())) {
                return Outcome.applied();
            }
            return random.nextBoolean()
                    ? Outcome.park("poison")
                    : Outcome.failed(new IllegalArgumentException("poison"));
        }

        @Override
        public void reset(MemoryTransaction tx) {}

        @Override
        public TransactionalProjection<MemoryTransaction> open(int generation) {
            return this;
        }
    }

    private String anyEntity() {
        return "o" + random.nextInt(ENTITIES);
    }

    private void pass(long nanos) {
        scheduler.await(world, nanos, () -> false);
    }

    private void record(String step) {
        steps.add(events + " events: " + step);
    }

    private void expect(boolean holds, String expectation) {
        if (!holds) {
            violations.violated(
                    Invariant.REPLAYS,
                    "expected that " + expectation + ": steps=" + steps + " problems="
                            + operator.status().problems() + " failure=" + scheduler.failure());
        }
    }
}
