// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.delivery;

import dev.fanout.internal.log.MemoryBudget;
import java.time.Duration;

/**
 * How much a step takes, so that it lasts about a second whatever the projection's speed: a close, a lost lease or a hanging
 * call is then noticed in time, and what a crash repeats stays small. Less for a while after a slab that could not be read.
 *
 * <p>What a step takes whatever its size, such as the refresh of an index or a commit on a busy disk, is not counted: taking less would
 * not shorten it, and at last each record would pay for it alone. Two steps of different size tell how much that is.
 */
public final class SlabSizer {

    private static final long GOAL = Duration.ofSeconds(1).toNanos();

    /** Within that, two records are tried: one alone would never tell whether it is the record that takes so long. */
    private static final long BEARABLE = 5 * GOAL;

    private final MemoryBudget memoryBudget;
    private int records;
    private int bytes;
    private int lastCount;
    private long lastNanos;
    private long fixed;

    /**
     * Knows nothing of the projection yet.
     *
     * @param memoryBudget how much a step takes at most
     * @param first how many records the first step takes
     */
    public SlabSizer(MemoryBudget memoryBudget, int first) {
        this.memoryBudget = memoryBudget;
        this.records = Math.min(first, memoryBudget.slabRecords());
        this.bytes = memoryBudget.slabBytes();
    }

    public int records() {
        return Math.min(records, memoryBudget.slabRecords());
    }

    public int bytes() {
        return Math.min(bytes, memoryBudget.slabBytes());
    }

    /** Notes how long a step took that took {@code count} records. */
    public void took(int count, long nanos) {
        int mostRecords = memoryBudget.slabRecords();
        bytes = (int) Math.min(2L * bytes, memoryBudget.slabBytes());
        compare(count, nanos);
        long own = nanos - fixed;
        if (own > GOAL) {
            int fewest = own > BEARABLE ? 1 : 2;
            long affordable = Math.min(mostRecords, Math.max(fewest, count * GOAL / own));
            records = (int) Math.min(Math.max(records, fewest), affordable);
        } else if (count >= records) {
            records = (int) Math.min(mostRecords, Math.min(2L * records, count * GOAL / Math.max(own, 1)));
        }
    }

    /** Draws a line through this step and the one before: what it says of a step without records is never more than either took. */
    private void compare(int count, long nanos) {
        fixed = Math.min(fixed, nanos);
        if (count != lastCount && 2 * Math.abs(count - lastCount) < lastCount) {
            // of two that are alike, chance says more than size: wait for one that is not
            return;
        }
        if (lastCount > 0 && count != lastCount) {
            long slope = Math.max(0, (nanos - lastNanos) / (count - lastCount));
            fixed = Math.max(0, Math.min(lastNanos, nanos - slope * count));
        }
        lastCount = count;
        lastNanos = nanos;
    }

    public boolean isSlowest() {
        return records() == 1;
    }

    /** By an eighth, since each try may cost the server a second. */
    public void slower() {
        records = Math.max(records() / 8, 1);
        bytes = Math.max(bytes() / 8, 1);
    }
}
