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
 * What a slow child that tenants share is handed in one step, {@link CallSizer} by portion. Who comes meanwhile joins in, and waits
 * neither for the rest nor for the end of the step, when the cursor is written.
 *
 * <p>If others came all the time, and each went first, whoever has a backlog would never get on. So nobody joins before the one who was
 * next the last time has had something, in a second call at the earliest. And a turn lasts at least as long as a step takes besides: else most of the child's time would
 * go into that.
 */
public final class TimeSlice implements Iterator<List<Due>> {

    /** How long it lasts: a close, or a newcomer that can't be seen, waits no longer. */
    private static final long LONGEST = Duration.ofMillis(50).toNanos();

    /** Of how many events a newcomer finds the gates being written. */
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
     * Begins a turn.
     *
     * @param due events in the order in which to hand them over
     * @param callSizer how many at once
     * @param besides how many nanoseconds a step takes besides
     * @param joined is given what is left of them, and returns what is to be done now that others have come: the very same if nobody
     *     has, and nothing if the turn has to end
     * @param platform the clock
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
            // MUST NOT end the step without what was delivered being written; the next one meets it, too
            return List.of();
        }
    }

    /** Others don't wait for what one tenant has beyond them: it is no part of a portion of theirs. */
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
