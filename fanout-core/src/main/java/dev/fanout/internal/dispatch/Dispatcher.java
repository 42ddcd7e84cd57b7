// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.dispatch;

import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.internal.call.Acknowledgements;
import dev.fanout.internal.delivery.DeliveryResult;
import dev.fanout.internal.dispatch.HoldPolicy.Hold;
import dev.fanout.internal.failure.CallBudget;
import dev.fanout.internal.failure.CallBudget.Evidence;
import dev.fanout.internal.failure.CallBudget.Turn;
import dev.fanout.internal.failure.FailurePolicy;
import dev.fanout.internal.failure.RetryTracker;
import dev.fanout.internal.store.Cursors.ParkedRecord;
import dev.fanout.internal.store.Platform;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Hands the ready entities of a {@link Window} to free threads. New events, retries and requeued events all pass through
 * it. An entity has one call at a time, so its events keep their order, and a slow call delays no other entity. {@link
 * CallBudget} chooses between a first attempt and a retry, {@link ReadyQueue} the entity, and {@link CallSizePolicy} the number
 * of events.
 *
 * <p>With one thread, a call spans entities. With several, a call has one entity, and one event unless the handler takes
 * batches.
 *
 * <p>An <em>ordered</em> child gets a tenant's events in log order, and only a failing entity falls behind. Its retry waits
 * for the earlier events that were rolled back with it.
 *
 * <p>While an event {@linkplain RetryTracker#holdsBack holds its tenant}, the reader keeps that tenant's later events out of the
 * window. The first later event of the default tenant stays in it, and stops the first attempts of all tenants.
 *
 * <p>A thread {@linkplain #take takes} a call and {@linkplain #complete completes} it. If some of its events are not
 * settled then, their entities stay blocked until the worker has dealt with the failure and {@linkplain #release
 * releases} the call. Thread-safe, and never blocks.
 */
public final class Dispatcher {

    /** The last tenant's events get a call of their own from this number on, so that the others need not wait for them. */
    private static final int MIN_TRAILING_RUN = 64;

    /** So many retries may pass those of a failing tenant between two successes. In an outage, each is a further call. */
    private static final int MAX_PASSING_RETRIES = 16;

    /**
     * How the child is called.
     *
     * @param oneTenant whether a call must have a single tenant
     * @param rollsBack whether a failure undoes the call's earlier events
     * @param oneEvent whether a call must have a single event
     * @param ordered whether each tenant's events keep their order across entities
     */
    public record Target(int threads, boolean oneTenant, boolean rollsBack, boolean oneEvent, boolean ordered) {

        /** Returns whether calls run beside each other and the worker's steps. Each then has a single entity. */
        public boolean isConcurrent() {
            return threads > 1;
        }
    }

    private final Window window;
    private final Target target;
    private final CallSizePolicy sizer;
    private final CallBudget budget;
    private final SamplingPolicy sampling;
    private final HoldPolicy holding;
    private final LogOrder logOrder;
    private final RetryTracker retryTracker;
    private final Platform platform;
    private final BooleanSupplier isolated;
    private final Queue<Call.Failure> failed = new ArrayDeque<>();
    private final RetryShare retryShare = new RetryShare();

    private final AtomicBoolean wantsSample = new AtomicBoolean();
    private int running;
    private int permits = Integer.MAX_VALUE;
    private long seenSuccesses;
    private int pausing;
    private boolean parkedFirst;
    private boolean sampledLast;
    private int samples;
    private int passingRetries;
    private @Nullable String retriedTenant;
    private volatile boolean poolLimited;

    /** The tenant that was left out of the last call, and gets the next. */
    private @Nullable String trailingTenant;

    /** The event that has last held the partition. */
    private @Nullable UUID heldEvent;

    private int heldAttempts;
    private Hold held = Hold.NONE;

    /**
     * Creates a dispatcher, which hands out one event at a time while the partition is {@code isolated}.
     */
    public Dispatcher(
            Window window,
            Target target,
            CallSizePolicy sizer,
            CallBudget budget,
            HoldPolicy holding,
            LogOrder logOrder,
            RetryTracker retryTracker,
            Platform platform,
            BooleanSupplier isolated) {
        this.window = window;
        this.target = target;
        this.sizer = sizer;
        this.budget = budget;
        this.sampling = new SamplingPolicy(target, budget);
        this.holding = holding;
        this.logOrder = logOrder;
        this.retryTracker = retryTracker;
        this.platform = platform;
        this.isolated = isolated;
    }

    private boolean isBlocked() {
        return pausing > 0 || (running > 0 && isolated.getAsBoolean());
    }

    /**
     * Returns the next call, or null if none may start.
     *
     * @param perEvent whether the handler takes single events
     * @param isShared whether tenants must take turns in small calls
     */
    public @Nullable Call take(boolean perEvent, boolean isShared) {
        synchronized (window) {
            long now = platform.nanoTime();
            Turn turn = permits == 0 ? Turn.WAIT : turn(now);
            if (turn == Turn.WAIT) {
                return null;
            }
            // Neither the back-off nor the samples that a failing tenant has caused apply to the others.
            EntityQueue passing = sampling.isActive() || budget.isBackingOff(now) ? nextBesideFailing() : null;
            Call.Kind kind =
                    turn == Turn.RETRY ? Call.Kind.RETRY : passing != null ? Call.Kind.OLDEST : kindOfFirstAttempt();
            Call call = new Call(
                    kind, isolated.getAsBoolean(), now, retryTracker.health().failureSequence());
            call.keepsOrder = keepsOrder();
            boolean single = call.isIsolated() || target.oneEvent() || (perEvent && target.isConcurrent());
            int limit = single ? 1 : Math.min(permits, sizer.events(perEvent, isShared));
            if (turn == Turn.RETRY) {
                takeRetries(call, limit, perEvent || target.isConcurrent() ? 1 : budget.retriesPerCall());
            } else if ((isInLogOrder() || held != Hold.NONE) && kind == Call.Kind.OLDEST) {
                takeInLogOrder(call, limit);
            } else {
                takeFirstAttempts(call, limit, passing);
            }
            window.start(call);
            retryShare.started(call);
            budget.started(turn, call.entities.size(), now);
            permits -= permits == Integer.MAX_VALUE ? 0 : call.slots.size();
            running++;
            return call;
        }
    }

    private Turn turn(long now) {
        long successes = retryTracker.health().successes();
        if (successes != seenSuccesses) {
            seenSuccesses = successes;
            passingRetries = 0;
            budget.targetSucceeded();
        }
        if (window.retries.stream().anyMatch(EntityQueue::isRequested) || passingRetry() != null) {
            budget.skipRetryPause();
        }
        budget.setOtherTenantWaits(nextBesideFailing() != null);
        boolean hasFirst = hasFirstAttempt();
        boolean yields = retryShare.isUsedUp(permits != Integer.MAX_VALUE, poolLimited, now)
                && budget.next(hasFirst, false, now) == Turn.FIRST_ATTEMPT;
        return isBlocked() ? Turn.WAIT : budget.next(hasFirst, !yields && hasRetry(), now);
    }

    private @Nullable EntityQueue nextBesideFailing() {
        EntityQueue next = window.ready.nextBesideFailing();
        return next == null || isInLogOrder() || held != Hold.NONE ? null : next;
    }

    /** Returns a retry that waits for neither the retries of a failing tenant nor their back-off, or null. */
    private @Nullable EntityQueue passingRetry() {
        if (passingRetries >= MAX_PASSING_RETRIES || !window.ready.hasFailing() || isInLogOrder()) {
            return null;
        }
        return window.retries.stream()
                .filter(entity -> !window.ready.isFailing(entity.tenant) && isInOrder(entity))
                .findFirst()
                .orElse(null);
    }

    private boolean hasFirstAttempt() {
        return window.ready.tenants() > 0 && !waitsForHeldTenant();
    }

    private boolean waitsForHeldTenant() {
        EntityQueue oldest = retryTracker.holdsTenants() ? window.ready.oldest() : null;
        return oldest != null && isHeldBack(oldest);
    }

    private boolean isHeldBack(EntityQueue entity) {
        Slot next = entity.waiting.peek();
        return next != null
                && next.order < ParkedRecord.OF_HISTORY
                && retryTracker.holdsBack(entity.tenant, next.order);
    }

    private boolean hasRetry() {
        return window.retries.stream().anyMatch(this::isInOrder);
    }

    /** A retry MUST NOT wait for an event that waits for a held tenant, or such retries could leave no room for the one that holds. */
    private boolean isInOrder(EntityQueue entity) {
        return !isHeldBack(entity)
                && (!keepsOrder() || !window.overtakes(entity, isInLogOrder() && !waitsForHeldTenant()));
    }

    /** Returns whether the next call must have its tenant's oldest events, apart from those of failing entities. */
    public boolean keepsOrder() {
        return target.ordered() && !sampling.isActive();
    }

    /** Returns whether tenants take no turns. */
    public boolean isInLogOrder() {
        return logOrder.applies()
                || (retryTracker.holdsTenants() && window.typesAccepted().mixDefaultTenant());
    }

    /** Parked entities take turns with the others, which hold the cursor back. Beside a failing tenant, tenants do too. */
    private void takeRetries(Call call, int limit, int entities) {
        parkedFirst = !parkedFirst;
        List<EntityQueue> ready = new ArrayList<>(window.retries);
        ready.removeIf(entity -> !isInOrder(entity));
        ready.sort(Comparator.comparing((EntityQueue entity) -> (entity.redeliveredVersion > 0) != parkedFirst)
                .thenComparing(entity -> !entity.isRequested())
                .thenComparing(entity -> entity.tenant.equals(retriedTenant)));
        EntityQueue passing = passingRetry();
        if (passing != null) {
            passingRetries++;
            ready.removeIf(entity -> !entity.tenant.equals(passing.tenant));
        }
        retriedTenant = window.ready.hasFailing() && !isInLogOrder() ? ready.getFirst().tenant : null;
        for (EntityQueue entity : ready) {
            boolean fits = call.entities.isEmpty()
                    || !target.oneTenant()
                    || window.entityOf(call.slots.getFirst()).tenant.equals(entity.tenant);
            // A batch that fails as a whole would be split again, which doubles each retry.
            boolean probes = entities == 1 && entity.waiting.element().failedAttempts > 0;
            if (call.entities.size() == entities || !fits || !takeRun(call, entity, probes ? 1 : limit)) {
                return;
            }
        }
    }

    private Call.Kind kindOfFirstAttempt() {
        sampledLast = sampling.isActive() && !sampledLast;
        wantsSample.compareAndSet(false, sampledLast || sampling.isWaiting());
        return sampledLast ? Call.Kind.SAMPLE : Call.Kind.OLDEST;
    }

    /**
     * With an entity that is {@code passing} a failing tenant, the call has only events of that entity's tenant. A failing
     * tenant shares no call with others, because it would undo their events and shrink their calls.
     */
    private void takeFirstAttempts(Call call, int size, @Nullable EntityQueue passing) {
        EntityQueue owed = passing != null || trailingTenant == null ? passing : window.ready.next(trailingTenant);
        trailingTenant = null;
        boolean isSample = call.kind == Call.Kind.SAMPLE;
        EntityQueue entity = isSample ? window.ready.sample(samples++) : owed != null ? owed : window.ready.next(null);
        int limit = size;
        if (entity != null && window.ready.isFailing(entity.tenant)) {
            call.failingTenant = entity.tenant;
            limit = Math.min(size, window.ready.callSizeOfFailing(entity));
        }
        if (entity != null && (isSample || target.isConcurrent())) {
            takeRun(call, entity, isSample ? 1 : limit);
            window.ready.served(entity);
            return;
        }
        String tenant = entity != null && (owed != null || target.oneTenant()) ? entity.tenant : call.failingTenant;
        boolean mixed = window.ready.tenants() > 1 && tenant == null;
        boolean avoidsFailing = mixed && window.ready.hasFailing();
        while (entity != null && takeNext(call, entity, limit)) {
            window.ready.served(entity);
            window.unqueue(entity);
            window.queue(entity);
            entity = avoidsFailing ? window.ready.nextNotFailing() : window.ready.next(tenant);
            boolean trails = mixed && window.ready.tenants() == 1 && call.slots.size() < limit;
            if (trails && entity != null && window.ready.events(entity.tenant) >= MIN_TRAILING_RUN) {
                trailingTenant = entity.tenant;
                return;
            }
        }
    }

    /** Every attempt in a held partition stops at the same event, and a replay keeps the order across tenants. */
    private void takeInLogOrder(Call call, int limit) {
        trailingTenant = null;
        EntityQueue entity = window.ready.oldest();
        String tenant = entity != null && target.oneTenant() ? entity.tenant : null;
        while (entity != null
                && (tenant == null || tenant.equals(entity.tenant))
                && !isHeldBack(entity)
                && takeNext(call, entity, limit)) {
            window.unqueue(entity);
            window.queue(entity);
            entity = window.ready.oldest();
        }
    }

    /** Adds as many of an entity's events as fit, and returns whether any did. */
    private boolean takeRun(Call call, EntityQueue entity, int limit) {
        int before = call.slots.size();
        boolean fits = true;
        while (fits) {
            fits = takeNext(call, entity, limit) && isInOrder(entity);
        }
        return call.slots.size() > before;
    }

    /** Adds an entity's next event, and returns whether it did. */
    private boolean takeNext(Call call, EntityQueue entity, int limit) {
        Slot slot = entity.waiting.peek();
        if (slot == null
                || (!call.slots.isEmpty()
                        && (call.slots.size() >= limit
                                || call.bytes + slot.record.size() > sizer.bytes()
                                || slot.needs == Slot.Needs.OWN_CALL
                                || call.slots.getFirst().needs == Slot.Needs.OWN_CALL))) {
            return false;
        }
        call.slots.add(entity.waiting.remove());
        call.bytes += slot.record.size();
        call.entities.add(entity);
        return true;
    }

    /** Returns the number of the current attempt at one of a call's events, from 1. */
    public int attempt(Call call, Event event) {
        for (Slot slot : call.isRetry() ? call.slots : List.<Slot>of()) {
            if (slot.record.event().id().equals(event.id())) {
                return slot.failedAttempts + retryTracker.attempts(slot.record.entityNo()) + 1;
            }
        }
        return heldAttempts(event) + 1;
    }

    /** Records that the events of a call could not share a transaction. */
    public void conflicted() {
        synchronized (window) {
            sizer.conflicted();
        }
    }

    /**
     * Records the result of a call. A failure that rolls back settles none of its events.
     *
     * @return if the call has applied an event that had failed, the number of that event's earlier retries
     */
    public OptionalInt complete(Call call, DeliveryResult result) {
        Slot first = call.slots.getFirst();
        int retries = first.requeues() + Math.max(0, retryTracker.attempts(first.record.entityNo()) - 1);
        Outcome failure = result.failure();
        // Classifying runs the application's getCause() and getMessage(), so it stays outside the lock.
        boolean pauses = FailurePolicy.pausesPartition(failure);
        boolean awaits = call.awaited() != null;
        Hold hold = failure == null || awaits ? Hold.NONE : holdOf(call, result, failure);
        call.holdsTenant = hold == Hold.TENANT;
        boolean holds = hold != Hold.NONE && !call.holdsTenant;
        Evidence evidence = failure == null || pauses || holds || awaits ? Evidence.NONE : evidenceOf(first, failure);
        synchronized (window) {
            long now = platform.nanoTime();
            if (failure == null || !target.rollsBack()) {
                window.acknowledge(call, result.outcomes(), Map.of());
            }
            held = call.settled == 0 && failure == null ? held : holds ? hold : Hold.NONE;
            boolean succeeded = recordSuccesses(call, result.outcomes());
            if (succeeded) {
                budget.targetSucceeded();
                seenSuccesses = retryTracker.health().successes();
                passingRetries = 0;
            }
            evidence = failure == null && succeeded ? Evidence.SUCCESS : evidence;
            boolean othersWait = window.ready.entities() > 0 || call.entities.size() > 1;
            if (call.holdsTenant || retryTracker.holdsTenants()) {
                // A sample could pass the event that waits for a held tenant.
                sampling.reset();
            } else if (!logOrder.isStrict()) {
                sampling.ended(call, succeeded, evidence == Evidence.FAILURE, othersWait, now);
            }
            if (evidence == Evidence.FAILURE && !call.isRetry()) {
                recordFailedTenant(call, result);
            }
            Turn turn = call.isRetry() ? Turn.RETRY : Turn.FIRST_ATTEMPT;
            budget.ended(turn, call.entities.size(), evidence, window.ready.entities() > 0, call.begun, now);
            retryShare.ended(call, poolLimited, now);
            if (call.failingTenant != null) {
                window.ready.resizeCallsOfFailing(call.failingTenant, failure == null ? call.settled : 0);
            }
            if (!awaits && (failure == null || call.failingTenant == null)) {
                sizer.record(call.slots.size(), call.settled, result, call.begun, now);
            }
            if (failure == null) {
                window.release(call);
                running--;
            } else if (holds) {
                failed.add(hold(call, result, failure, pauses));
            } else {
                call.failedSequence = retryTracker.health().nextFailureSequence();
                pausing += pauses || call.holdsTenant ? 1 : 0;
                failed.add(new Call.Failure(call, failure, findCulprit(call, result, pauses), pauses));
            }
            if (!succeeded || !call.isRetry()) {
                return OptionalInt.empty();
            }
            retryTracker.health().recovered(now);
            return OptionalInt.of(retries);
        }
    }

    /** A call that has failed as a whole counts against no tenant. Smaller calls repeat its events. */
    private void recordFailedTenant(Call call, DeliveryResult result) {
        String tenant = SkippedRecords.tenantOf(call.slots.get(result.acknowledged()).record);
        if (!window.ready.isFailing(tenant)) {
            budget.otherTenantFailed();
        }
        if (call.slots.size() == 1 || !result.failedAsWhole()) {
            window.ready.failed(tenant);
        }
    }

    /** An entity that is parked stays parked. */
    private Hold holdOf(Call call, DeliveryResult result, Outcome failure) {
        Slot slot = call.slots.get(result.acknowledged());
        return slot.isRedelivery() ? Hold.NONE : holding.judge(failure, slot.record.event());
    }

    /** A parked event that fails as before says nothing about the target. */
    private Evidence evidenceOf(Slot first, Outcome failure) {
        FailurePolicy policy = retryTracker.policy();
        boolean isKnown = first.isRequested() || (first.isRedelivery() && !policy.isTransient(failure));
        return isKnown || policy.isPermanent(failure) ? Evidence.REJECTION : Evidence.FAILURE;
    }

    /**
     * Returns whether the call proves that the target is up. A skip, a fallback or an earlier acknowledgement does not, since a
     * projection may return it without contacting the target.
     */
    private boolean recordSuccesses(Call call, List<Outcome> outcomes) {
        boolean succeeded = false;
        for (int i = 0; i < Math.min(call.settled, outcomes.size()); i++) {
            Slot slot = call.slots.get(i);
            Outcome outcome = outcomes.get(i);
            if (outcome instanceof Outcome.Done && !Acknowledgements.isEarlier(outcome)) {
                if (!succeeded && slot.fallbackCause() == null) {
                    retryTracker.succeeded(slot.record.entityNo(), call.failureSequence);
                }
                succeeded = true;
                window.ready.succeeded(SkippedRecords.tenantOf(slot.record));
            }
            if (call.isRetry()) {
                retryTracker.drop(slot.record.entityNo());
                window.entityOf(slot).turn = slot.isRedelivery() ? Turn.RETRY : Turn.FIRST_ATTEMPT;
            }
        }
        return succeeded;
    }

    /**
     * Returns the slot that has failed, if that is certain and its entity has no earlier event left. Otherwise a
     * suspected slot gets a call of its own.
     */
    private @Nullable Slot findCulprit(Call call, DeliveryResult result, boolean pauses) {
        int index = result.acknowledged();
        Slot slot = call.slots.get(index);
        boolean isKnown = !result.failedAsWhole() || call.slots.size() == 1;
        boolean isFirst = call.slots.subList(Math.min(call.settled, index), index).stream()
                .noneMatch(earlier -> earlier.record.entityNo() == slot.record.entityNo());
        // A pause is no verdict on the event, so it suffices that the call stopped there.
        if (pauses ? isKnown || index > 0 : isKnown && isFirst) {
            return slot;
        }
        if (index > 0) {
            slot.needs = Slot.Needs.OWN_CALL;
        }
        return null;
    }

    /**
     * Pauses the partition, once the failing event is known and the events before it are settled. Until
     * then, smaller calls repeat the events.
     */
    private Call.Failure hold(Call call, DeliveryResult result, Outcome failure, boolean requestsPause) {
        int index = result.acknowledged();
        Slot slot = call.slots.get(index);
        if (call.slots.size() == 1 || (!result.failedAsWhole() && call.settled == index)) {
            heldAttempts = attempt(call, slot.record.event());
            heldEvent = slot.record.event().id();
            if (isHeldByJoin()) {
                // After earlier failures that held nothing, samples and the entity's own backoff would let events pass.
                sampling.reset();
                retryTracker.drop(slot.record.entityNo());
            }
            pausing++;
            return new Call.Failure(call, failure, slot, true);
        }
        if (index == 0) {
            sizer.conflicted();
        } else {
            slot.needs = Slot.Needs.OWN_CALL;
            slot.failure = requestsPause || !result.failedAsWhole() ? failure : null;
        }
        return new Call.Failure(call, failure, null, false);
    }

    /** Returns how often an event has held the partition. */
    public int heldAttempts(Event event) {
        return event.id().equals(heldEvent) ? heldAttempts : 0;
    }

    /** Returns whether the last failure holds the partition of a child that joins entities. */
    public boolean isHeldByJoin() {
        return held == Hold.JOIN || held == Hold.OUTAGE;
    }

    /** Removes and returns a call that has failed, or null. The caller MUST release it. */
    public Call.@Nullable Failure takeFailed() {
        synchronized (window) {
            return failed.poll();
        }
    }

    /**
     * Returns a call's unsettled events to their entities, which become ready again.
     *
     * @param then runs before another thread can take them, and must not block
     */
    public void release(Call.Failure failure, Runnable then) {
        synchronized (window) {
            window.release(failure.call());
            running--;
            pausing -= failure.pausesPartition() || failure.call().holdsTenant ? 1 : 0;
            then.run();
        }
    }

    /** Lets calls of this one's kind continue in order and without a back-off, although it has failed. */
    public void resumeAfter(Call call) {
        synchronized (window) {
            budget.resume(call.isRetry() ? Turn.RETRY : Turn.FIRST_ATTEMPT);
            if (!call.isRetry()) {
                sampling.reset();
            }
        }
    }

    /** Sets whether another call would have to wait for a connection. */
    public void setPoolLimited(boolean limited) {
        poolLimited = limited;
    }

    /** Sets how many more events may be taken, and returns the former number. {@link Integer#MAX_VALUE} is no limit. */
    public int permit(int events) {
        synchronized (window) {
            int left = permits;
            permits = events;
            return left;
        }
    }

    /** Returns the nanoseconds until a call may start, apart from permits; {@link Long#MAX_VALUE} if time cannot help. */
    public long nextCallIn() {
        synchronized (window) {
            long now = platform.nanoTime();
            if (turn(now) != Turn.WAIT) {
                return 0;
            }
            return isBlocked() ? Long.MAX_VALUE : Math.max(1, budget.nextTurnIn(hasFirstAttempt(), hasRetry(), now));
        }
    }

    /** Returns the number of calls that are not released. */
    public int running() {
        synchronized (window) {
            return running;
        }
    }

    /** Returns how many entities should be ready for a retry. */
    public int retryRoom() {
        synchronized (window) {
            return Math.max(2 * target.threads(), Math.clamp(budget.retriesPerCall(), 8, 256));
        }
    }

    public Target target() {
        return target;
    }

    /** Returns whether the last call shows the handler to be slow. */
    public boolean isSlow() {
        return sizer.isSlow();
    }

    /** Returns whether so few entities are ready that a thread may have to wait. */
    public boolean isStarved() {
        return window.ready() < target.threads();
    }

    /** Returns the n-th position to try in a range: alternately its end, and a point of a low-discrepancy sequence. */
    public static long samplePosition(int n, long from, long to) {
        return n % 2 == 0 ? to : from + (long) ((to - from) * (Math.abs(n) * 0.309017 % 1));
    }

    /** Returns, once for each sample, that the window should get another entity from beyond its end. */
    public boolean takeSampleRequest() {
        return wantsSample.getAndSet(false);
    }
}
