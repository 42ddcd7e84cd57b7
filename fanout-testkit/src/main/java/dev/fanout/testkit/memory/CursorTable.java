// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.spi.Cursors.Advance;
import dev.fanout.spi.Cursors.Counts;
import dev.fanout.spi.Cursors.Cursor;
import dev.fanout.spi.ForgottenException;
import dev.fanout.spi.Layout;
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

    private final Map<Place, Cursor> cursors = new HashMap<>();
    private final Map<Gate, SortedSet<Long>> gates = new HashMap<>();
    private final Journal journal;

    CursorTable(Journal journal) {
        this.journal = journal;
    }

    record Place(int attachment, int partition) {}

    private record Gate(int attachment, long entity) {}

    void attach(Layout.Attachment attachment, int partition, long position) {
        journal.put(cursors, new Place(attachment.no(), partition), new Cursor(0, position, Counts.NONE));
    }

    Cursor cursor(Layout.Attachment attachment, int partition) {
        return cursor(new Place(attachment.no(), partition));
    }

    Cursor cursor(Place place) {
        return cursors.getOrDefault(place, Cursor.START);
    }

    void pullBack(Place place, long end) {
        Cursor known = cursor(place);
        journal.put(cursors, place, new Cursor(known.step() + 1, end, known.counts()));
    }

    OptionalLong gate(Layout.Attachment attachment, long entity) {
        return gate(attachment.no(), entity);
    }

    OptionalLong gate(int attachment, long entity) {
        SortedSet<Long> versions = gates.get(new Gate(attachment, entity));
        return versions == null || versions.isEmpty() ? OptionalLong.empty() : OptionalLong.of(versions.last());
    }

    /** Returns the highest applied version of each entity numbered above {@code after}. */
    SortedMap<Long, Long> gates(Layout.Attachment attachment, long after) {
        SortedMap<Long, Long> found = new TreeMap<>();
        gates.forEach((gate, versions) -> {
            if (gate.attachment() == attachment.no() && gate.entity() > after && !versions.isEmpty()) {
                found.put(gate.entity(), versions.last());
            }
        });
        return found;
    }

    /** Rejects a write that is not based on the latest checkpoint. */
    void check(int attachment, int partition, Cursor from) {
        Cursor head = cursor(new Place(attachment, partition));
        if (head.step() != from.step() || head.position() != from.position()) {
            throw new ForgottenException("the cursor of attachment " + attachment + ", partition " + partition
                    + " stands at step " + head.step() + ", position " + head.position() + ", and not at " + from.step()
                    + ", " + from.position() + "; nothing was written");
        }
    }

    void advance(Advance step) {
        Layout.Attachment attachment = step.attachment();
        journal.put(cursors, new Place(attachment.no(), step.partition()), step.to());
        step.passed().forEach((entity, version) -> change(attachment, entity, versions -> versions.remove(version)));
        note(attachment, step.gates());
    }

    void note(Layout.Attachment attachment, Map<Long, Long> applied) {
        applied.forEach((entity, version) -> change(attachment, entity, versions -> versions.add(version)));
    }

    /** Deletes the rows of ended attachments. */
    long sweep(IntPredicate over) {
        return journal.removeIf(cursors, place -> over.test(place.attachment()))
                + journal.removeIf(gates, gate -> over.test(gate.attachment()));
    }

    private void change(Layout.Attachment attachment, long entity, Consumer<SortedSet<Long>> change) {
        Gate gate = new Gate(attachment.no(), entity);
        SortedSet<Long> versions = new TreeSet<>(gates.getOrDefault(gate, Collections.emptySortedSet()));
        change.accept(versions);
        journal.put(gates, gate, versions);
    }
}
