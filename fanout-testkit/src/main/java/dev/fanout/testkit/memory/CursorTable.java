// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.internal.store.Cursors.Checkpoint;
import dev.fanout.internal.store.Cursors.Counts;
import dev.fanout.internal.store.Cursors.Cursor;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.StaleStateException;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.IntPredicate;

/**
 * Stores cursors and gates. Keeps only a cursor's latest checkpoint, and all gate rows until the cursor passes them.
 */
final class CursorTable {

    private final Map<CursorKey, Cursor> cursors = new HashMap<>();
    private final Map<GateKey, SortedSet<Long>> gates = new HashMap<>();
    private final UndoLog undoLog;

    CursorTable(UndoLog undoLog) {
        this.undoLog = undoLog;
    }

    record CursorKey(int attachment, int partition) {}

    private record GateKey(int attachment, long entity) {}

    boolean hasGates(int attachment) {
        return gates.keySet().stream().anyMatch(key -> key.attachment() == attachment);
    }

    void attach(Layout.Attachment attachment, int partition, long position) {
        undoLog.put(cursors, new CursorKey(attachment.no(), partition), new Cursor(0, position, Counts.NONE));
    }

    Cursor cursor(Layout.Attachment attachment, int partition) {
        return cursor(new CursorKey(attachment.no(), partition));
    }

    Cursor cursor(CursorKey cursorKey) {
        return cursors.getOrDefault(cursorKey, Cursor.START);
    }

    void rewind(CursorKey cursorKey, long end) {
        rewind(cursorKey, end, 0);
    }

    /** Also takes events that the cursor will park again off its count. */
    void rewind(CursorKey cursorKey, long end, long unplaced) {
        Cursor known = cursor(cursorKey);
        undoLog.put(cursors, cursorKey, known.next(end, new Counts(0, 0, 0, 0, -unplaced, 0, 0)));
    }

    OptionalLong gate(Layout.Attachment attachment, long entity) {
        return gate(attachment.no(), entity);
    }

    OptionalLong gate(int attachment, long entity) {
        SortedSet<Long> versions = gates.get(new GateKey(attachment, entity));
        return versions == null || versions.isEmpty() ? OptionalLong.empty() : OptionalLong.of(versions.last());
    }

    /** Returns the highest applied version of each entity numbered above {@code after}. */
    SortedMap<Long, Long> gates(Layout.Attachment attachment, long after) {
        SortedMap<Long, Long> found = new TreeMap<>();
        gates.forEach((gateKey, versions) -> {
            if (gateKey.attachment() == attachment.no() && gateKey.entity() > after && !versions.isEmpty()) {
                found.put(gateKey.entity(), versions.last());
            }
        });
        return found;
    }

    /** Rejects a write that is not based on the latest checkpoint. */
    void check(int attachment, int partition, Cursor from) {
        Cursor head = cursor(new CursorKey(attachment, partition));
        if (head.step() != from.step() || head.position() != from.position()) {
            throw new StaleStateException("the cursor of attachment " + attachment + ", partition " + partition
                    + " is at checkpoint " + head.step() + ", position " + head.position() + ", not at checkpoint "
                    + from.step()
                    + ", position " + from.position() + "; nothing was written");
        }
    }

    void advance(Checkpoint checkpoint) {
        Layout.Attachment attachment = checkpoint.attachment();
        undoLog.put(cursors, new CursorKey(attachment.no(), checkpoint.partition()), checkpoint.to());
        checkpoint
                .passed()
                .forEach((entity, version) -> change(attachment, entity, versions -> versions.remove(version)));
        recordApplied(attachment, checkpoint.gates());
    }

    void recordApplied(Layout.Attachment attachment, Map<Long, Long> applied) {
        applied.forEach((entity, version) -> change(attachment, entity, versions -> versions.add(version)));
    }

    /** Deletes the rows of ended attachments. */
    long sweep(IntPredicate ended) {
        return undoLog.removeIf(cursors, cursorKey -> ended.test(cursorKey.attachment()))
                + undoLog.removeIf(gates, gateKey -> ended.test(gateKey.attachment()));
    }

    void removeGate(Layout.Attachment attachment, long entity, long version) {
        change(attachment, entity, versions -> versions.remove(version));
    }

    private void change(Layout.Attachment attachment, long entity, Consumer<SortedSet<Long>> change) {
        GateKey gateKey = new GateKey(attachment.no(), entity);
        SortedSet<Long> versions = new TreeSet<>(gates.getOrDefault(gateKey, Collections.emptySortedSet()));
        change.accept(versions);
        undoLog.put(gates, gateKey, versions);
    }
}
