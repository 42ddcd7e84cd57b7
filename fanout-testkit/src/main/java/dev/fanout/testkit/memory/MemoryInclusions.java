// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.StreamSpec;
import dev.fanout.internal.problem.RefusalReason;
import dev.fanout.internal.store.Attachments;
import dev.fanout.internal.store.InclusionRules;
import dev.fanout.internal.store.Inclusions;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.RebuildRecords.Order;
import dev.fanout.internal.store.StreamPartition;
import dev.fanout.testkit.memory.InclusionTable.Row;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Implements {@link Inclusions} in memory. */
record MemoryInclusions(MemoryDatabase database, NodeConnection nodeConnection, MemoryRebuildRecords history)
        implements Inclusions {

    @Override
    public Map<Integer, List<Integer>> sources() {
        return nodeConnection.read(database.inclusions::sources);
    }

    static InclusionRules rules(MemoryDatabase database) {
        return new InclusionRules(database.layout.layout());
    }

    /** Moves a child in the caller's transaction. MUST precede {@link #include}, so that the former stream is the first source. */
    void move(InclusionRules.Move move) {
        Layout.Stream former = move.former();
        move.checkBacklog(IntStream.range(0, former.partitions())
                .mapToLong(partition -> unread(move.child(), new StreamPartition(former.no(), partition)))
                .sum());
        database.queues
                .instances(move.child())
                .filter(row -> !row.removed() && isLagging(move.child(), former, row.no()))
                .findFirst()
                .ifPresent(row -> {
                    throw InclusionRules.lagging(
                            move, row.spec().tenant(), row.spec().id());
                });
        List<Integer> included = database.inclusions.of(former.no()).included();
        List<Integer> sources = included.isEmpty() || !former.entityTypes().isEmpty() ? List.of(former.no()) : included;
        int own = database.layout.move(move.child(), former, move.own()).no();
        for (Attachments.Stored stored : database.layout.generations(move.child())) {
            Attachment child = stored.attachment();
            Map<Integer, Long> divergence = database.inclusions.divergence(child);
            for (int partition = 0; partition < former.partitions(); partition++) {
                StreamPartition at = new StreamPartition(former.no(), partition);
                database.log.copy(at, database.cursors.cursor(child, partition).position(), own);
                divergence.putIfAbsent(partition, database.log.head(at));
            }
            database.inclusions.setDivergence(child, divergence);
        }
        database.log.continueSequences(former.no(), own);
        database.inclusions.put(own, new Row(sources, sources, database.entities.lastSeq()));
        fenceRelay(former.lane());
    }

    /** Counts the records that the slowest generation of a child has yet to pass. */
    private long unread(String child, StreamPartition at) {
        return database.layout.generations(child).stream()
                .map(stored -> database.cursors.cursor(stored.attachment(), at.partition()))
                .mapToLong(cursor -> database.log.from(at, cursor.position()).size())
                .max()
                .orElse(0);
    }

    private boolean isLagging(String queue, Layout.Stream stream, long instance) {
        int attachment = database.layout.child(queue).orElseThrow().attachment().no();
        return database.queues.blocks.rows(instance).findAny().isPresent()
                || IntStream.range(0, stream.partitions())
                        .anyMatch(partition -> database.queues.behind(attachment, partition).stream()
                                .anyMatch(one -> one.instance() == instance));
    }

    private void fenceRelay(int lane) {
        database.leases.free("lane/" + lane);
        database.wakes.changed();
    }

    @Override
    public void rewindMoved(Lease lease, Attachment child, int partition) {
        nodeConnection.write(() -> {
            database.leases.fence(lease);
            Map<Integer, Long> divergence = database.inclusions.divergence(child);
            Long from = divergence.remove(partition);
            if (from != null) {
                database.inclusions.setDivergence(child, divergence);
                long position = database.cursors.cursor(child, partition).position();
                long target = Math.max(from, database.log.first(new StreamPartition(child.stream(), partition)));
                if (target < position) {
                    long unplaced = database.parked.unplace(child, partition, target, position);
                    database.cursors.rewind(new CursorTable.CursorKey(child.no(), partition), target, unplaced);
                    database.queues.rewind(child.no(), partition, target);
                }
            }
            return true;
        });
    }

    /** Stores the declared sources in the caller's transaction, and puts them into effect unless they have to wait. */
    void include(List<StreamSpec> declared) {
        for (StreamSpec spec : declared) {
            List<Integer> missing = rules(database).missing(spec);
            if (!missing.isEmpty()) {
                int stream = rules(database).number(spec.name());
                Row before = database.inclusions.of(stream);
                List<Integer> sources = Stream.concat(before.sources().stream(), missing.stream())
                        .toList();
                long boundary = before.isPending() ? before.boundary() : database.entities.lastSeq();
                database.inclusions.put(stream, new Row(sources, before.included(), boundary));
                activate(stream, Set.of());
            }
        }
        rules(database).check();
    }

    @Override
    public Set<Integer> activate(Set<String> checked) {
        return nodeConnection.write(() -> {
            Set<Integer> waiting = new TreeSet<>(database.inclusions.sources().keySet());
            waiting.removeIf(stream -> !database.inclusions.of(stream).isPending() || activate(stream, checked));
            return waiting;
        });
    }

    private boolean activate(int stream, Set<String> checked) {
        Layout layout = database.layout.layout();
        if (database.rebuilds.running().stream()
                .flatMap(rebuild -> layout.attachment(rebuild.child()).stream())
                .anyMatch(child -> path(layout, child).getFirst().stream() == stream)) {
            return false;
        }
        Row row = database.inclusions.of(stream);
        layout.attachments().stream()
                .filter(child -> child.stream() == stream && !Inclusions.isAwaiting(child))
                .filter(child -> !checked.contains(child.child()))
                .filter(child -> row.boundary() < database.entities.lastSeq())
                .forEach(database.layout::markLoss);
        database.gains.beforeChange(stream, true);
        fenceRelay(layout.stream(stream).orElseThrow().lane());
        database.inclusions.put(stream, new Row(row.sources(), row.sources(), database.entities.lastSeq()));
        return true;
    }

    @Override
    public void backfill(Order order, int attachment) {
        nodeConnection.write(() -> !database.layout.hasEnded(attachment) && history.start(order));
    }

    /** Moves the cursors of a child that has received nothing past the records from before the boundary. */
    static void skipToBoundary(MemoryDatabase database, Attachment child) {
        Layout layout = database.layout.layout();
        long boundary =
                database.inclusions.of(path(layout, child).getFirst().stream()).boundary();
        partitions(layout, child)
                .forEach(at -> before(database, child, at, boundary)
                        .forEach(position -> database.cursors.attach(child, at.partition(), position + 1)));
    }

    /** Refuses a backfill that would leave an entity's versions to a log that lacks some of them. */
    static void checkIncluded(MemoryDatabase database, Attachment backfilled) {
        Layout layout = database.layout.layout();
        List<Attachment> path = path(layout, backfilled);
        Row row = database.inclusions.of(path.getFirst().stream());
        for (Attachment child : row.sources().isEmpty() ? List.<Attachment>of() : path) {
            if (row.isPending()
                    || isInFormerLog(database, child)
                    || database.outbox
                            .events(child.stream(), InclusionTable.NONE)
                            .anyMatch(event -> event.seq() <= row.boundary())
                    || partitions(layout, child)
                            .anyMatch(at ->
                                    !before(database, child, at, row.boundary()).isEmpty())) {
                throw RefusalReason.AWAITS_INCLUSION.mark(InclusionRules.notYet(backfilled.declared()));
            }
        }
    }

    private static boolean isInFormerLog(MemoryDatabase database, Attachment child) {
        Attachment serving =
                database.layout.child(child.declared()).orElseThrow().attachment();
        return database.inclusions.divergence(serving).entrySet().stream()
                .anyMatch(at -> database.cursors.cursor(child, at.getKey()).position() > at.getValue());
    }

    /** Returns the positions ahead of a cursor whose events precede the boundary. */
    private static List<Long> before(MemoryDatabase database, Attachment child, StreamPartition at, long boundary) {
        return database
                .log
                .from(at, database.cursors.cursor(child, at.partition()).position())
                .stream()
                .filter(row -> row.event().seq() <= boundary)
                .map(LogTable.LogRow::position)
                .toList();
    }

    private static Stream<StreamPartition> partitions(Layout layout, Attachment child) {
        return IntStream.range(0, layout.stream(child.stream()).orElseThrow().partitions())
                .mapToObj(partition -> new StreamPartition(child.stream(), partition));
    }

    /** Returns a child and those above it, from the root down. */
    static List<Attachment> path(Layout layout, Attachment child) {
        List<Attachment> path = layout.stream(child.stream())
                .flatMap(layout::feeding)
                .map(parent -> path(layout, parent))
                .orElseGet(ArrayList::new);
        path.add(child);
        return path;
    }
}
