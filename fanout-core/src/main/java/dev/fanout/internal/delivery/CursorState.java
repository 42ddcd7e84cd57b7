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
 * What the owner of a child's partition remembers of what it wrote itself under its lease: cursor, gates, and what is
 * settled ahead of the cursor. All of it can be read again.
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

    private int memory;
    private @Nullable Cursor at;
    private volatile long position;

    public CursorState(Lease lease, Attachment attachment, int partition, Cursors<T> cursors, int slab) {
        this.lease = lease;
        this.attachment = attachment;
        this.partition = partition;
        this.cursors = cursors;
        this.gates = new GateCache(slab);
    }

    /** Where the cursor stands, read where it is not remembered. */
    public Cursor at() {
        Cursor known = at;
        if (known == null) {
            known = cursors.cursor(attachment, partition);
            at = known;
            position = known.position();
        }
        return known;
    }

    /** The partition whose cursor it is. */
    public int partition() {
        return partition;
    }

    /** The position last known, for others to look at. */
    public long position() {
        return position;
    }

    /** Where entities stand. */
    public Map<Long, Gate> gates(Collection<Long> entities) {
        return gates.of(entities, unknown -> cursors.gates(attachment, unknown));
    }

    /** What is settled ahead of the cursor, by position. */
    public Map<Long, Disposition> ahead() {
        return ahead;
    }

    /** What became of records ahead of the cursor and before a position, but for those that are parked. */
    public Counts aheadBefore(long position) {
        Counts counts = Counts.NONE;
        for (Map.Entry<Long, Disposition> one : ahead.entrySet()) {
            if (one.getKey() < position && one.getValue() != Disposition.PARKED) {
                counts = counts.plus(one.getValue().asCounts());
            }
        }
        return counts;
    }

    /** Takes in what became of a record that the cursor has not come to, unless it never will. */
    public void settleAhead(long at, Disposition disposition) {
        if (at < Aside.OF_HISTORY) {
            ahead.put(at, disposition);
        }
    }

    /**
     * Makes a step from where the cursor stands. It reads nothing: a transactional delivery makes it while it holds its
     * connection, and another may never come. So where the entities stand has been looked up before.
     *
     * @param to the new position
     * @param counts what it adds
     * @param newer the new highest versions applied
     * @param parking what is set aside, and what no longer is
     * @param forwarded what goes on to a child stream
     * @param last the last record that it settles
     */
    public Advance step(
            long to,
            Counts counts,
            Map<Long, Long> newer,
            Parking parking,
            List<Forward> forwarded,
            Optional<LogRecord> last) {
        Cursor from = at();
        Map<Long, Long> passed = new HashMap<>();
        gates.known(newer.keySet()).forEach((entity, gate) -> {
            if (gate.version() > 0) {
                passed.put(entity, gate.version());
            }
        });
        return new Advance(
                lease, attachment, partition, from, from.next(to, counts), newer, passed, parking, forwarded, last);
    }

    /** Another number after each time that everything was forgotten: whoever remembers more of the store forgets it, too. */
    public int memory() {
        return memory;
    }

    /** A step that moves nothing, for what is written beside the cursor. */
    public Advance standing() {
        return step(at().position(), Counts.NONE, Map.of(), Parking.NONE, List.of(), Optional.empty());
    }

    /** Writes a step, and takes it in. */
    public void write(Advance step) {
        writeOnly(step);
        written(step);
    }

    /** Writes a step. Where that is refused since the attachment is over, whoever comes after is to know what was delivered. */
    public void writeOnly(Advance step) {
        try {
            cursors.advance(step);
        } catch (FencedException stale) {
            note(step.gates(), stale);
            throw stale;
        }
    }

    private void note(Map<Long, Long> delivered, FencedException stale) {
        try {
            if (!delivered.isEmpty()) {
                cursors.delivered(attachment, delivered);
            }
        } catch (FanoutException unsaid) {
            // what comes again is new then, as after any lost lease
            stale.addSuppressed(unsaid);
        }
    }

    /** Takes in a step that is written. */
    public void written(Advance step) {
        at = step.to();
        position = step.to().position();
        ahead.keySet().removeIf(settled -> settled < position);
        gates.applied(step.gates());
        gates.changed(step.parking().blocked().stream().map(Blocked::entityNo).toList());
        gates.changed(step.parking().parked().stream().map(Aside::entityNo).toList());
        gates.changed(step.parking().freed().stream().map(Freed::entityNo).toList());
    }

    /** Tells that a step is over, and how many cursors share the node's memory. */
    public void rest(int cursors) {
        gates.rest(cursors);
    }

    /** Reads the cursor again, and gates when they are needed. Returns whether the store still has all that was written. */
    public boolean isAsStored() {
        Cursor remembered = at;
        Cursor stored = cursors.cursor(attachment, partition);
        reload();
        at = stored;
        position = stored.position();
        return remembered == null || remembered.equals(stored);
    }

    private void reload() {
        at = null;
        gates.clear();
    }

    /** Forgets everything, also what was settled ahead. */
    public void forget() {
        memory++;
        reload();
        ahead.clear();
    }

    /** The gate of one entity. */
    public Gate gate(long entity) {
        return gates(Set.of(entity)).getOrDefault(entity, Gate.OPEN);
    }
}
