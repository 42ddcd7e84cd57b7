// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.spi.Cursors.Earlier;
import dev.fanout.spi.Layout.Attachment;
import dev.fanout.testkit.memory.CursorTable.Place;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Tracks previous attachments whose gates are still needed, by successor and up to which position. A child that needs a
 * rebuild may need any of them again, regardless of its cursor position.
 */
final class PredecessorTable {

    private final Map<Place, Map<Integer, Long>> untils = new HashMap<>();
    private final CursorTable cursors;
    private final LayoutTable layout;
    private final Journal journal;

    PredecessorTable(Journal journal, CursorTable cursors, LayoutTable layout) {
        this.journal = journal;
        this.cursors = cursors;
        this.layout = layout;
    }

    /** Makes an attachment the successor of {@code before} and of the predecessors that {@code before} still needs. */
    void follow(Attachment before, Attachment attachment, int partition, long head) {
        Place place = new Place(attachment.no(), partition);
        Map<Integer, Long> all = new TreeMap<>(of(new Place(before.no(), partition)));
        all.put(before.no(), head);
        all.values().removeIf(until -> isPassed(place, until));
        if (!all.isEmpty()) {
            journal.put(untils, place, all);
        }
    }

    private boolean isPassed(Place place, long until) {
        return until <= cursors.cursor(place).position() && !needsRebuild(place.attachment());
    }

    private boolean needsRebuild(int attachment) {
        return layout.children().stream()
                .anyMatch(child -> child.attachment().no() == attachment && child.needsRebuild());
    }

    private Map<Integer, Long> of(Place place) {
        return untils.getOrDefault(place, Map.of());
    }

    Earlier earlier(Attachment attachment, int partition, Collection<Long> entities) {
        long until = 0;
        Map<Long, Long> versions = new HashMap<>();
        for (Map.Entry<Integer, Long> before :
                of(new Place(attachment.no(), partition)).entrySet()) {
            until = needsRebuild(attachment.no()) ? Long.MAX_VALUE : Math.max(until, before.getValue());
            for (long entity : entities) {
                cursors.gate(before.getKey(), entity).ifPresent(version -> versions.merge(entity, version, Math::max));
            }
        }
        return new Earlier(until, versions);
    }

    /** Deletes predecessors that are no longer needed. */
    long sweep() {
        long rows = 0;
        for (Place place : List.copyOf(untils.keySet())) {
            Map<Integer, Long> left = new TreeMap<>(of(place));
            left.values().removeIf(until -> layout.isOver(place.attachment()) || isPassed(place, until));
            rows += of(place).size() - left.size();
            if (left.isEmpty()) {
                journal.remove(untils, place);
            } else if (!left.equals(of(place))) {
                journal.put(untils, place, left);
            }
        }
        return rows;
    }

    boolean isNeeded(int attachment) {
        return untils.values().stream().anyMatch(before -> before.containsKey(attachment));
    }
}
