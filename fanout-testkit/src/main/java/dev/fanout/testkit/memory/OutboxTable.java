// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.internal.store.Appends.Route;
import dev.fanout.internal.store.Frontier;
import dev.fanout.internal.store.StreamPartition;
import java.time.Clock;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Stores committed, unpublished rows by lane and id, and the frontiers saved by relays. */
final class OutboxTable {

    private final Map<Integer, SortedMap<Long, OutboxRow>> lanes = new HashMap<>();
    private final Map<Integer, Sequence> sequences = new HashMap<>();
    private final Map<Integer, Frontier> frontiers = new HashMap<>();
    private final UndoLog undoLog;
    private final Clock clock;

    OutboxTable(UndoLog undoLog, Clock clock) {
        this.undoLog = undoLog;
        this.clock = clock;
    }

    /** An event awaiting publication to a stream. */
    record OutboxRow(long id, int lane, StreamPartition to, EventRow event, Instant writtenAt) {}

    /** The uncommitted writes of a transaction. */
    static final class OutboxWrites {

        private final List<OutboxRow> rows = new ArrayList<>();
    }

    /** Allocates an id for each route. Ids increase in allocation order and are not reused after a rollback. */
    void allocateIds(OutboxWrites outboxWrites, EventRow event) {
        for (Route route : event.facts().routes()) {
            outboxWrites.rows.add(allocateIds(event, route));
        }
    }

    /** Allocates the id for a single route. */
    OutboxRow allocateIds(EventRow event, Route route) {
        long id = sequences
                .computeIfAbsent(route.lane(), lane -> undoLog.sequence(1, UndoLog.AHEAD))
                .next();
        return new OutboxRow(
                id, route.lane(), new StreamPartition(route.stream(), route.partition()), event, clock.instant());
    }

    void commit(OutboxWrites outboxWrites) {
        outboxWrites.rows.forEach(this::commit);
    }

    void commit(OutboxRow outboxRow) {
        undoLog.put(lane(outboxRow.lane()), outboxRow.id(), outboxRow);
    }

    /** Counts the rows that wait for a stream. */
    long count(int stream) {
        return lanes.values().stream()
                .flatMap(rows -> rows.values().stream())
                .filter(outboxRow -> outboxRow.to().stream() == stream)
                .count();
    }

    /** Returns the unpublished events of all lanes. */
    Stream<EventRow> events() {
        return lanes.values().stream().flatMap(rows -> rows.values().stream()).map(OutboxRow::event);
    }

    /** Returns the unpublished events of a stream, including those that the relay will copy into it. */
    Stream<EventRow> events(int stream, InclusionTable.Row inclusion) {
        return lanes.values().stream()
                .flatMap(rows -> rows.values().stream())
                .filter(outboxRow -> outboxRow.to().stream() == stream || inclusion.copies(stream, outboxRow))
                .map(OutboxRow::event);
    }

    /** The rows of a lane, by ascending id. */
    List<OutboxRow> rows(int lane) {
        return List.copyOf(lane(lane).values());
    }

    /** The rows beyond the frontier and in the ranges missing below it, by ascending id. */
    List<OutboxRow> rows(int lane, Frontier frontier) {
        SortedMap<Long, OutboxRow> rows = lane(lane);
        if (rows.isEmpty()) {
            return new ArrayList<>();
        }
        List<OutboxRow> found = new ArrayList<>();
        frontier.missing()
                .forEach(range ->
                        found.addAll(rows.subMap(range.from(), range.to() + 1).values()));
        found.addAll(rows.tailMap(frontier.mark() + 1).values());
        return found;
    }

    void remove(OutboxRow outboxRow) {
        undoLog.remove(lane(outboxRow.lane()), outboxRow.id());
    }

    Frontier frontier(int lane) {
        return frontiers.getOrDefault(lane, Frontier.START);
    }

    void frontier(int lane, Frontier frontier) {
        undoLog.put(frontiers, lane, frontier);
    }

    private SortedMap<Long, OutboxRow> lane(int lane) {
        return lanes.computeIfAbsent(lane, n -> new TreeMap<>());
    }
}
