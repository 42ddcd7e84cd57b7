// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.dispatch;

import dev.fanout.internal.delivery.CursorState;
import dev.fanout.internal.delivery.Disposition;
import dev.fanout.internal.store.Cursors.Checkpoint;
import dev.fanout.internal.store.Cursors.Counts;
import dev.fanout.internal.store.Cursors.Forward;
import dev.fanout.internal.store.Cursors.Freed;
import dev.fanout.internal.store.Cursors.GivenUp;
import dev.fanout.internal.store.Cursors.ParkedRecord;
import dev.fanout.internal.store.Cursors.Parking;
import dev.fanout.internal.store.EventOutcome;
import dev.fanout.internal.store.LogRecord;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The content of one checkpoint. The cursor advances over the settled positions up to the first unsettled one. Gates
 * prevent the redelivery of the records that are settled beyond it.
 */
public final class CheckpointContent {

    final List<Slot> slots;
    final SettledRanges added = new SettledRanges();

    /** The changes to the counts of positions that were counted as parked. */
    final NavigableMap<Long, Counts> corrections = new TreeMap<>();

    /** The highest acknowledged version of each entity. */
    final Map<Long, Long> gates = new HashMap<>();

    private final List<LogRecord> acknowledged = new ArrayList<>();
    private final List<Slot> fallbacks = new ArrayList<>(0);
    private final Map<Long, Long> replacedGates = new HashMap<>();

    /** The stored gates that have kept a record from being delivered. */
    private final Map<Long, Long> usedGates = new HashMap<>();

    private final Parking parking;
    long position;
    private Counts counts = Counts.NONE;

    /**
     * Computes a checkpoint, and changes none of its arguments.
     *
     * @param ahead what earlier checkpoints have settled ahead of the cursor
     * @param entities the changes to parked entities, without their events
     */
    CheckpointContent(
            long cursor, SettledRanges ahead, List<Slot> slots, Map<Long, EntityQueue> queues, Parking entities) {
        this.slots = slots;
        List<ParkedRecord> parked = new ArrayList<>();
        List<GivenUp> givenUp = new ArrayList<>(0);
        Map<Long, Long> released = new HashMap<>();
        for (Slot slot : slots) {
            LogRecord record = slot.record;
            if (slot.needs != Slot.Needs.NO_CALL
                    && (slot.disposition == Disposition.APPLIED || slot.disposition == Disposition.SKIPPED)) {
                gates.merge(record.entityNo(), record.event().version(), Math::max);
                acknowledged.add(record);
                if (slot.fallbackCause() != null) {
                    fallbacks.add(slot);
                    givenUp.add(slot.givenUp(EventOutcome.State.FELL_BACK));
                }
            } else if (slot.disposition == Disposition.DISCARDED) {
                givenUp.add(slot.givenUp(EventOutcome.State.DISCARDED));
            } else if (slot.disposition == Disposition.PARKED) {
                parked.add(ParkedRecord.of(record));
            } else if (slot.disposition == Disposition.GATED) {
                putStoredGate(queues.get(record.entityNo()), usedGates);
            }
            if (!slot.isRedelivery()) {
                added.add(record.position(), record.position() + 1, slot.disposition.asCounts());
            } else if (slot.source == Slot.Source.PARKED) {
                released.merge(record.entityNo(), record.event().version(), Math::max);
                recount(record.position(), slot.disposition.asCounts(), cursor, ahead);
            }
        }
        gates.keySet().forEach(entity -> putStoredGate(queues.get(entity), replacedGates));
        List<Freed> freed = new ArrayList<>(entities.freed());
        released.forEach((entity, version) -> freed.add(new Freed(entity, version, false)));
        this.parking = new Parking(entities.blocked(), parked, freed, givenUp);
        advance(cursor, ahead);
    }

    private static void putStoredGate(@Nullable EntityQueue entity, Map<Long, Long> into) {
        if (entity != null && entity.storedVersion > 0) {
            into.put(entity.entityNo, entity.storedVersion);
        }
    }

    /** Counts a released event. The cursor never reaches one that a rebuild has parked. */
    private void recount(long at, Counts outcome, long cursor, SettledRanges ahead) {
        if (at < cursor || ahead.containing(at) != null) {
            corrections.merge(at, outcome.minus(Disposition.PARKED.asCounts()), Counts::plus);
        } else if (at < ParkedRecord.OF_HISTORY) {
            added.add(at, at + 1, outcome);
        }
    }

    private void advance(long cursor, SettledRanges ahead) {
        position = cursor;
        while (true) {
            SettledRanges.Range range = ahead.containing(position);
            range = range == null ? added.containing(position) : range;
            if (range == null) {
                break;
            }
            position = range.end();
            counts = counts.plus(range.counts());
        }
        corrections.forEach((at, change) -> counts = at < position ? counts.plus(change) : counts);
    }

    /** Returns the checkpoint for the store, which must find {@code last} in the log. Runs no query. */
    public Checkpoint toAdvance(CursorState state, List<Forward> forwarded, Optional<LogRecord> last) {
        return state.advance(from -> from.next(position, counts), gates, replacedGates, parking, forwarded, last);
    }

    /** Like {@link #toAdvance}, if the calls have stored their gates. The checkpoint confirms all gates that it relies on. */
    public Checkpoint toConfirmingAdvance(CursorState state, Optional<LogRecord> last) {
        Map<Long, Long> confirmed = new HashMap<>(usedGates);
        gates.forEach((entity, version) -> confirmed.merge(entity, version, Math::max));
        return state.advance(from -> from.next(position, counts), confirmed, confirmed, parking, List.of(), last);
    }

    public Map<Long, Long> gates() {
        return gates;
    }

    public Parking parking() {
        return parking;
    }

    /** Returns the acknowledged events that a fallback has handled. */
    public List<Slot> fallbacks() {
        return fallbacks;
    }

    public List<LogRecord> acknowledged() {
        return acknowledged;
    }

    /**
     * Returns the last covered record of each read of the log, in log order. MUST include records that the cursor only
     * passes, such as filtered ones: a crash may have undone their publication, and other records then take their
     * positions.
     */
    public List<LogRecord> pageEnds() {
        return pageEnds(slots);
    }

    static List<LogRecord> pageEnds(List<Slot> slots) {
        IdentityHashMap<Slot.Page, LogRecord> ends = new IdentityHashMap<>();
        for (Slot slot : slots) {
            if (!slot.isRedelivery()) {
                ends.merge(slot.page, slot.record, (a, b) -> a.position() > b.position() ? a : b);
            }
        }
        return ends.values().stream()
                .sorted(Comparator.comparingLong(LogRecord::position))
                .toList();
    }
}
