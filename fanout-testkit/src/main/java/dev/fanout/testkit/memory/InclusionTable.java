// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.internal.store.Inclusions;
import dev.fanout.internal.store.Layout.Attachment;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/** Stores the sources of each stream that includes others. */
final class InclusionTable {

    /** {@code included} are the sources that are in effect, and {@code boundary} was the highest seq at the last change. */
    record Row(List<Integer> sources, List<Integer> included, long boundary) {

        boolean isPending() {
            return !sources.equals(included);
        }

        /** Of an event's outbox rows, the relay copies that of the first source, and none if the event has a row for the stream. */
        boolean copies(int stream, OutboxTable.OutboxRow row) {
            return Stream.concat(Stream.of(stream), included.stream())
                    .filter(row.event().streams()::contains)
                    .findFirst()
                    .filter(first -> first != stream && first == row.to().stream())
                    .isPresent();
        }
    }

    static final Row NONE = new Row(List.of(), List.of(), 0);

    private final Map<Integer, Row> rows = new TreeMap<>();
    private final Map<Integer, Map<Integer, Long>> divergences = new TreeMap<>();
    private final UndoLog undoLog;

    InclusionTable(UndoLog undoLog) {
        this.undoLog = undoLog;
    }

    Row of(int stream) {
        return rows.getOrDefault(stream, NONE);
    }

    Map<Integer, Row> all() {
        return new TreeMap<>(rows);
    }

    Map<Integer, List<Integer>> sources() {
        Map<Integer, List<Integer>> sources = new TreeMap<>();
        rows.forEach((stream, row) -> sources.put(stream, row.sources()));
        return sources;
    }

    void put(int stream, Row row) {
        undoLog.put(rows, stream, row);
    }

    void remove(int stream) {
        undoLog.remove(rows, stream);
    }

    /** Returns the position from which a moved child's two logs differ, for each partition whose owner has yet to rewind. */
    Map<Integer, Long> divergence(Attachment child) {
        return new TreeMap<>(divergences.getOrDefault(child.no(), Map.of()));
    }

    void setDivergence(Attachment child, Map<Integer, Long> positions) {
        undoLog.put(divergences, child.no(), positions);
    }

    /** Returns a stream and its sources that are in effect. */
    Set<Integer> roots(int stream) {
        return Inclusions.roots(stream, Map.of(stream, of(stream).included()));
    }

    /** Returns whether an event belongs to a stream. */
    boolean has(int stream, EventRow event) {
        return event.streams().contains(stream)
                || of(stream).included().stream().anyMatch(event.streams()::contains);
    }

    /** Returns the streams that an event belongs to. */
    Set<Integer> streamsOf(EventRow event) {
        Set<Integer> streams = new TreeSet<>(event.streams());
        rows.keySet().stream().filter(stream -> has(stream, event)).forEach(streams::add);
        return streams;
    }

    /** Gives each stream the latest of its roots' times. */
    Map<Integer, Instant> spread(Map<Integer, Instant> cutoffs) {
        Map<Integer, Instant> all = new HashMap<>(cutoffs);
        rows.forEach((stream, row) -> row.included().stream()
                .flatMap(source -> Stream.ofNullable(cutoffs.get(source)))
                .forEach(before -> all.merge(stream, before, (one, other) -> one.isAfter(other) ? one : other)));
        return all;
    }
}
