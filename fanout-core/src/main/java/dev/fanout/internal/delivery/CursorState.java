// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.delivery;

import dev.fanout.FanoutException;
import dev.fanout.internal.store.Cursors;
import dev.fanout.internal.store.Cursors.Blocked;
import dev.fanout.internal.store.Cursors.Checkpoint;
import dev.fanout.internal.store.Cursors.Counts;
import dev.fanout.internal.store.Cursors.Cursor;
import dev.fanout.internal.store.Cursors.Forward;
import dev.fanout.internal.store.Cursors.Freed;
import dev.fanout.internal.store.Cursors.Gate;
import dev.fanout.internal.store.Cursors.ParkedRecord;
import dev.fanout.internal.store.Cursors.Parking;
import dev.fanout.internal.store.FencedException;
import dev.fanout.internal.store.GateCommits;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.LogRecord;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Caches what the owner of a partition wrote under its lease: the cursor and the gates. */
public final class CursorState {

    private final OwnedPartition owned;
    private final Attachment attachment;
    private final Cursors<?> cursors;
    private final GateCache gates;

    private int invalidations;
    private volatile @Nullable Cursor at;
    private volatile long position;

    public CursorState(OwnedPartition owned) {
        this.owned = owned;
        this.attachment = owned.attachment();
        this.cursors = owned.store().cursors();
        this.gates = new GateCache(owned.settings().slabRecords(), () -> cursors.gateBound(attachment));
    }

    /** Returns the cursor, loading it if necessary. */
    public Cursor cursor() {
        Cursor known = at;
        if (known == null) {
            known = cursors.cursor(attachment, partition());
            at = known;
            position = known.position();
        }
        return known;
    }

    public int partition() {
        return owned.number();
    }

    /** Returns the last known position. Any thread may call this. */
    public long position() {
        return position;
    }

    /** Returns the gates of the given entities, loading those that are not cached. */
    public Map<Long, Gate> gates(Collection<Long> entities) {
        return gates.of(entities, some -> cursors.gates(attachment, some));
    }

    /**
     * Builds a write from the current cursor to another. The cursor must already be loaded: a transactional delivery calls
     * this while it holds a connection, and the pool may never supply another. {@link Checkpoint} describes the parameters.
     */
    public Checkpoint advance(
            UnaryOperator<Cursor> to,
            Map<Long, Long> newer,
            Map<Long, Long> replaced,
            Parking parking,
            List<Forward> forwarded,
            Optional<LogRecord> last) {
        Cursor from = cursor();
        return new Checkpoint(
                owned.lease(),
                attachment,
                partition(),
                from,
                to.apply(from),
                newer,
                replaced,
                parking,
                forwarded,
                last);
    }

    /** Returns a counter that {@link #invalidate} increments, so that dependent caches can invalidate themselves. */
    public int invalidations() {
        return invalidations;
    }

    /** Builds a checkpoint that does not move the cursor, to fence other writes. */
    public Checkpoint emptyCheckpoint() {
        UnaryOperator<Cursor> inPlace = from -> from.next(from.position(), Counts.NONE);
        return advance(inPlace, Map.of(), Map.of(), Parking.NONE, List.of(), Optional.empty());
    }

    /** Writes a checkpoint and updates the cached state. */
    public void write(Checkpoint checkpoint) {
        writeWithoutCaching(checkpoint);
        written(checkpoint, checkpoint.gates());
    }

    /**
     * Writes a checkpoint without updating the cached state. If it is fenced because the attachment has ended, records
     * the delivered versions for the succeeding attachment.
     */
    public void writeWithoutCaching(Checkpoint checkpoint) {
        try {
            cursors.advance(checkpoint);
        } catch (FencedException stale) {
            try {
                if (!GateCommits.withoutConfirmed(checkpoint).gates().isEmpty()) {
                    cursors.delivered(attachment, checkpoint.gates());
                }
            } catch (FanoutException failure) {
                // Redelivered events then count as new, as after any lost lease.
                stale.addSuppressed(failure);
            }
            throw stale;
        }
    }

    /** Updates the cached state with a committed checkpoint, and with the versions that were applied since the last one. */
    public void written(Checkpoint checkpoint, Map<Long, Long> applied) {
        at = checkpoint.to();
        position = checkpoint.to().position();
        gates.applied(applied);
        Parking parking = checkpoint.parking();
        gates.evict(parking.blocked().stream().map(Blocked::entityNo).toList());
        gates.evict(parking.parked().stream().map(ParkedRecord::entityNo).toList());
        gates.evict(parking.freed().stream().map(Freed::entityNo).toList());
    }

    /** Trims the gate cache after a step, given the number of cursors that share the node's memory. */
    public void trimCache(int cursors) {
        gates.trim(cursors);
    }

    /** Reloads the cursor and drops the cached gates. Returns whether the stored cursor equals the cached one. */
    public boolean reloadAndCompare() {
        Cursor cached = at;
        Cursor stored = cursors.cursor(attachment, partition());
        gates.clear();
        // A running call MUST keep the old checkpoint, so that the store refuses its commit.
        at = cached == null ? stored : cached;
        position = stored.position();
        return cached == null || cached.equals(stored);
    }

    /** Drops all cached state. */
    public void invalidate() {
        invalidations++;
        at = null;
        gates.clear();
    }

    public Gate gate(long entity) {
        return gates(Set.of(entity)).getOrDefault(entity, Gate.OPEN);
    }
}
