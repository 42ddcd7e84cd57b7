// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.lookahead;

import dev.fanout.internal.delivery.SlabPlan.Due;
import dev.fanout.spi.Platform;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.function.UnaryOperator;

/**
 * Supplies the calls of one step for a slow child that tenants share, sized by a {@link CallSizer}. Events that arrive
 * meanwhile join the slice, so they wait neither for the remaining events nor for the checkpoint.
 *
 * <p>A steady flow of arrivals could starve a tenant with a backlog. After a join, the next one therefore waits for at
 * least two calls, and until the displaced tenant has been served. A slice lasts at least as long as the overhead of a
 * step, so that overhead does not dominate the child's time.
 */
public final class TimeSlice implements Iterator<List<Due>> {

    /**
     * Target duration of a slice. It bounds the wait of a shutdown, and of new events that the lookahead cannot see.
     */
    private static final long LONGEST = Duration.ofMillis(50).toNanos();

    /** Target event count of a slice. It bounds the checkpoint write that a new event may have to wait for. */
    private static final int MOST = 128;

    private final CallSizer callSizer;
    private final long least;
    private final UnaryOperator<List<Due>> joined;
    private final Platform platform;
    private final long begun;
    private List<Due> due;
    private int alone;
    private int next;
    private int settled;
    private int owed;
    private int passed;
    private int handed;
    private long since;

    /**
     * Starts a slice.
     *
     * @param due the events, in delivery order
     * @param besides the overhead of a step, in nanoseconds
     * @param joined merges new arrivals into the remaining events. Returns the same list if there are none, and an
     *     empty list to end the slice
     */
    public TimeSlice(
            List<Due> due, CallSizer callSizer, long besides, UnaryOperator<List<Due>> joined, Platform platform) {
        this.due = due;
        this.alone = TenantInterleaver.lastOfOne(due);
        this.owed = alone == 0 ? 1 : 2;
        this.callSizer = callSizer;
        this.least = besides + callSizer.alone();
        this.joined = joined;
        this.platform = platform;
        this.begun = platform.nanoTime();
    }

    @Override
    public boolean hasNext() {
        if (handed > 0) {
            callSizer.took(handed, platform.nanoTime() - since);
            handed = 0;
        }
        if (passed > 0 && next < due.size()) {
            if (isOver()) {
                return false;
            }
            if (next >= settled && owed <= 0) {
                join();
            }
        }
        return next < due.size();
    }

    private boolean isOver() {
        long worked = platform.nanoTime() - begun;
        return worked >= least && (worked >= LONGEST || passed >= MOST);
    }

    private void join() {
        List<Due> left = due.subList(next, due.size());
        List<Due> order = orderOf(left);
        if (order != left) {
            String displaced = TenantInterleaver.tenant(left.get(0));
            due = order;
            alone = TenantInterleaver.lastOfOne(order);
            next = 0;
            owed = 2;
            settled = 1;
            while (settled < due.size()
                    && !TenantInterleaver.tenant(due.get(settled - 1)).equals(displaced)) {
                settled++;
            }
        }
    }

    private List<Due> orderOf(List<Due> left) {
        try {
            return joined.apply(left);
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
        next = Math.min(first + callSizer.size(), first < alone ? alone : due.size());
        handed = next - first;
        passed += handed;
        owed--;
        since = platform.nanoTime();
        return due.subList(first, next);
    }
}
