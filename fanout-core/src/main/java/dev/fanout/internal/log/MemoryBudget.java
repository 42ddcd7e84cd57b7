// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.log;

import dev.fanout.Settings;
import dev.fanout.spi.LogRecord;

/**
 * Divides {@link Settings#memoryBytes()}: a sixteenth for the records that cursors share ({@link LogCache}), and the rest evenly among
 * the cursors, as the size of their slabs.
 *
 * <p>Shares are fixed, and not permits that are taken and given back: a child that hangs would keep its permits, and others would wait
 * for it. They are counted by the cursors that the node may have to run, so that it has room for those of a node that dies.
 *
 * <p>Safe for use by many threads.
 */
public final class MemoryBudget {

    /** What a record weighs besides its payload, roughly. */
    private static final int OVERHEAD = 256;

    private static final int SHARED_PART = 16;

    private final Settings settings;
    private volatile int cursors = 1;

    /**
     * Makes the budget of a node with one cursor.
     *
     * @param settings the numbers
     */
    public MemoryBudget(Settings settings) {
        this.settings = settings;
    }

    /**
     * Divides it anew. A slab that is being delivered keeps its size.
     *
     * @param count how many cursors the node may have to run
     */
    public void divideAmong(int count) {
        cursors = Math.max(1, count);
    }

    /** {@return how many bytes of payload a slab may hold} */
    public int slabBytes() {
        return (int) Math.max(1, Math.min(settings.slabBytes(), share()));
    }

    /** How many records a slab may hold: those without a payload take room, too. */
    public int slabRecords() {
        return (int) Math.max(1, Math.min(settings.slabRecords(), share() / OVERHEAD));
    }

    /** How many of the {@link Settings#slabRecords()} places of a slab a record takes, for those who collect records one by one. */
    public int places(LogRecord record) {
        long places = 1 + (weight(record) * settings.slabRecords() - 1) / slabBytes();
        return (int) Math.min(places, settings.slabRecords());
    }

    /** Two slabs fit into what is shared, or none could be read ahead. */
    private long share() {
        long shared = shared(settings);
        return Math.min(shared / 2, (settings.memoryBytes() - shared) / cursors);
    }

    static long shared(Settings settings) {
        return settings.memoryBytes() / SHARED_PART;
    }

    static long weight(LogRecord record) {
        return (long) record.size() + OVERHEAD;
    }
}
