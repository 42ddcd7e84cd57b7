// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.ChildSpec.Kind;
import dev.fanout.internal.store.Attachments.State;
import dev.fanout.internal.store.Attachments.Stored;
import dev.fanout.internal.store.Declaration;
import dev.fanout.internal.store.Gains;
import dev.fanout.internal.store.Gains.Gain;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.StreamPartition;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Stores the {@link Gains} of each child. The caller adds a gain before it makes the change. */
final class GainTable {

    private static final int LENGTH = 16;

    /**
     * {@code upTo} was the highest seq, and {@code cursors} were the positions of the child and those above it, by stream.
     * {@code ahead} has the events that the child had yet to pass.
     */
    record Row(Gain gain, long upTo, Map<Integer, List<Long>> cursors, Set<Long> ahead) {

        Row with(int attachment, List<String> checked) {
            return new Row(
                    new Gain(
                            gain.id(),
                            attachment,
                            gain.roots(),
                            gain.addsRoots(),
                            gain.entityTypes(),
                            gain.filters(),
                            checked),
                    upTo,
                    cursors,
                    ahead);
        }
    }

    private final Map<String, List<Row>> rows = new TreeMap<>();
    private final MemoryDatabase database;
    private final UndoLog undoLog;
    private long lastId;

    GainTable(MemoryDatabase database, UndoLog undoLog) {
        this.database = database;
        this.undoLog = undoLog;
    }

    /** Returns the gains that are not void. */
    List<Row> of(Attachment child) {
        return rows.getOrDefault(child.child(), List.of()).stream()
                .filter(row -> row.gain().attachment() >= child.no())
                .toList();
    }

    void put(String child, List<Row> gains) {
        undoLog.put(rows, child, List.copyOf(gains.subList(Math.max(0, gains.size() - LENGTH), gains.size())));
    }

    void rename(String child, String newName) {
        put(newName, rows.getOrDefault(child, List.of()));
        put(child, List.of());
    }

    void beforeOpening(Declaration declaration) {
        declaration
                .streams()
                .forEach(spec -> database.layout.stream(spec.name())
                        .filter(known -> !known.entityTypes().containsAll(spec.entityTypes()))
                        .ifPresent(known -> beforeChange(known.no(), false)));
        declaration.children().forEach(this::beforeFilter);
    }

    void beforeFilter(Declaration.Child declared) {
        if (!database.layout.filters.all(declared.name()).contains(Objects.requireNonNullElse(declared.filter(), ""))) {
            database.layout.child(declared.name()).ifPresent(child -> add(child, false, false));
        }
    }

    /** Adds a gain for each projection that receives a stream's events. */
    void beforeChange(int stream, boolean addsRoots) {
        database.layout.children().stream()
                .filter(child -> roots(child.attachment()).contains(stream))
                .forEach(child -> add(child, false, addsRoots));
    }

    /** Keeps the gains of a detached child, and adds one if the child starts without its earlier events. */
    void attached(Attachment child, Declaration.Child declared, @Nullable Stored before) {
        if (before != null) {
            put(
                    child.child(),
                    of(before.attachment()).stream()
                            .map(row -> row.with(child.no(), row.gain().checked()))
                            .toList());
        }
        String detachedEpoch = before == null ? null : before.attachment().epoch();
        boolean neededRebuild =
                before != null && before.needsRebuild() && !database.layout.isLossAccepted(before.attachment());
        if (Gains.startsIncomplete(declared, child.epoch(), detachedEpoch, neededRebuild)) {
            add(database.layout.child(child.child()).orElseThrow(), true, true);
        }
    }

    private Set<Integer> roots(Attachment child) {
        return database.inclusions.roots(MemoryInclusions.path(database.layout.layout(), child).getFirst().stream());
    }

    private void add(Stored stored, boolean atTail, boolean addsRoots) {
        Attachment child = stored.attachment();
        long upTo = database.entities.lastSeq();
        if (upTo == 0
                || child.isCopy()
                || child.target().isPresent()
                || child.kind().equals(Kind.QUEUE.name())) {
            return;
        }
        Layout layout = database.layout.layout();
        Map<Integer, List<Long>> cursors = new HashMap<>();
        for (Attachment link :
                stored.state() == State.DETACHED ? List.<Attachment>of() : MemoryInclusions.path(layout, child)) {
            cursors.put(
                    link.stream(),
                    IntStream.range(
                                    0,
                                    layout.stream(link.stream()).orElseThrow().partitions())
                            .mapToObj(at -> database.cursors.cursor(link, at).position())
                            .toList());
        }
        Set<Integer> roots = atTail ? Set.of() : roots(child);
        Gain gain = new Gain(
                ++lastId,
                database.layout.generations(child.child()).stream()
                        .mapToInt(one -> one.attachment().no())
                        .max()
                        .orElseThrow(),
                roots,
                addsRoots,
                roots.stream()
                        .flatMap(no -> layout.stream(no).orElseThrow().entityTypes().stream())
                        .collect(Collectors.toSet()),
                List.copyOf(database.layout.filters.all(child.child())),
                List.of());
        List<Row> all = new ArrayList<>(atTail ? List.of() : of(child));
        int root = MemoryInclusions.path(layout, child).getFirst().stream();
        all.add(new Row(gain, upTo, cursors, ahead(new Row(gain, upTo, cursors, Set.of()), child, root)));
        put(child.child(), all);
    }

    /** Returns the sequence numbers of the events that were ahead of a gain's cursors, or are unpublished or parked. */
    Set<Long> ahead(Row row, Attachment child, int root) {
        Set<Long> ahead = database.outbox
                .events(root, database.inclusions.of(root))
                .map(EventRow::seq)
                .collect(Collectors.toCollection(HashSet::new));
        ahead.addAll(row.ahead());
        for (Attachment link : MemoryInclusions.path(database.layout.layout(), child)) {
            for (long entity : database.parked.entities(link, false)) {
                database.parked
                        .events(link, entity)
                        .forEach(parked -> ahead.add(parked.event().seq()));
            }
        }
        row.cursors().forEach((stream, positions) -> {
            for (int at = 0;
                    at
                            < database.layout.stream(stream)
                                    .map(Layout.Stream::partitions)
                                    .orElse(0);
                    at++) {
                database.log
                        .from(new StreamPartition(stream, at), at < positions.size() ? positions.get(at) : 0)
                        .forEach(record -> ahead.add(record.event().seq()));
            }
        });
        return ahead;
    }
}
