// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.Append;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.TransactionalProjection;
import dev.fanout.spi.internal.ProblemKind;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryStore;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.memory.SteppingClock;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.BooleanSupplier;

/**
 * Values orders at their product's price of the moment, in a transactional child with default settings. Its database fails for up
 * to a minute at a time, while owners die and the child is rebuilt. The child must end equal to the model. For half of the seeds,
 * events also fail for other reasons. The child must then equal the model or have a warning, and a rebuild must end both.
 */
final class JoinPhase {
    private static final long SECOND = Duration.ofSeconds(1).toNanos();
    private static final int EVENTS = 60;
    private static final String CHILD = "values";
    private static final List<String> STATES = List.of("42P01", "42703", "25006", "57014", "40P01", "08006");

    private final Random random;
    private final ViolationReporter violations;
    private final CoroutineScheduler scheduler;
    private final CoroutineProcess world;
    private final MemoryDatabase database;
    private final boolean hasOtherFailures;
    private final boolean isPerEvent;

    /** The rows that the child must end with. */
    private final Map<String, String> model = new HashMap<>();

    private Runnable kill = () -> {};
    private long downUntil;
    private String state = "";
    private long failingUntil;
    private String failingType = "";
    private Outcome failure = Outcome.applied();

    private JoinPhase(long seed, ViolationReporter violations) {
        this.random = new Random((seed + 1) * 0xbf58476d1ce4e5b9L);
        this.violations = violations;
        this.scheduler = new CoroutineScheduler(random);
        this.world = scheduler.newProcess();
        this.database = MemoryDatabase.create(SteppingClock.over(scheduler::now, Instant.EPOCH));
        this.hasOtherFailures = random.nextBoolean();
        this.isPerEvent = random.nextInt(3) == 0;
        this.downUntil = scheduler.now();
        this.failingUntil = scheduler.now();
    }

    static void runIfSelected(Options options, ViolationReporter violations) {
        if (options.has(Use.APPEND_ORDER)) {
            new JoinPhase(options.seed(), violations).run();
        }
    }

    private void run() {
        try (scheduler) {
            restart();
            Fanout<MemoryTransaction> api = engine(database.connect(world));
            for (int n = 0; n < EVENTS; n++) {
                append(api, n);
                disturb(api);
                pass(random.nextLong(random.nextBoolean() ? SECOND / 10 : 4 * SECOND));
            }
            pass(Math.max(0, Math.max(downUntil, failingUntil) - scheduler.now()));
            awaitDelivery(api);
            expect(hasOtherFailures || !hasWarning(api), "outages of the database break no order");
            if (hasWarning(api)) {
                api.rebuilds().start(CHILD);
                awaitDelivery(api);
                expect(!hasWarning(api), "a rebuild ends the warning");
            }
            try (MemoryTransaction tx = database.begin()) {
                model.forEach((key, value) -> expect(
                        tx.get(key).orElse("").equals(value), key + " has the price " + value + ", or a warning"));
            }
        }
    }

    private void append(Fanout<MemoryTransaction> api, int n) {
        int product = random.nextInt(2);
        boolean isPrice = random.nextInt(3) == 0;
        Append append = isPrice
                ? Append.to("product", "p" + product).event("priced", n)
                : Append.to("order", "o" + n).event("placed", product);
        try (MemoryTransaction tx = database.begin()) {
            api.append(tx, append);
            tx.commit();
        }
        model.put(
                isPrice ? "p" + product : "o" + n, isPrice ? String.valueOf(n) : model.getOrDefault("p" + product, ""));
    }

    private void disturb(Fanout<MemoryTransaction> api) {
        int choice = random.nextInt(40);
        long until = scheduler.now() + random.nextLong(random.nextBoolean() ? 5 * SECOND : 60 * SECOND);
        if (choice < 3) {
            downUntil = until;
            state = STATES.get(random.nextInt(STATES.size()));
        } else if (choice < 5 && hasOtherFailures) {
            failingUntil = until;
            failingType = List.of("product", "order", "").get(random.nextInt(3));
            failure = random.nextBoolean()
                    ? Outcome.park("rejected")
                    : Outcome.failed(new SQLException("invalid", "23514"));
        } else if (choice == 5) {
            restart();
        } else if (choice == 6 && !isRebuilding(api)) {
            api.rebuilds().start(CHILD);
        }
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
        engine(store).start();
    }

    private Fanout<MemoryTransaction> engine(MemoryStore store) {
        return Fanout.builder(store).codec(new IntegerCodec()).stream(
                        "sales", stream -> stream.entities("product", "order"))
                .child(
                        CHILD,
                        child -> (isPerEvent ? child.transactionPerEvent() : child)
                                .of("sales")
                                .transactional(new Values()))
                .build();
    }

    private final class Values implements TransactionalProjection<MemoryTransaction> {
        @Override
        public Outcome apply(Event event, MemoryTransaction tx) throws SQLException {
            if (scheduler.now() < downUntil) {
                throw new SQLException("the database fails", state);
            }
            if (scheduler.now() < failingUntil && event.entity().type().startsWith(failingType)) {
                return failure;
            }
            String value = event.payload().json();
            tx.put(
                    event.entity().id(),
                    event.type().equals("priced") ? value : tx.get("p" + value).orElse(""));
            return Outcome.applied();
        }

        @Override
        public void reset(MemoryTransaction tx) {
            model.keySet().forEach(key -> tx.put(key, ""));
        }
    }

    private static boolean isRebuilding(Fanout<MemoryTransaction> api) {
        return api.rebuilds()
                .latest(CHILD)
                .filter(rebuild -> !rebuild.state().isOver())
                .isPresent();
    }

    private static boolean hasWarning(Fanout<MemoryTransaction> api) {
        return api.status().problems().stream().anyMatch(ProblemKind.ORDER_BROKEN::is);
    }

    private void awaitDelivery(Fanout<MemoryTransaction> api) {
        BooleanSupplier delivered = () -> {
            var parked = api.children().parked(CHILD);
            parked.forEach(one -> api.children().requeue(CHILD, one.entity()));
            return parked.isEmpty() && api.status().isDrained() && !isRebuilding(api);
        };
        for (int i = 0; i < 200 && !delivered.getAsBoolean(); i++) {
            pass(3 * SECOND);
        }
        expect(delivered.getAsBoolean() && scheduler.failure() == null, "the child catches up");
    }

    private void pass(long nanos) {
        scheduler.await(world, nanos, () -> false);
    }

    private void expect(boolean holds, String expectation) {
        if (!holds) {
            violations.violated(
                    Invariant.APPEND_ORDER,
                    "expected that " + expectation + ": otherFailures=" + hasOtherFailures + " failure="
                            + scheduler.failure());
        }
    }
}
