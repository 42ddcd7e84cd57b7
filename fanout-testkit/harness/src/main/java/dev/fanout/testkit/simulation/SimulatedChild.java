// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutException;
import dev.fanout.Inspectable;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.TransactionalProjection;
import dev.fanout.internal.store.Lease;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.simulation.PartitionLog.Entry;
import dev.fanout.testkit.simulation.RecordingStore.Ownership;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A child's projection on a node. Reports each call to the model and returns outcomes according to the enabled faults.
 */
class SimulatedChild implements Projection, TransactionalProjection<MemoryTransaction>, Inspectable<SimulatedChild> {
    static final Duration TIMEOUT = Duration.ofSeconds(5);

    private final SimulationContext context;
    private final VirtualProcess process;
    private final RecordingStore recordingStore;
    private final Child child;
    private final int generation;

    SimulatedChild(
            SimulationContext context,
            VirtualProcess process,
            RecordingStore recordingStore,
            Child child,
            int generation) {
        this.context = context;
        this.process = process;
        this.recordingStore = recordingStore;
        this.child = child;
        this.generation = generation;
    }

    /** Creates a projection for the same node, child and generation. */
    SimulatedChild(SimulatedChild other) {
        this(other.context, other.process, other.recordingStore, other.child, other.generation);
    }

    @Override
    public SimulatedChild open(int number) {
        return new SimulatedChild(context, process, recordingStore, child, number);
    }

    @Override
    public void drop(int number) {
        context.externalStores().clear(child, number);
    }

    @Override
    public Optional<?> read(int number, EntityRef entity) {
        return Optional.of(List.copyOf(context.externalStores().versions(child, number, entity)));
    }

    /**
     * Resets the store. A node that stalls here may resume and clear data that other nodes have started to backfill.
     */
    @Override
    public void reset() {
        if (context.injects(Fault.STALLS, 0.2)) {
            process.stall(context.randomDuration(context.options().lease().multipliedBy(3)));
        }
        if (process.isKilled() || context.injects(Fault.FAILING_CHILDREN, 0.2)) {
            throw new IllegalStateException("simulated transient failure");
        }
        context.externalStores().clear(child, generation);
    }

    @Override
    public void reset(MemoryTransaction tx) {
        TransactionalEffects effects = context.model().effects();
        if (child.equals(Child.TOTALS)) {
            RollupModel.clear(tx, effects.entities(child));
        }
        effects.clear(child, tx);
    }

    @Override
    public Outcome apply(Event event) {
        return apply(event, null);
    }

    /**
     * Applies a batch. Some stores return an outcome per event; others fail the whole batch for a single bad event,
     * after applying earlier ones.
     *
     * <p>Every event is attributed to the driver that delivered the batch, even if the node reacquires the partition
     * before the batch ends.
     */
    @Override
    public List<Outcome> apply(List<Event> slab) {
        Ownership ownership = ownershipOf(slab.get(0));
        if (ownership == null || process.isKilled()) {
            return applyEach(slab, ownership);
        }
        context.model().leaseModel.callStarted(ownership.lease());
        long begun = process.nanoTime();
        try {
            return applyEach(slab, ownership);
        } finally {
            failIfTimedOut(begun, slab, ownership);
            context.model().leaseModel.callEnded(ownership.lease(), context.now());
        }
    }

    private List<Outcome> applyEach(List<Event> slab, @Nullable Ownership ownership) {
        if (ownership instanceof Ownership(Lease lease, AttachmentModel target) && target != null) {
            context.model().order.callStarted(target, lease);
        }
        boolean failsAsBatch = context.random().nextBoolean();
        List<Outcome> outcomes = new ArrayList<>();
        for (Event event : slab) {
            Outcome outcome = apply(new ProjectionCall(event, null, ownership));
            if (failsAsBatch && outcome instanceof Outcome.Failed failed) {
                // the engine cannot determine which event failed
                slab.forEach(member -> new ProjectionCall(member, null, ownership).permitRepeat());
                throw new IllegalStateException("the whole batch failed", failed.cause());
            }
            outcomes.add(outcome);
            if (!outcome.acknowledged()) {
                break;
            }
        }
        return outcomes;
    }

    @Override
    public Outcome apply(Event event, @Nullable MemoryTransaction tx) {
        Ownership ownership = ownershipOf(event);
        long begun = process.nanoTime();
        Outcome outcome = apply(new ProjectionCall(event, tx, ownership));
        failIfTimedOut(begun, List.of(event), ownership);
        boolean throwsFailure = tx != null && context.options().has(Use.APPEND_ORDER) && event.version() % 2 == 0;
        if (throwsFailure && outcome instanceof Outcome.Failed failed) {
            // unlike an outcome, an exception leaves open which event of the transaction is the cause
            throw new IllegalStateException("the handler failed", failed.cause());
        }
        return outcome;
    }

    /** On the simulator's only thread, the engine cannot tell whether a call gave up at its interrupt, and so repeats it. */
    private void failIfTimedOut(long begun, List<Event> events, @Nullable Ownership ownership) {
        if (process.nanoTime() - begun >= TIMEOUT.toNanos()) {
            events.forEach(event -> new ProjectionCall(event, null, ownership).fail());
        }
    }

    /** A filter function that accepts every event and fails with the given probability. */
    boolean passes(Event event, double failureProbability) {
        // a failure would reject a tombstone
        if (!event.erased() && context.injects(Fault.FAILING_CHILDREN, failureProbability)) {
            new ProjectionCall(event, null, ownershipOf(event)).fail();
            throw new IllegalStateException("simulated transient failure");
        }
        return true;
    }

    /**
     * Applies a batch in a transaction. A rollup aggregates the whole batch. As in {@link #apply(List)}, every event is
     * attributed to the driver that delivered the batch.
     */
    @Override
    public List<Outcome> apply(List<Event> slab, MemoryTransaction tx) throws Exception {
        Ownership ownership = ownershipOf(slab.get(0));
        TransactionalProjection<MemoryTransaction> attributed =
                (event, within) -> apply(new ProjectionCall(event, within, ownership));
        long begun = process.nanoTime();
        List<Outcome> outcomes = attributed.apply(slab, tx);
        failIfTimedOut(begun, slab, ownership);
        if (child.equals(Child.TOTALS) && outcomes.stream().allMatch(Outcome::acknowledged)) {
            RollupModel.apply(tx, slab);
        }
        return outcomes;
    }

    /** Returns an action that lets the engine repeat every event of a call that starts now. */
    final Runnable repeatPermit(List<Event> events) {
        Ownership ownership = ownershipOf(events.get(0));
        return () -> events.forEach(event -> new ProjectionCall(event, null, ownership).permitRepeat());
    }

    private @Nullable Ownership ownershipOf(Event event) {
        return recordingStore.ownership(child, generation, event.entity());
    }

    private Outcome apply(ProjectionCall call) {
        call.begin();
        if (!process.isKilled()) {
            context.workloads().forEach(workload -> workload.projectionCalled(child, call.event, call.entry));
        }
        Outcome outcome =
                process.isKilled() ? Outcome.failed(new IllegalStateException("killed")) : chooseOutcome(call);
        return call.end(outcome);
    }

    private Outcome chooseOutcome(ProjectionCall call) {
        simulateLatency(call);
        if (context.isStoreDown(child)) {
            return Outcome.failed(new IllegalStateException("the derived store is down"));
        }
        if (context.isPoison(child, call.event)) {
            return context.random().nextBoolean()
                    ? Outcome.failed(new IllegalArgumentException("poison"))
                    : Outcome.park("poison");
        }
        if (RetryScheduleWorkload.isUnreachable(context, call.event)) {
            return RetryScheduleWorkload.networkError();
        }
        if (context.injects(Fault.FAILING_CHILDREN, 0.05)) {
            return Outcome.failed(new IllegalStateException("simulated transient failure"));
        }
        return context.injects(Fault.ANSWERS, 0.08) ? parkSkipOrRetry() : Outcome.applied();
    }

    private Outcome parkSkipOrRetry() {
        return switch (context.random().nextInt(4)) {
            case 0 -> Outcome.park("simulated rejection");
            case 1 -> Outcome.skip("simulated skip");
            default -> Outcome.retry(context.randomDuration(Duration.ofMillis(800)));
        };
    }

    /**
     * Simulates a slow projection. MUST NOT advance time while the transaction holds locks: a waiter would block the
     * only thread forever.
     */
    private void simulateLatency(ProjectionCall call) {
        if (call.tx != null && call.tx.id().isPresent()) {
            return;
        }
        if (context.injects(Fault.SLOW_CHILDREN, 0.05)) {
            process.takeTime(context.randomDuration(Duration.ofSeconds(2)));
        }
        if (context.injects(Fault.STALLS, 0.01)) {
            process.stall(context.randomDuration(context.options().lease().multipliedBy(2)));
        }
    }

    /** The projection call for a single event. */
    private final class ProjectionCall {
        private final Event event;
        private final @Nullable MemoryTransaction tx;
        private final @Nullable Ownership ownership;
        private final @Nullable AttachmentModel target;
        private final @Nullable Entry entry;

        ProjectionCall(Event event, @Nullable MemoryTransaction tx, @Nullable Ownership ownership) {
            this.event = event;
            this.tx = tx;
            this.ownership = ownership;
            this.target = ownership == null ? null : ownership.attachmentModel();
            this.entry = target == null ? null : context.model().logModel.entry(target, event);
        }

        void begin() {
            ErasureWorkload.delivering(context, child, generation, event);
            if (ownership != null) {
                context.model().delivering(target, ownership.lease(), event);
            }
        }

        void fail() {
            if (target != null && ownership != null) {
                context.model().order.failed(target, ownership.lease(), event.id());
            }
            permitRepeat();
        }

        void permitRepeat() {
            if (target != null && entry != null) {
                target.failed(entry);
            } else if (target != null) {
                // a crash undid the publication, but the failed call still permits redelivery
                target.disturbed();
            }
        }

        Outcome end(Outcome outcome) {
            if (target == null || ownership == null) {
                return outcome;
            }
            if (!outcome.acknowledged()) {
                context.model().order.failed(target, ownership.lease(), event.id());
            } else if (tx == null) {
                context.model().order.applied(target, ownership.lease(), event.id());
            }
            if (entry == null) {
                return outcome;
            }
            if (!outcome.acknowledged()) {
                permitRepeat();
            } else if (tx == null) {
                reportConflict();
                context.externalStores().apply(child, generation, event);
                context.model().acknowledged(target, ownership.lease(), entry);
            } else {
                write(tx, entry);
            }
            return outcome;
        }

        /** A false alarm violates {@link Invariant#HEALTH}. The engine recognizes first deliveries by the database clock. */
        private void reportConflict() {
            if (context.options().has(Use.VERSION_CONFLICTS)
                    && !context.options().has(Fault.CLOCK_JUMPS)) {
                Long stored = context.externalStores()
                        .versions(child, generation, event.entity())
                        .floor(Long.MAX_VALUE);
                if (stored != null && stored >= event.version()) {
                    Fanout.versionConflict(event, event.gateVersion() - event.version() + stored);
                }
            }
        }

        /** Writes an effect in the transaction, whose connection may have been lost meanwhile. */
        private void write(MemoryTransaction within, Entry effect) {
            String row = TransactionalEffects.row(child, effect);
            try {
                within.put(row, TransactionalEffects.append(within.get(row).orElse(""), effect));
            } catch (FanoutException lost) {
                fail();
                throw lost;
            }
            recordingStore.staged(within).add(effect);
        }
    }
}
