// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.Append;
import dev.fanout.ChildSpec;
import dev.fanout.Children.DiscardResult;
import dev.fanout.CodecException;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutListener;
import dev.fanout.OutageException;
import dev.fanout.Outcome;
import dev.fanout.ParkedEntity;
import dev.fanout.Projection;
import dev.fanout.Settings;
import dev.fanout.Status;
import dev.fanout.StoreUnavailableException;
import dev.fanout.TransactionalProjection;
import dev.fanout.internal.bridge.DeliveryTrace;
import dev.fanout.internal.call.HandlerEntry;
import dev.fanout.internal.store.Cursors.Blocked;
import dev.fanout.internal.store.Storage;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryStore;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.memory.SteppingClock;
import dev.fanout.testkit.simulation.AttemptModel.Entry;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs a child with {@code maxAttempts} on one to three nodes. Its handler and its fallback fail, nodes crash, close, pause and lose
 * the database, and an operator requeues, discards and erases. Some crashes directly follow an effect or a stored failure.
 *
 * <p>{@link AttemptModel} checks each call. Once the faults stop, a child with a fallback must settle every event without an
 * operator, unless the process has died repeatedly in the fallback. Without a fallback, only events that have used up their attempts may
 * stay parked, until a requeue delivers them.
 */
final class AttemptLimitPhase {
    private static final long SECOND = Duration.ofSeconds(1).toNanos();
    private static final int SEEDS_PER_PHASE = 8;
    private static final int STEPS = 30;
    private static final int ENTITIES = 8;
    private static final int UNCOUNTED_CALLS = 3;
    private static final String CHILD = "charge";

    /** How the calls of the handler fail. */
    private enum Failure {
        THROWS,
        /** The first two calls report an outage, which uses up no attempt. */
        OUTAGE_FIRST,
        /** The first calls fail before the handler's method, which uses up no attempt. */
        UNDECODABLE_FIRST,
        /** The first calls meet a lock timeout, which uses up no attempt of a transactional child. */
        LOCKED_FIRST,
        /** The scripted permanent failure is listed in {@code noRetryOn}. */
        NOT_RETRIED,
        /** The scripted permanent failure is {@link Outcome#park}. */
        PARKS,
        KILLS_PROCESS
    }

    /** The numbers of an event's first calls that fail, and the call that fails permanently, or 0. */
    private record Script(Failure failure, int failingCalls, int permanentCall, int failingFallbacks) {}

    private final Random random;
    private final ViolationReporter violations;
    private final CoroutineScheduler scheduler;
    private final CoroutineProcess world;
    private final MemoryDatabase database;
    private final int limit;
    private final boolean hasFallback;
    private final boolean isTransactional;
    private final int partitions;
    private final int concurrency;
    private final boolean hasSchedule;
    private final AttemptModel model;
    private final Fanout<MemoryTransaction> operator;
    private final Map<Entry, Script> scripts = new HashMap<>();
    private final List<Replica> replicas = new ArrayList<>();
    private final List<String> steps = new ArrayList<>();
    private boolean injectsFaults = true;
    private boolean isFixed;
    private boolean isViolated;

    AttemptLimitPhase(long seed, ViolationReporter violations) {
        this.random = new Random((seed + 5) * 0xbf58476d1ce4e5b9L);
        this.violations = violations;
        this.scheduler = new CoroutineScheduler(random);
        this.world = scheduler.newProcess();
        this.database = MemoryDatabase.create(SteppingClock.over(scheduler::now, Instant.EPOCH));
        this.limit = 1 + random.nextInt(6);
        this.hasFallback = random.nextInt(4) != 0;
        this.isTransactional = random.nextBoolean();
        this.partitions = 1 + random.nextInt(4);
        this.concurrency = random.nextBoolean() ? 1 : 4;
        this.hasSchedule = random.nextBoolean();
        this.model = new AttemptModel(limit, hasFallback, database, this::expect);
        this.operator = new Replica(world).fanout;
    }

    static void runIfSelected(long seed, ViolationReporter violations) {
        if (seed % SEEDS_PER_PHASE == 4) {
            new AttemptLimitPhase(seed, violations).run();
        }
    }

    void run() {
        try (scheduler) {
            for (int i = random.nextInt(3); i >= 0; i--) {
                replicas.add(start());
            }
            for (int i = 0; i < STEPS && !isViolated; i++) {
                append(anyEntity());
                disturb();
                int choice = random.nextInt(10);
                pass(random.nextLong(choice == 0 ? 30 * SECOND : choice < 6 ? 5 * SECOND : SECOND / 5));
            }
            injectsFaults = false;
            await("only events that need an operator stay parked", this::needsOperatorOnly);
            if (!hasFallback) {
                // A further call would show in this time.
                pass(60 * SECOND);
                isFixed = true;
            }
            parked().forEach(entity -> requeue(entity.entity()));
            await("the child catches up", () -> needsOperatorOnly() && parked().isEmpty());
            model.check(operator.status().children().stream()
                    .mapToLong(Status.Child::discarded)
                    .sum());
            for (int i = 0; i < ENTITIES; i++) {
                EntityRef entity = EntityRef.of("order", "o" + i);
                DeliveryTrace.read(operator.inspect(), entity)
                        .forEach(trace -> model.checkOutcomes(entity, trace.outcomes(), isTransactional));
            }
        }
    }

    private boolean needsOperatorOnly() {
        return parked().stream()
                        .allMatch(parked -> model.entriesOf(parked.entity()).stream()
                                .anyMatch(entry -> entry.version == parked.version()
                                        && model.needsOperator(entry, parked.cause())))
                && operator.status().isDrained();
    }

    private List<ParkedEntity> parked() {
        return operator.children().parked(CHILD);
    }

    private EntityRef anyEntity() {
        return EntityRef.of("order", "o" + random.nextInt(ENTITIES));
    }

    private void append(EntityRef entity) {
        try (MemoryTransaction tx = database.begin()) {
            operator.append(tx, Append.to(entity).event("placed", scripts.size()));
            long version = operator.find(tx, entity).orElseThrow().version();
            tx.commit();
            model.appended(entity, version);
            scripts.put(model.entry(entity, version), drawScript());
        }
    }

    private Script drawScript() {
        int failingFallbacks = random.nextInt(3) == 0 ? 1 + random.nextInt(3) : 0;
        int choice = random.nextInt(100);
        if (choice == 0) {
            return new Script(Failure.KILLS_PROCESS, 8, 0, failingFallbacks);
        } else if (choice < 20) {
            Failure failure = choice < 10 ? Failure.PARKS : Failure.NOT_RETRIED;
            int permanentCall = 1 + random.nextInt(limit);
            return new Script(failure, permanentCall + random.nextInt(4), permanentCall, failingFallbacks);
        } else if (choice < 40) {
            return new Script(Failure.THROWS, Integer.MAX_VALUE, 0, failingFallbacks);
        } else if (choice < 45) {
            return new Script(Failure.OUTAGE_FIRST, 2 + random.nextInt(limit + 1), 0, failingFallbacks);
        } else if (choice < 55) {
            Failure failure = choice < 50 ? Failure.UNDECODABLE_FIRST : Failure.LOCKED_FIRST;
            return new Script(failure, UNCOUNTED_CALLS + random.nextInt(limit + 1), 0, failingFallbacks);
        }
        return new Script(Failure.THROWS, choice < 70 ? 1 + random.nextInt(limit + 1) : 0, 0, failingFallbacks);
    }

    private void disturb() {
        Replica replica = replicas.get(random.nextInt(replicas.size()));
        Duration length = Duration.ofNanos(random.nextLong(30 * SECOND));
        List<ParkedEntity> parked = parked();
        ParkedEntity target = parked.isEmpty() ? null : parked.get(random.nextInt(parked.size()));
        int choice = random.nextInt(30);
        if (choice < 2) {
            replica.kill();
        } else if (choice < 4 && !replica.process.isStopped() && !replica.process.isKilled()) {
            record("close");
            replica.fanout.close();
            replica.kill();
        } else if (choice == 4 && !replica.process.isKilled()) {
            record("pause for " + length);
            replica.process.setStopped(true);
            world.schedule(length, () -> replica.process.setStopped(false));
        } else if (choice == 5) {
            record("no database for " + length);
            replica.store.cut();
            world.schedule(length, replica::reconnect);
        } else if (target != null) {
            operate(target, choice);
        }
    }

    private void operate(ParkedEntity target, int choice) {
        EntityRef entity = target.entity();
        if (choice > 24) {
            requeue(entity);
        } else if (choice == 24) {
            record("discard " + entity.id());
            if (operator.children().discard(CHILD, entity)) {
                model.entriesOf(entity).forEach(entry -> entry.mayBeDiscarded = true);
            }
        } else if (choice == 23) {
            discardEvent(entity, target.version());
        } else if (choice == 22) {
            record("erase " + entity.id());
            operator.erase(entity);
            model.erased(entity);
        }
    }

    private void requeue(EntityRef entity) {
        record("requeue " + entity.id());
        if (operator.children().requeue(CHILD, entity)) {
            model.requeued(entity);
        }
    }

    private void discardEvent(EntityRef entity, long version) {
        Entry entry = model.entry(entity, version);
        boolean wasRequested = entry.mayBeDiscarded;
        entry.mayBeDiscarded = true;
        DiscardResult result = operator.children().discardEvent(CHILD, entity, version, Duration.ofSeconds(10));
        record("discard " + entity.id() + "/" + version + ": " + result);
        entry.mayBeDiscarded = wasRequested || result != DiscardResult.NOT_FAILING;
    }

    private Replica start() {
        Replica replica = new Replica(scheduler.newProcess());
        replica.fanout.start();
        return replica;
    }

    /** A process with the child's handler, fallback and listener. */
    private final class Replica implements FanoutListener {
        final CoroutineProcess process;
        final MemoryStore store;
        final Fanout<MemoryTransaction> fanout;
        private final List<Entry> running = new ArrayList<>();

        Replica(CoroutineProcess process) {
            this.process = process;
            this.store = database.connect(process);
            this.fanout = Fanout.builder(ParkingObserver.around(Storage.of(store), this::stored)
                            .asStore())
                    .codec(new IntegerCodec())
                    .settings(Settings.defaults().undecidedFor(Duration.ofDays(1)))
                    .listener(this)
                    .stream("orders", stream -> stream.entities("order").partitions(partitions))
                    .child(CHILD, this::declare)
                    .build();
        }

        private ChildSpec<MemoryTransaction> declare(ChildSpec<MemoryTransaction> child) {
            ChildSpec<MemoryTransaction> spec = child.of("orders")
                    .maxAttempts(limit)
                    .concurrency(concurrency)
                    .noRetryOn(UnsupportedOperationException.class);
            spec = hasSchedule ? spec.retrySchedule(Duration.ofSeconds(2), Duration.ofSeconds(7)) : spec;
            if (isTransactional) {
                TransactionalProjection<MemoryTransaction> handler = this::handle;
                spec = spec.transactional(handler);
                return hasFallback ? spec.fallback((event, cause, tx) -> fallBack(event, cause, tx)) : spec;
            }
            Projection handler = event -> handle(event, null);
            spec = spec.projection(handler);
            return hasFallback ? spec.fallback((event, cause) -> fallBack(event, cause, null)) : spec;
        }

        private Outcome handle(Event event, @Nullable MemoryTransaction tx) {
            requireAlive();
            if (event.erased()) {
                return Outcome.applied();
            }
            Entry entry = model.entry(event.entity(), event.version());
            Script script = Objects.requireNonNull(scripts.get(entry));
            model.handlerCalled(entry, Fanout.attempt(event));
            int call = entry.calls;
            boolean fails = call <= script.failingCalls() && !isFixed;
            work(entry, fails && script.failure() == Failure.KILLS_PROCESS);
            write(entry, false, fails, tx);
            if (!fails) {
                return Outcome.applied();
            } else if (script.failure() == Failure.OUTAGE_FIRST && call <= 2) {
                throw new OutageException("the target is down", null);
            } else if (script.failure() == Failure.UNDECODABLE_FIRST && call <= UNCOUNTED_CALLS) {
                return HandlerEntry.before(() -> {
                    throw new CodecException("an unknown constant", new IllegalArgumentException());
                });
            } else if (script.failure() == Failure.LOCKED_FIRST && call <= UNCOUNTED_CALLS) {
                String message = isTransactional ? "locked" : model.failed(entry, false);
                return Outcome.failed(new SQLException(message, "55P03"));
            } else if (script.failure() == Failure.PARKS && call == script.permanentCall()) {
                return Outcome.park(model.failed(entry, true));
            } else if (script.failure() == Failure.NOT_RETRIED && call == script.permanentCall()) {
                throw new UnsupportedOperationException(model.failed(entry, true));
            }
            throw new IllegalStateException(model.failed(entry, false));
        }

        private void fallBack(Event event, String cause, @Nullable MemoryTransaction tx) {
            requireAlive();
            expect(!event.erased(), "the fallback gets no tombstone, because the handler accepts each");
            Entry entry = model.entry(event.entity(), event.version());
            model.fallbackCalled(entry, cause);
            boolean fails = entry.fallbackCalls
                    <= Objects.requireNonNull(scripts.get(entry)).failingFallbacks();
            work(entry, false);
            write(entry, true, fails, tx);
            if (fails) {
                throw new IllegalStateException("the order cannot be marked");
            }
        }

        private void work(Entry entry, boolean dies) {
            running.add(entry);
            process.sleep(random.nextLong(SECOND / 4));
            if (dies) {
                kill();
            }
            running.remove(entry);
            requireAlive();
        }

        /** A call that fails writes too if it has a transaction, which must then roll back. */
        private void write(Entry entry, boolean byFallback, boolean fails, @Nullable MemoryTransaction tx) {
            if (!fails || tx != null) {
                model.write(entry, byFallback, tx);
            }
            if (!fails && injectsFaults && random.nextInt(byFallback ? 8 : 40) == 0) {
                entry.crashes++;
                kill();
            }
        }

        private void stored(List<Blocked> failures) {
            failures.forEach(failure -> model.stored(failure.cause()));
            if (injectsFaults && random.nextInt(20) == 0) {
                kill();
                // Otherwise the worker would continue its step, and spin because it cannot start a thread.
                throw new StoreUnavailableException("the process has died", null);
            }
        }

        @Override
        public void fellBack(String child, Event event, String cause) {
            if (!process.isKilled()) {
                model.fellBack(event);
            }
        }

        /** The threads of a killed process run to their end, but must have no effect. */
        private void requireAlive() {
            if (process.isKilled()) {
                throw new IllegalStateException("the process has died");
            }
        }

        void reconnect() {
            if (!process.isKilled()) {
                store.mend();
            }
        }

        /** A new process replaces this one within five seconds. */
        void kill() {
            if (!process.isKilled()) {
                record("kill during " + running.size() + " calls");
                running.forEach(entry -> entry.crashes++);
                process.kill();
                store.cut();
                store.close();
                world.schedule(
                        Duration.ofNanos(random.nextLong(5 * SECOND)),
                        () -> replicas.set(replicas.indexOf(this), start()));
            }
        }
    }

    /** Waits for at most six hours, because the intervals between an entity's retries grow. */
    private void await(String expectation, BooleanSupplier condition) {
        for (int i = 0; i < 2_160 && !isViolated && !condition.getAsBoolean(); i++) {
            pass(10 * SECOND);
        }
        expect(condition.getAsBoolean() && scheduler.failure() == null, expectation);
    }

    private void pass(long nanos) {
        scheduler.await(world, nanos, () -> false);
    }

    private void record(String step) {
        steps.add(scheduler.now() / 1_000_000 + " ms: " + step);
    }

    private void expect(boolean holds, String expectation) {
        if (!holds && !isViolated) {
            isViolated = true;
            record("violation");
            violations.violated(
                    Invariant.PARKING,
                    "expected that " + expectation + ": maxAttempts=" + limit + " fallback=" + hasFallback
                            + " transactional=" + isTransactional + " concurrency=" + concurrency + " schedule="
                            + hasSchedule + " steps=" + steps + " parked=" + parked() + " failure="
                            + scheduler.failure());
        }
    }
}
