// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.delivery;

import dev.fanout.FanoutException;
import dev.fanout.spi.Cursors;
import dev.fanout.spi.Cursors.Advance;
import dev.fanout.spi.Cursors.Aside;
import dev.fanout.spi.Cursors.Blocked;
import dev.fanout.spi.Cursors.Counts;
import dev.fanout.spi.Cursors.Cursor;
import dev.fanout.spi.Cursors.Forward;
import dev.fanout.spi.Cursors.Freed;
import dev.fanout.spi.Cursors.Gate;
import dev.fanout.spi.Cursors.Parking;
import dev.fanout.spi.FencedException;
import dev.fanout.spi.Layout.Attachment;
import dev.fanout.spi.Lease;
import dev.fanout.spi.LogRecord;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Caches what the owner of a partition wrote under its lease: the cursor, the gates and the records settled ahead of
 * the cursor. All of it can be recovered from the store, except a {@link PendingCheckpoint}, which the cursor and the
 * gates include as if it were written.
 *
 * @param <T> the transaction handle of the store
 */
public final class CursorState<T> {

    private final Lease lease;
    private final Attachment attachment;
    private final int partition;
    private final Cursors<T> cursors;
    private final GateCache gates;
    private final Map<Long, Disposition> ahead = new HashMap<>();

    private int invalidations;
    private @Nullable Cursor at;
    private @Nullable PendingCheckpoint pending;
    private volatile long position;

    public CursorState(Lease lease, Attachment attachment, int partition, Cursors<T> cursors, int batchSize) {
        this.lease = lease;
        this.attachment = attachment;
        this.partition = partition;
        this.cursors = cursors;
        this.gates = new GateCache(batchSize, () -> cursors.gateBound(attachment));
    }

    /** Returns the cursor, loading it if necessary. */
    public Cursor cursor() {
        Cursor known = at;
        if (known == null) {
            known = cursors.cursor(attachment, partition);
            at = known;
            position = known.position();
        }
        return known;
    }

    public int partition() {
        return partition;
    }

    /** Returns the last known position. Any thread may call this. */
    public long position() {
        return position;
    }

    /** Returns the gates of the given entities, loading those that are not cached. */
    public Map<Long, Gate> gates(Collection<Long> entities) {
        return gates.of(entities, this::loadGates);
    }

    /** MUST prefer pending versions, which the cache may have evicted: the store's are older. */
    private Map<Long, Gate> loadGates(Collection<Long> entities) {
        Map<Long, Gate> stored = cursors.gates(attachment, entities);
        PendingCheckpoint unwritten = pending;
        if (unwritten == null) {
            return stored;
        }
        Map<Long, Gate> current = new HashMap<>(stored);
        for (Long entity : entities) {
            Long version = unwritten.gates().get(entity);
            if (version != null) {
                current.put(entity, new Gate(version, false));
            }
        }
        return current;
    }

    /** Returns the records settled ahead of the cursor, by position. */
    public Map<Long, Disposition> ahead() {
        return ahead;
    }

    /** Counts the records settled between the cursor and {@code position}, except parked ones. */
    public Counts aheadBefore(long position) {
        Counts counts = Counts.NONE;
        for (Map.Entry<Long, Disposition> one : ahead.entrySet()) {
            if (one.getKey() < position && one.getValue() != Disposition.PARKED) {
                counts = counts.plus(one.getValue().asCounts());
            }
        }
        return counts;
    }

    /**
     * Records the disposition of a record ahead of the cursor. Ignores history records, which the cursor never reaches.
     */
    public void settleAhead(long at, Disposition disposition) {
        if (at < Aside.OF_HISTORY) {
            ahead.put(at, disposition);
        }
    }

    /**
     * Builds a checkpoint that starts at the current cursor. The cursor and the gates must already be loaded: a
     * transactional delivery calls this while it holds a connection, and the pool may never supply another.
     *
     * @param to the new position
     * @param counts the counts to add
     * @param newer the new highest applied version of each entity
     * @param parking the records to park and to release
     * @param forwarded the records to publish to a child stream
     * @param last the last record that the checkpoint settles
     */
    public Advance checkpoint(
            long to,
            Counts counts,
            Map<Long, Long> newer,
            Parking parking,
            List<Forward> forwarded,
            Optional<LogRecord> last) {
        Cursor from = cursor();
        Map<Long, Long> replacedGates = new HashMap<>();
        gates.known(newer.keySet()).forEach((entity, gate) -> {
            if (gate.version() > 0) {
                replacedGates.put(entity, gate.version());
            }
        });
        return new Advance(
                lease,
                attachment,
                partition,
                from,
                from.next(to, counts),
                newer,
                replacedGates,
                parking,
                forwarded,
                last);
    }

    /** Returns a counter that {@link #invalidate} increments, so that dependent caches can invalidate themselves. */
    public int invalidations() {
        return invalidations;
    }

    /** Builds a checkpoint that does not move the cursor, to fence other writes. */
    public Advance emptyCheckpoint() {
        return checkpoint(cursor().position(), Counts.NONE, Map.of(), Parking.NONE, List.of(), Optional.empty());
    }

    /** Writes a checkpoint and updates the cached state. */
    public void write(Advance checkpoint) {
        writeWithoutCaching(checkpoint);
        written(checkpoint);
    }

    /**
     * Writes a checkpoint without updating the cached state. If it is fenced because the attachment has ended, records
     * the delivered versions for the succeeding attachment.
     */
    public void writeWithoutCaching(Advance checkpoint) {
        try {
            cursors.advance(checkpoint);
        } catch (FencedException stale) {
            recordDelivered(checkpoint.gates(), stale);
            throw stale;
        }
    }

    private void recordDelivered(Map<Long, Long> delivered, FencedException stale) {
        try {
            if (!delivered.isEmpty()) {
                cursors.delivered(attachment, delivered);
            }
        } catch (FanoutException failure) {
            // Redelivered events then count as new, as after any lost lease.
            stale.addSuppressed(failure);
        }
    }

    /** Updates the cached state with a committed checkpoint. */
    public void written(Advance checkpoint) {
        at = checkpoint.to();
        position = checkpoint.to().position();
        ahead.keySet().removeIf(settled -> settled < position);
        gates.applied(checkpoint.gates());
        gates.evict(
                checkpoint.parking().blocked().stream().map(Blocked::entityNo).toList());
        gates.evict(checkpoint.parking().parked().stream().map(Aside::entityNo).toList());
        gates.evict(checkpoint.parking().freed().stream().map(Freed::entityNo).toList());
    }

    /**
     * Merges a checkpoint into the pending one, and updates the cached state as if it were written. The caller MUST
     * write the pending checkpoint before any other, and before it reloads the state.
     */
    public PendingCheckpoint defer(Advance checkpoint, List<LogRecord> acknowledged) {
        PendingCheckpoint merged = pending == null ? new PendingCheckpoint(checkpoint) : pending;
        pending = merged;
        merged.add(checkpoint, acknowledged);
        written(checkpoint);
        at = merged.to();
        return merged;
    }

    public boolean hasPending() {
        return pending != null;
    }

    /** Removes the pending checkpoint, if there is one. The caller MUST write it or {@link #invalidate} the state. */
    public @Nullable PendingCheckpoint takePending() {
        PendingCheckpoint taken = pending;
        pending = null;
        return taken;
    }

    /** Trims the gate cache after a step, given the number of cursors that share the node's memory. */
    public void trimCache(int cursors) {
        gates.trim(cursors);
    }

    /** Reloads the cursor and drops the cached gates. Returns whether the stored cursor equals the cached one. */
    public boolean reloadAndCompare() {
        Cursor cached = at;
        Cursor stored = cursors.cursor(attachment, partition);
        reload();
        at = stored;
        position = stored.position();
        return cached == null || cached.equals(stored);
    }

    private void reload() {
        at = null;
        gates.clear();
    }

    /** Drops all cached state, including the records settled ahead of the cursor. */
    public void invalidate() {
        invalidations++;
        reload();
        ahead.clear();
    }

    public Gate gate(long entity) {
        return gates(Set.of(entity)).getOrDefault(entity, Gate.OPEN);
    }
}
