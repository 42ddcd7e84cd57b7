// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.lookahead;

import dev.fanout.internal.delivery.BatchPlan.Due;
import dev.fanout.spi.Platform;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.function.UnaryOperator;

/**
 * Supplies the calls of one step for a slow child that tenants share, sized by a {@link ProjectionCallSizer}. Events that arrive
 * meanwhile join the slice, so they wait neither for the remaining events nor for the checkpoint.
 *
 * <p>A steady flow of arrivals could starve a tenant with a backlog. After a join, the next one therefore waits for at
 * least two calls, and until the displaced tenant has been served. A slice lasts at least as long as the overhead of a
 * step, so that overhead does not dominate the child's time.
 */
public final class TenantFairCallIterator implements Iterator<List<Due>> {

    /**
     * Target duration of a slice. It bounds the wait of a shutdown, and of new events that the lookahead cannot see.
     */
    private static final long TARGET_NANOS = Duration.ofMillis(50).toNanos();

    /** Target event count of a slice. It bounds the checkpoint write that a new event may have to wait for. */
    private static final int TARGET_EVENTS = 128;

    private final ProjectionCallSizer projectionCallSizer;
    private final long minNanos;
    private final UnaryOperator<List<Due>> mergeArrivals;
    private final Platform platform;
    private final long begun;
    private List<Due> due;
    private int trailingRunStart;
    private int next;
    private int nextJoinIndex;
    private int callsBeforeJoin;
    private int deliveredCount;
    private int inFlight;
    private long since;

    /**
     * Starts a slice.
     *
     * @param due the events, in delivery order
     * @param overheadNanos the overhead of a step, in nanoseconds
     * @param mergeArrivals merges new arrivals into the remaining events. Returns the same list if there are none, and an
     *     empty list to end the slice
     */
    public TenantFairCallIterator(
            List<Due> due,
            ProjectionCallSizer projectionCallSizer,
            long overheadNanos,
            UnaryOperator<List<Due>> mergeArrivals,
            Platform platform) {
        this.due = due;
        this.trailingRunStart = TenantInterleaver.trailingRunStart(due);
        this.callsBeforeJoin = trailingRunStart == 0 ? 1 : 2;
        this.projectionCallSizer = projectionCallSizer;
        this.minNanos = overheadNanos + projectionCallSizer.singleEventNanos();
        this.mergeArrivals = mergeArrivals;
        this.platform = platform;
        this.begun = platform.nanoTime();
    }

    @Override
    public boolean hasNext() {
        if (inFlight > 0) {
            projectionCallSizer.recordDuration(inFlight, platform.nanoTime() - since);
            inFlight = 0;
        }
        if (deliveredCount > 0 && next < due.size()) {
            if (isOver()) {
                return false;
            }
            if (next >= nextJoinIndex && callsBeforeJoin <= 0) {
                join();
            }
        }
        return next < due.size();
    }

    private boolean isOver() {
        long worked = platform.nanoTime() - begun;
        return worked >= minNanos && (worked >= TARGET_NANOS || deliveredCount >= TARGET_EVENTS);
    }

    private void join() {
        List<Due> left = due.subList(next, due.size());
        List<Due> order = orderOf(left);
        if (order != left) {
            String displaced = TenantInterleaver.tenant(left.get(0));
            due = order;
            trailingRunStart = TenantInterleaver.trailingRunStart(order);
            next = 0;
            callsBeforeJoin = 2;
            nextJoinIndex = 1;
            while (nextJoinIndex < due.size()
                    && !TenantInterleaver.tenant(due.get(nextJoinIndex - 1)).equals(displaced)) {
                nextJoinIndex++;
            }
        }
    }

    private List<Due> orderOf(List<Due> left) {
        try {
            return mergeArrivals.apply(left);
        } catch (RuntimeException | OutOfMemoryError failure) {
            // MUST NOT abort the step before delivered events are checkpointed. The next step hits the same failure.
            return List.of();
        }
    }

    /**
     * Returns the events of the next call. A trailing run of one tenant's events never shares a call with earlier
     * events.
     */
    @Override
    public List<Due> next() {
        if (next == due.size()) {
            throw new NoSuchElementException();
        }
        int first = next;
        next = Math.min(first + projectionCallSizer.size(), first < trailingRunStart ? trailingRunStart : due.size());
        inFlight = next - first;
        deliveredCount += inFlight;
        callsBeforeJoin--;
        since = platform.nanoTime();
        return due.subList(first, next);
    }
}
