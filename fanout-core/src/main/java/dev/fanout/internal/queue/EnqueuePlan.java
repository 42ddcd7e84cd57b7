// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.queue;

import dev.fanout.CodecException;
import dev.fanout.Event;
import dev.fanout.HandlerTimeoutException;
import dev.fanout.Outcome;
import dev.fanout.Queue.State;
import dev.fanout.internal.delivery.TimeSlice;
import dev.fanout.internal.runtime.CallWatchdog;
import dev.fanout.internal.runtime.FailureText;
import dev.fanout.internal.store.Blocks;
import dev.fanout.internal.store.Blocks.Block;
import dev.fanout.internal.store.Blocks.Decided;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.Platform;
import dev.fanout.internal.store.Queues.Behind;
import dev.fanout.internal.store.Queues.Item;
import dev.fanout.internal.topology.ChildFilter;
import dev.fanout.internal.upcast.UnknownRevisionException;
import dev.fanout.internal.upcast.Upcasters;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Collects, record by record, the items that one checkpoint enqueues. An instance whose queue is full gets no further
 * items and falls behind; one whose filter function fails is tracked in {@link FilterRetryState}. Neither affects other
 * instances.
 */
final class EnqueuePlan {

    /** Caps the items per step, however many instances match an event. */
    static final int MAX_ITEMS = 10_000;

    private final Upcasters upcasters;
    private final Duration upcastTimeout;
    private final ChildFilter childFilter;
    private final InstanceTombstoneRouter tombstoneRouter;
    private final InstanceWithdrawalRouter withdrawals;
    private final InstanceFilterRetrier instanceFilterRetrier;
    private final QueueDepthLimiter queueDepthLimiter;
    private final HangIsolatingFilterInvoker calls;
    private final Platform platform;
    private final List<Item> items = new ArrayList<>();
    private final Map<Long, Integer> taken = new HashMap<>();
    private final Map<Long, Behind> lagging = new TreeMap<>();
    private final Map<List<Long>, Block> blocks = new LinkedHashMap<>();
    private final List<Item> undecided = new ArrayList<>();
    private final List<Decided> decided = new ArrayList<>();
    private final List<InstanceFilterFailure> failures = new ArrayList<>();

    /** The instances that have yet to be offered the current record. */
    private final Deque<CachedInstance> remaining = new ArrayDeque<>();

    /** The failures of upcasters, by event id. */
    private final Map<UUID, Throwable> upcastFailures = new HashMap<>();

    private @Nullable LogRecord current;
    private int offered;
    private long requeuedBelow;
    private boolean hung;

    /** A failure of an instance's filter function for an event. */
    record InstanceFilterFailure(CachedInstance instance, Event event, int attempts, boolean parked, Throwable cause) {}

    /**
     * Creates an empty plan.
     *
     * @param childFilter a filter that events must also pass, for every instance
     */
    EnqueuePlan(
            QueueDeliveryFactory deliveryFactory,
            ChildFilter childFilter,
            InstanceTombstoneRouter tombstoneRouter,
            InstanceWithdrawalRouter withdrawals,
            InstanceFilterRetrier instanceFilterRetrier,
            QueueDepthLimiter queueDepthLimiter,
            HangIsolatingFilterInvoker calls,
            Platform platform) {
        this.upcasters = deliveryFactory.upcasters();
        this.upcastTimeout = deliveryFactory.settings().handlerTimeout();
        this.childFilter = childFilter;
        this.tombstoneRouter = tombstoneRouter;
        this.withdrawals = withdrawals;
        this.instanceFilterRetrier = instanceFilterRetrier;
        this.queueDepthLimiter = queueDepthLimiter;
        this.calls = calls;
        this.platform = platform;
    }

    /**
     * Marks records below a position as requeued. The log may no longer hold them, so no instance can fall back to
     * them.
     */
    void requeuedBelow(long cursor) {
        requeuedBelow = cursor;
    }

    /**
     * Offers records in order until the step is full. The position is kept in fields because {@link HangIsolatingFilterInvoker#run}
     * resumes the loop on another thread after a call that hangs.
     *
     * @param all the records
     * @param slice ends the loop after any record, because filter functions may be slow
     * @param prepare returns the form of a record to offer, or null to skip it
     * @param candidates finds the instances to offer a record to, normally a subset of {@link #candidates}
     */
    void offerAll(
            List<LogRecord> all,
            TimeSlice slice,
            Function<LogRecord, @Nullable LogRecord> prepare,
            Function<LogRecord, Collection<CachedInstance>> candidates) {
        List<LogRecord> records = tombstoneRouter.prepare(all);
        calls.run(() -> {
            while (!remaining.isEmpty() || (offered < records.size() && !isFull())) {
                if (remaining.isEmpty()) {
                    if (offered > 0 && !slice.mayContinue()) {
                        return;
                    }
                    withdrawals.load(records.subList(offered, records.size()));
                    current = prepare.apply(records.get(offered));
                    remaining.addAll(current == null ? List.of() : candidates.apply(current));
                }
                while (!remaining.isEmpty()) {
                    offer(remaining.getFirst(), Objects.requireNonNull(current));
                    remaining.removeFirst();
                }
                offered++;
            }
        });
    }

    /** Returns the instances whose declarative filter accepts a record, or that a tombstone or a withdrawal must reach. */
    Collection<CachedInstance> candidates(LogRecord record) {
        return withdrawals.candidates(record, tombstoneRouter.candidates(record));
    }

    InstanceWithdrawalRouter withdrawals() {
        return withdrawals;
    }

    /**
     * Upcasts a record that a catch-up or retry has read. If an upcaster fails, this method returns the stored record,
     * and offering it counts as a failure of the instance's filter.
     *
     * @return the record, or null if the queue's filter rejects its type and it causes no withdrawal
     * @throws UnknownRevisionException if this process does not know the record's revision
     */
    @Nullable
    LogRecord upcast(LogRecord stored) {
        if (stored.withdrawn() || !upcasters.affects(stored.event())) {
            return stored;
        }
        if (!childFilter.passesType(upcasters.finalType(stored.event()))) {
            return withdrawals.covers(stored) ? withdrawals.documents().withdraw(stored) : null;
        }
        try (CallWatchdog callWatchdog = CallWatchdog.unreported(platform, upcastTimeout)) {
            return upcasters.upcast(stored, callWatchdog);
        } catch (CodecException | HandlerTimeoutException failure) {
            upcastFailures.put(stored.event().id(), failure);
            return stored;
        }
    }

    boolean hasUpcastFailed(LogRecord record) {
        return !upcastFailures.isEmpty()
                && upcastFailures.containsKey(record.event().id());
    }

    /** Returns how many records {@link #offerAll} has offered to all their candidates. */
    int offered() {
        return offered;
    }

    /**
     * Enqueues a record that matches the instance's declarative filter, unless a block, function or limit prevents it.
     */
    private void offer(CachedInstance instance, LogRecord record) {
        if (lagging.containsKey(instance.no())) {
            return;
        }
        if (isBlocked(instance, record.entityNo())) {
            undecided.add(item(instance, record));
            return;
        }
        if (functionOf(instance, filterOf(record)) != null && (hung || calls.mustWait(instance))) {
            // The next call may hang too, and a shutdown or lost lease must not wait for all of them.
            fallBehind(instance, record, State.CATCHING_UP);
            return;
        }
        long begun = calls.begun(instance, record.event());
        LogRecord selected;
        try {
            selected = select(instance, record);
            if (selected == null) {
                return;
            }
        } catch (HangIsolatingFilterInvoker.Detached detached) {
            throw detached;
        } catch (Throwable failure) {
            failed(instance, record, failure, begun);
            return;
        }
        State limitState = put(instance, selected);
        if (limitState != null) {
            fallBehind(instance, record, limitState);
        }
    }

    /** Retries the first undecided event of an entity. Returns whether it is now decided. */
    boolean offerAgain(CachedInstance instance, LogRecord record) {
        AtomicBoolean isDecided = new AtomicBoolean();
        calls.run(() -> isDecided.set(!mustWait(instance) && decide(instance, record)));
        return isDecided.get();
    }

    /** Returns whether the instance needs a function that cannot be called now. */
    boolean mustWait(CachedInstance instance) {
        return functionOf(instance, childFilter) != null && calls.mustWait(instance);
    }

    private boolean decide(CachedInstance instance, LogRecord record) {
        long begun = calls.begun(instance, record.event());
        LogRecord selected;
        try {
            selected = select(instance, record);
            if (selected == null) {
                return true;
            }
        } catch (HangIsolatingFilterInvoker.Detached detached) {
            throw detached;
        } catch (Throwable failure) {
            Block block = instanceFilterRetrier
                    .of(instance.no())
                    .failedAgain(instance.no(), record, Outcome.failed(failure), begun, platform.nanoTime());
            block(block, instance, record, failure);
            return false;
        }
        State limitState = put(instance, selected);
        if (limitState == State.SATURATED) {
            instanceFilterRetrier.saturated(instance.no());
        }
        return limitState == null;
    }

    void decided(Decided events) {
        decided.add(events);
    }

    private boolean isBlocked(CachedInstance instance, long entity) {
        return instanceFilterRetrier.blocks(instance.no(), entity)
                || (!blocks.isEmpty() && blocks.containsKey(List.of(instance.no(), entity)));
    }

    /** Returns what the instance receives: the record, a deletion in its place, or nothing. */
    private @Nullable LogRecord select(CachedInstance instance, LogRecord record) throws Throwable {
        if (!withdrawals.covers(record)) {
            return !record.withdrawn() && passes(instance, record) ? record : null;
        }
        // A filter that rejects the saved type holds no document, even if the receipts cannot tell.
        boolean holds = withdrawals.holds(instance, record)
                && upcasters.passesSaved(
                        record.event(), type -> instance.filter().passesType(type) && childFilter.passesType(type));
        if (record.withdrawn() || (holds && record.event().deleted())) {
            return holds ? record : null;
        }
        // A holder is a candidate also if its declarative filter rejects the record.
        if ((hasUpcastFailed(record) || instance.filter().passes(record.event())) && passes(instance, record)) {
            return record;
        }
        return holds ? withdrawals.documents().withdraw(record) : null;
    }

    private boolean passes(CachedInstance instance, LogRecord record) throws Throwable {
        if (hasUpcastFailed(record)) {
            throw Objects.requireNonNull(upcastFailures.get(record.event().id()));
        }
        Event event = record.event();
        boolean bypasses = tombstoneRouter.bypassesFilters(instance, record);
        if (!bypasses && !filterOf(record).passesDeclarative(event)) {
            return false;
        }
        Predicate<Event> function = functionOf(instance, filterOf(record));
        boolean passes = bypasses
                || function == null
                || calls.test(instance, skipsQueueFilter(record) ? ChildFilter.guarded(function) : function, event);
        instanceFilterRetrier.succeeded(instance.no(), record.entityNo());
        return passes;
    }

    private void failed(CachedInstance instance, LogRecord record, Throwable failure, long begun) {
        FilterRetryState filterRetryState = instanceFilterRetrier.of(instance.no());
        if (filterRetryState.suspectsOutage() && record.position() >= requeuedBelow) {
            int times = filterRetryState.outageBegan();
            lagging.put(
                    instance.no(),
                    new Behind(
                            instance.no(),
                            record.position(),
                            State.FAILING,
                            instance.change(),
                            times,
                            FailureText.full(failure)));
            recordFailure(new InstanceFilterFailure(instance, record.event(), times, false, failure));
        } else {
            block(
                    filterRetryState.failed(instance.no(), record, Outcome.failed(failure), begun, platform.nanoTime()),
                    instance,
                    record,
                    failure);
            undecided.add(item(instance, record));
        }
    }

    private void block(Block block, CachedInstance instance, LogRecord record, Throwable failure) {
        blocks.put(List.of(instance.no(), record.entityNo()), block);
        tombstoneRouter.given(instance, record);
        withdrawals.blocked(instance, record);
        recordFailure(new InstanceFilterFailure(instance, record.event(), block.attempts(), block.parked(), failure));
    }

    private void recordFailure(InstanceFilterFailure failure) {
        hung |= failure.cause() instanceof HandlerTimeoutException;
        failures.add(failure);
    }

    /** Adds an item if the quota allows, and returns the result of {@link QueueDepthLimiter#reserve}. */
    private @Nullable State put(CachedInstance instance, LogRecord record) {
        State limitState = queueDepthLimiter.reserve(instance, taken.getOrDefault(instance.no(), 0));
        if (limitState == null) {
            items.add(item(instance, record));
            tombstoneRouter.given(instance, record);
            withdrawals.given(instance, record);
            taken.merge(instance.no(), 1, Integer::sum);
        }
        return limitState;
    }

    private static Item item(CachedInstance instance, LogRecord record) {
        return new Item(
                instance.no(),
                record.position(),
                record.entityNo(),
                record.event().version());
    }

    private ChildFilter filterOf(LogRecord record) {
        return skipsQueueFilter(record) ? tombstoneRouter.queueFilter() : childFilter;
    }

    /** Returns whether a record is a tombstone that the cursor passes on without the queue's filter. */
    private boolean skipsQueueFilter(LogRecord record) {
        return record.event().erased() || (record.event().deleted() && withdrawals.covers(record));
    }

    private static @Nullable Predicate<Event> functionOf(CachedInstance instance, ChildFilter queueFilter) {
        Predicate<Event> ofQueue = queueFilter.function();
        if (!instance.hasFunction()) {
            return ofQueue;
        }
        return ofQueue == null ? instance::accepts : ofQueue.and(instance::accepts);
    }

    private void fallBehind(CachedInstance instance, LogRecord record, State why) {
        if (record.position() < requeuedBelow) {
            tombstoneRouter.given(instance, record);
            withdrawals.blocked(instance, record);
            blocks.put(
                    List.of(instance.no(), record.entityNo()),
                    new Block(instance.no(), record.entityNo(), 0, false, "requeued events wait for their turn"));
            undecided.add(item(instance, record));
        } else {
            lagging.put(instance.no(), new Behind(instance.no(), record.position(), why, instance.change(), 0, null));
        }
    }

    /** Returns whether further records must wait for the next step. */
    boolean isFull() {
        return hung || items.size() + undecided.size() >= MAX_ITEMS;
    }

    /** Returns the items to enqueue, in log order. */
    List<Item> items() {
        return items;
    }

    /** Returns the instances that fall behind, by number. */
    Map<Long, Behind> lagging() {
        return lagging;
    }

    /** Returns the instances that fall behind, with their positions capped at the cursor. */
    List<Behind> laggingAtMost(long cursor) {
        return lagging.values().stream()
                .map(behind -> new Behind(
                        behind.instance(),
                        Math.min(behind.position(), cursor),
                        behind.state(),
                        behind.change(),
                        behind.attempts(),
                        behind.cause()))
                .toList();
    }

    /** Returns the changes to blocked entities. */
    Blocks.Changes blocks() {
        return new Blocks.Changes(List.copyOf(blocks.values()), undecided, decided);
    }

    /** Returns the failures of filter functions. */
    List<InstanceFilterFailure> failures() {
        return failures;
    }
}
