// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.internal.store.Attachments.Stored;
import dev.fanout.internal.store.Cursors.Earlier;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.StreamPartition;
import dev.fanout.testkit.memory.CursorTable.CursorKey;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Tracks previous attachments whose gates are still needed, by successor and up to which position. A child that needs a
 * rebuild may need any of them again, regardless of its cursor position.
 */
final class PredecessorTable {

    /** The end of a range whose previous owner may still deliver, also records that are not published yet. */
    private static final long OPEN = Long.MAX_VALUE;

    private final Map<CursorKey, Map<Integer, Long>> untils = new HashMap<>();
    private final CursorTable cursors;
    private final LayoutTable layout;
    private final LogTable log;
    private final LeaseTable leases;
    private final UndoLog undoLog;

    PredecessorTable(UndoLog undoLog, CursorTable cursors, LayoutTable layout, LogTable log, LeaseTable leases) {
        this.undoLog = undoLog;
        this.cursors = cursors;
        this.layout = layout;
        this.log = log;
        this.leases = leases;
    }

    /** Makes an attachment the successor of {@code before} and of the predecessors that {@code before} still needs. */
    void follow(Attachment before, Attachment attachment, int partition, long head) {
        CursorKey cursorKey = new CursorKey(attachment.no(), partition);
        Map<Integer, Long> all = new TreeMap<>(of(new CursorKey(before.no(), partition)));
        all.put(before.no(), hasRevokedOwner(before, partition) ? OPEN : head);
        all.values().removeIf(until -> isPassed(cursorKey, until));
        if (!all.isEmpty()) {
            undoLog.put(untils, cursorKey, all);
        }
    }

    private boolean hasRevokedOwner(Attachment child, int partition) {
        return Stream.concat(Stream.of(child.child()), child.formerNames().stream())
                .anyMatch(name -> leases.revoked().contains("child/" + name + "/" + partition));
    }

    /** Returns the end of a range whose previous owner has stopped. */
    private long closed(long until, Attachment attachment, int partition) {
        return until == OPEN ? log.head(new StreamPartition(attachment.stream(), partition)) : until;
    }

    private Optional<Attachment> successor(CursorKey cursorKey) {
        return layout.children().stream()
                .map(Stored::attachment)
                .filter(attachment -> attachment.no() == cursorKey.attachment())
                .findFirst();
    }

    private boolean isPassed(CursorKey cursorKey, long until) {
        return until <= cursors.cursor(cursorKey).position() && !needsRebuild(cursorKey.attachment());
    }

    private boolean needsRebuild(int attachment) {
        return layout.children().stream()
                .anyMatch(child -> child.attachment().no() == attachment && child.needsRebuild());
    }

    private Map<Integer, Long> of(CursorKey cursorKey) {
        return untils.getOrDefault(cursorKey, Map.of());
    }

    /** Returns the numbers of an attachment's predecessors in a partition. */
    Set<Integer> of(int attachment, int partition) {
        return of(new CursorKey(attachment, partition)).keySet();
    }

    Earlier earlier(Attachment attachment, int partition, Collection<Long> entities) {
        long until = 0;
        Map<Long, Long> versions = new HashMap<>();
        for (Map.Entry<Integer, Long> before :
                of(new CursorKey(attachment.no(), partition)).entrySet()) {
            until = needsRebuild(attachment.no())
                    ? Long.MAX_VALUE
                    : Math.max(until, closed(before.getValue(), attachment, partition));
            for (long entity : entities) {
                cursors.gate(before.getKey(), entity).ifPresent(version -> versions.merge(entity, version, Math::max));
            }
        }
        return new Earlier(until, versions);
    }

    /** Deletes predecessors that are no longer needed. */
    long sweep() {
        long rows = 0;
        for (CursorKey cursorKey : List.copyOf(untils.keySet())) {
            Map<Integer, Long> left = new TreeMap<>(of(cursorKey));
            successor(cursorKey)
                    .filter(attachment -> !hasRevokedOwner(attachment, cursorKey.partition()))
                    .ifPresent(attachment ->
                            left.replaceAll((before, until) -> closed(until, attachment, cursorKey.partition())));
            left.values().removeIf(until -> layout.hasEnded(cursorKey.attachment()) || isPassed(cursorKey, until));
            rows += of(cursorKey).size() - left.size();
            if (left.isEmpty()) {
                undoLog.remove(untils, cursorKey);
            } else if (!left.equals(of(cursorKey))) {
                undoLog.put(untils, cursorKey, left);
            }
        }
        return rows;
    }

    boolean isNeeded(int attachment) {
        return untils.values().stream().anyMatch(before -> before.containsKey(attachment));
    }
}
