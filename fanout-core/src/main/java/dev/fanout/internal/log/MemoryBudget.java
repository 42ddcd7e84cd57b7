// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.log;

import dev.fanout.Settings;
import dev.fanout.internal.store.LogRecord;
import java.util.List;

/**
 * Divides {@link Settings#memoryBytes()}: a sixteenth for the shared {@link LogCache}, and the rest evenly among the
 * cursors, as a limit on their batches.
 *
 * <p>Shares are fixed instead of being acquired as permits, because a hanging child would keep its permits and block
 * the others. The divisor is the number of cursors that the node may have to run, so that it has room for those of a
 * failed node.
 *
 * <p>Thread-safe.
 */
public final class MemoryBudget {

    /** Estimated bytes per record, excluding the payload. */
    private static final int OVERHEAD = 256;

    private static final int SHARED_PART = 16;

    private final Settings settings;
    private volatile int cursors = 1;

    /** Creates a budget for one cursor. */
    public MemoryBudget(Settings settings) {
        this.settings = settings;
    }

    /** Sets the number of cursors that the node may have to run. A batch in flight keeps its size. */
    public void divideAmong(int count) {
        cursors = Math.max(1, count);
    }

    /** Returns the maximum payload bytes of a batch. */
    public int maxBatchBytes() {
        return (int) Math.max(1, Math.min(settings.slabBytes(), share()));
    }

    /** Returns the maximum records of a batch. Records without a payload use memory too. */
    public int maxBatchRecords() {
        return (int) Math.max(1, Math.min(settings.slabRecords(), share() / OVERHEAD));
    }

    /**
     * Returns whether a cursor has room for three such batches: one that it checkpoints, one that it delivers and one
     * that it reads.
     */
    public boolean fitsPipeline(List<LogRecord> batch) {
        return 3 * weight(batch) <= perCursor();
    }

    /** Returns the bytes per batch. Two batches fit into the shared cache. */
    private long share() {
        return Math.min(shared(settings) / 2, perCursor());
    }

    private long perCursor() {
        return (settings.memoryBytes() - shared(settings)) / cursors;
    }

    static long shared(Settings settings) {
        return settings.memoryBytes() / SHARED_PART;
    }

    static long weight(List<LogRecord> records) {
        long sum = 0;
        for (LogRecord record : records) {
            sum += (long) record.size() + OVERHEAD;
        }
        return sum;
    }
}
