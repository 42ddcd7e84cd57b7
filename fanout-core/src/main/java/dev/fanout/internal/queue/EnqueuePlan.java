// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.queue;

import dev.fanout.Event;
import dev.fanout.HandlerTimeoutException;
import dev.fanout.Outcome;
import dev.fanout.Queue.State;
import dev.fanout.internal.runtime.Throwables;
import dev.fanout.internal.topology.ChildFilter;
import dev.fanout.spi.Blocks;
import dev.fanout.spi.Blocks.Block;
import dev.fanout.spi.Blocks.Decided;
import dev.fanout.spi.LogRecord;
import dev.fanout.spi.Platform;
import dev.fanout.spi.Queues.Behind;
import dev.fanout.spi.Queues.Item;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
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

    private final ChildFilter childFilter;
    private final FilterRetries filterRetries;
    private final DepthQuota depthQuota;
    private final FilterCalls calls;
    private final Platform platform;
    private final List<Item> items = new ArrayList<>();
    private final Map<Long, Integer> taken = new HashMap<>();
    private final Map<Long, Behind> lagging = new TreeMap<>();
    private final Map<List<Long>, Block> blocks = new LinkedHashMap<>();
    private final List<Item> undecided = new ArrayList<>();
    private final List<Decided> decided = new ArrayList<>();
    private final List<Failure> failures = new ArrayList<>();

    /** The instances that have yet to be offered the current record. */
    private final Deque<Subscriber> remaining = new ArrayDeque<>();

    private int offered;
    private long requeuedBelow;
    private boolean hung;

    /** A failure of an instance's filter function for an event. */
    record Failure(Subscriber instance, Event event, int attempts, boolean parked, Throwable cause) {}

    /**
     * Creates an empty plan.
     *
     * @param childFilter a filter that events must also pass, for every instance
     */
    EnqueuePlan(
            ChildFilter childFilter,
            FilterRetries filterRetries,
            DepthQuota depthQuota,
            FilterCalls calls,
            Platform platform) {
        this.childFilter = childFilter;
        this.filterRetries = filterRetries;
        this.depthQuota = depthQuota;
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
     * Offers records in order until the step is full. The position is kept in fields because {@link FilterCalls#run}
     * resumes the loop on another thread after a call that hangs.
     *
     * @param records the records
     * @param candidates finds the instances whose declarative filter accepts a record
     */
    void offerAll(List<LogRecord> records, Function<LogRecord, Collection<Subscriber>> candidates) {
        calls.run(() -> {
            while (!remaining.isEmpty() || (offered < records.size() && !isFull())) {
                LogRecord record = records.get(offered);
                if (remaining.isEmpty()) {
                    remaining.addAll(candidates.apply(record));
                }
                while (!remaining.isEmpty()) {
                    offer(remaining.getFirst(), record);
                    remaining.removeFirst();
                }
                offered++;
            }
        });
    }

    /** Returns how many records {@link #offerAll} has offered to all their candidates. */
    int offered() {
        return offered;
    }

    /**
     * Enqueues a record that matches the instance's declarative filter, unless a block, function or limit prevents it.
     */
    private void offer(Subscriber one, LogRecord record) {
        if (lagging.containsKey(one.no())) {
            return;
        }
        if (isBlocked(one, record.entityNo())) {
            undecided.add(item(one, record));
            return;
        }
        if (functionOf(one) != null && (hung || calls.mustWait(one))) {
            // The next call may hang too, and a shutdown or lost lease must not wait for all of them.
            fallBehind(one, record, State.CATCHING_UP);
            return;
        }
        long begun = calls.begun(one, record.event());
        try {
            if (!passes(one, record)) {
                return;
            }
        } catch (FilterCalls.Detached detached) {
            throw detached;
        } catch (Throwable failure) {
            failed(one, record, failure, begun);
            return;
        }
        State refusal = put(one, record);
        if (refusal != null) {
            fallBehind(one, record, refusal);
        }
    }

    /** Retries the first undecided event of an entity. Returns whether it is now decided. */
    boolean offerAgain(Subscriber one, LogRecord record) {
        AtomicBoolean isDecided = new AtomicBoolean();
        calls.run(() -> isDecided.set(!mustWait(one) && decide(one, record)));
        return isDecided.get();
    }

    /** Returns whether the instance needs a function that cannot be called now. */
    boolean mustWait(Subscriber one) {
        return functionOf(one) != null && calls.mustWait(one);
    }

    private boolean decide(Subscriber one, LogRecord record) {
        long begun = calls.begun(one, record.event());
        try {
            if (!passes(one, record)) {
                return true;
            }
        } catch (FilterCalls.Detached detached) {
            throw detached;
        } catch (Throwable failure) {
            Block block = filterRetries
                    .of(one.no())
                    .failedAgain(one.no(), record, Outcome.failed(failure), begun, platform.nanoTime());
            block(block, one, record, failure);
            return false;
        }
        State refusal = put(one, record);
        if (refusal == State.SATURATED) {
            filterRetries.saturated(one.no());
        }
        return refusal == null;
    }

    void decided(Decided events) {
        decided.add(events);
    }

    private boolean isBlocked(Subscriber one, long entity) {
        return filterRetries.blocks(one.no(), entity)
                || (!blocks.isEmpty() && blocks.containsKey(List.of(one.no(), entity)));
    }

    private boolean passes(Subscriber one, LogRecord record) throws Throwable {
        if (!childFilter.passesDeclarative(record.event())) {
            return false;
        }
        Predicate<Event> function = functionOf(one);
        boolean passes = function == null || calls.test(one, function, record.event());
        filterRetries.succeeded(one.no(), record.entityNo());
        return passes;
    }

    private void failed(Subscriber one, LogRecord record, Throwable failure, long begun) {
        FilterRetryState filterRetryState = filterRetries.of(one.no());
        if (filterRetryState.suspectsOutage() && record.position() >= requeuedBelow) {
            int times = filterRetryState.outageBegan();
            lagging.put(
                    one.no(),
                    new Behind(
                            one.no(), record.position(), State.FAILING, one.change(), times, Throwables.text(failure)));
            note(new Failure(one, record.event(), times, false, failure));
        } else {
            block(
                    filterRetryState.failed(one.no(), record, Outcome.failed(failure), begun, platform.nanoTime()),
                    one,
                    record,
                    failure);
            undecided.add(item(one, record));
        }
    }

    private void block(Block block, Subscriber one, LogRecord record, Throwable failure) {
        blocks.put(List.of(one.no(), record.entityNo()), block);
        note(new Failure(one, record.event(), block.attempts(), block.parked(), failure));
    }

    private void note(Failure failure) {
        hung |= failure.cause() instanceof HandlerTimeoutException;
        failures.add(failure);
    }

    /** Adds an item if the quota allows, and returns the result of {@link DepthQuota#reserve}. */
    private @Nullable State put(Subscriber one, LogRecord record) {
        State refusal = depthQuota.reserve(one, taken.getOrDefault(one.no(), 0));
        if (refusal == null) {
            items.add(item(one, record));
            taken.merge(one.no(), 1, Integer::sum);
        }
        return refusal;
    }

    private static Item item(Subscriber one, LogRecord record) {
        return new Item(
                one.no(), record.position(), record.entityNo(), record.event().version());
    }

    private @Nullable Predicate<Event> functionOf(Subscriber one) {
        Predicate<Event> ofQueue = childFilter.function();
        if (!one.hasFunction()) {
            return ofQueue;
        }
        return ofQueue == null ? one::accepts : ofQueue.and(one::accepts);
    }

    private void fallBehind(Subscriber one, LogRecord record, State why) {
        if (record.position() < requeuedBelow) {
            blocks.put(
                    List.of(one.no(), record.entityNo()),
                    new Block(one.no(), record.entityNo(), 0, false, "requeued events wait for their turn"));
            undecided.add(item(one, record));
        } else {
            lagging.put(one.no(), new Behind(one.no(), record.position(), why, one.change(), 0, null));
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
                .map(one -> new Behind(
                        one.instance(),
                        Math.min(one.position(), cursor),
                        one.state(),
                        one.change(),
                        one.attempts(),
                        one.cause()))
                .toList();
    }

    /** Returns the changes to blocked entities. */
    Blocks.Changes blocks() {
        return new Blocks.Changes(List.copyOf(blocks.values()), undecided, decided);
    }

    /** Returns the failures of filter functions. */
    List<Failure> failures() {
        return failures;
    }
}
