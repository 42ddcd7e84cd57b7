// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.Rebuild.Form;
import dev.fanout.Rebuild.State;
import dev.fanout.Status.Problem;
import dev.fanout.internal.problem.RebuildProblems;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Layout.Rebuilding;
import dev.fanout.internal.store.Pruning.PrunedType;
import dev.fanout.internal.store.RebuildRecords.Beginning;
import dev.fanout.internal.store.RebuildRecords.Place;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.UnaryOperator;

/** Stores each child's latest rebuild and its progress per partition. */
final class RebuildTable {

    private final Map<String, RebuildRow> runs = new TreeMap<>();
    private final Map<Integer, Instant> pruned = new HashMap<>();
    private final Map<Integer, Instant> compacted = new HashMap<>();
    private final Map<PrunedType, Boolean> prunedTypes = new HashMap<>();
    /** The streams of each entity type from which a window has pruned events. */
    private final Map<Map.Entry<String, Integer>, Boolean> expiredTypes = new HashMap<>();

    private final Map<Integer, Beginning> beginnings = new HashMap<>();
    private final Map<ProgressKey, Place> places = new HashMap<>();
    /** The first id of each attachment's derived store, by attachment number. */
    private final Map<Integer, StoreId> storeIds = new HashMap<>();
    /** The blue/green rebuilds that may switch to an incomplete generation, by attachment number. */
    private final Map<Integer, Boolean> forced = new HashMap<>();
    /** The new generations that have discarded an event that the serving one has applied, by attachment number. */
    private final Map<Integer, Boolean> discarded = new HashMap<>();
    /** The appends that were ignored for replayed events, by attachment number. */
    private final Map<Integer, Long> ignoredAppends = new HashMap<>();

    private final UndoLog undoLog;
    private final Sequence numbers;

    RebuildTable(UndoLog undoLog) {
        this.undoLog = undoLog;
        this.numbers = undoLog.sequence(1, UndoLog.AHEAD);
    }

    private record ProgressKey(int rebuild, int partition) {}

    private record StoreId(String first, String last, boolean changed) {}

    /** A rebuild, with the highest generation that the child's store has had and the data for its report. */
    record RebuildRow(
            Rebuilding rebuild,
            int maxGeneration,
            long total,
            int incarnation,
            Instant began,
            Optional<Instant> ended,
            Optional<String> cause,
            boolean cancelled) {

        RebuildRow in(State state, int generation, Instant now) {
            Rebuilding after = new Rebuilding(
                    rebuild.no(),
                    rebuild.child(),
                    rebuild.attachment(),
                    generation,
                    rebuild.form(),
                    state,
                    rebuild.effects(),
                    rebuild.lastEntity());
            boolean overcome = rebuild.state() == State.DROPPING
                    ? rebuild.form() != Form.DRILL
                    : state != State.DROPPING && state != State.CANCELLED;
            Optional<String> left = overcome ? Optional.empty() : cause;
            return new RebuildRow(
                    after,
                    maxGeneration,
                    total,
                    incarnation,
                    began,
                    state.isOver() ? Optional.of(now) : Optional.empty(),
                    left,
                    cancelled);
        }

        boolean awaitsSwitch() {
            return rebuild.form() == Form.BESIDE && rebuild.state() == State.FILLING;
        }

        RebuildRow cancel() {
            return new RebuildRow(rebuild, maxGeneration, total, incarnation, began, ended, cause, true);
        }

        RebuildRow withCause(Optional<String> reason) {
            return new RebuildRow(rebuild, maxGeneration, total, incarnation, began, ended, reason, cancelled);
        }
    }

    void began(int attachment, Beginning update) {
        undoLog.put(beginnings, attachment, update);
    }

    Optional<Beginning> beginning(int attachment) {
        return Optional.ofNullable(beginnings.get(attachment));
    }

    /** Records the first id of a derived store, and returns whether this one differs from it. */
    boolean checkStoreId(int attachment, String id) {
        StoreId known = storeIds.getOrDefault(attachment, new StoreId(id, id, false));
        boolean differs = !known.first().equals(id);
        undoLog.put(
                storeIds,
                attachment,
                new StoreId(known.first(), differs ? id : known.last(), known.changed() || differs));
        return differs;
    }

    /** Expects the derived store to keep the id that it was last seen with. */
    void acceptStoreId(int attachment) {
        StoreId known = storeIds.get(attachment);
        if (known != null) {
            undoLog.put(storeIds, attachment, new StoreId(known.last(), known.last(), false));
        }
    }

    boolean isRebuilding(int attachment) {
        return runs.values().stream()
                .anyMatch(run ->
                        run.rebuild().attachment() == attachment && run.ended().isEmpty());
    }

    void countIgnored(int attachment, int appends) {
        undoLog.put(ignoredAppends, attachment, ignoredAppends.getOrDefault(attachment, 0L) + appends);
    }

    long ignoredAppends(Rebuilding rebuild) {
        return ignoredAppends.getOrDefault(rebuild.attachment(), 0L);
    }

    void force(Rebuilding rebuild) {
        undoLog.put(forced, rebuild.attachment(), true);
    }

    boolean isForced(Rebuilding rebuild) {
        return forced.containsKey(rebuild.attachment());
    }

    void markDiscarded(Attachment generation) {
        undoLog.put(discarded, generation.no(), true);
    }

    boolean hasDiscarded(Rebuilding rebuild) {
        return discarded.containsKey(rebuild.attachment());
    }

    /** Returns the emptied stores of the given attachments, and the blue/green rebuilds that do not switch. */
    List<Problem> problems(List<Attachment> attachments) {
        List<Problem> problems = new ArrayList<>();
        for (Attachment attachment : attachments) {
            StoreId id = storeIds.get(attachment.no());
            if (id != null && id.changed()) {
                problems.add(RebuildProblems.storeEmptied(attachment.child()));
            }
        }
        runs.forEach((child, run) -> run.cause()
                .filter(cause -> run.awaitsSwitch())
                .ifPresent(cause -> problems.add(RebuildProblems.switchBlocked(child, cause, null))));
        return problems;
    }

    void pruned(int stream, Instant before) {
        raise(pruned, stream, before);
    }

    /** Records an event that was pruned by age. */
    void pruned(EventRow event, Instant before) {
        for (int stream : event.streams()) {
            pruned(stream, before);
            undoLog.put(
                    prunedTypes,
                    new PrunedType(stream, event.entity().type(), event.facts().type()),
                    true);
        }
    }

    /** Records that a window has pruned an event. */
    void expired(int stream, String entityType, Instant before) {
        pruned(stream, before);
        undoLog.put(expiredTypes, Map.entry(entityType, stream), true);
    }

    Set<PrunedType> prunedTypes(ErasureTable erasures) {
        Set<PrunedType> all = new HashSet<>(prunedTypes.keySet());
        for (Map.Entry<String, Integer> expired : expiredTypes.keySet()) {
            erasures.types(expired.getKey())
                    .forEach(type -> all.add(new PrunedType(expired.getValue(), expired.getKey(), type)));
        }
        return all;
    }

    void compacted(int stream, Instant before) {
        raise(compacted, stream, before);
    }

    private void raise(Map<Integer, Instant> cutoffs, int stream, Instant before) {
        Instant known = cutoffs.getOrDefault(stream, before);
        undoLog.put(cutoffs, stream, known.isAfter(before) ? known : before);
    }

    Map<Integer, Instant> compacted() {
        return Map.copyOf(compacted);
    }

    Map<Integer, Instant> pruned() {
        return Map.copyOf(pruned);
    }

    int nextNo() {
        return Math.toIntExact(numbers.next());
    }

    /** Stores a rebuild, replacing the child's previous one. */
    void add(RebuildRow rebuildRow) {
        find(rebuildRow.rebuild().child())
                .ifPresent(last -> undoLog.removeIf(
                        places,
                        progressKey -> progressKey.rebuild() == last.rebuild().no()));
        undoLog.put(runs, rebuildRow.rebuild().child(), rebuildRow);
    }

    /** Moves a child's latest rebuild to its new name, and drops one that was stored there. */
    void rename(String child, String newName) {
        undoLog.remove(runs, newName);
        find(child).ifPresent(row -> {
            Rebuilding old = row.rebuild();
            Rebuilding renamed = new Rebuilding(
                    old.no(),
                    newName,
                    old.attachment(),
                    old.generation(),
                    old.form(),
                    old.state(),
                    old.effects(),
                    old.lastEntity());
            undoLog.remove(runs, child);
            undoLog.put(
                    runs,
                    newName,
                    new RebuildRow(
                            renamed,
                            row.maxGeneration(),
                            row.total(),
                            row.incarnation(),
                            row.began(),
                            row.ended(),
                            row.cause(),
                            row.cancelled()));
        });
    }

    Optional<RebuildRow> find(String child) {
        return Optional.ofNullable(runs.get(child));
    }

    /**
     * Returns whether resetting a store for a rebuild lost nothing. While the lease is held, no other node can have
     * advanced that rebuild.
     */
    boolean isBackfillPending(Attachment child, Rebuilding emptied, boolean owned) {
        return find(child.child())
                .map(RebuildRow::rebuild)
                .filter(last -> last.attachment() == child.no() && last.form() == Form.IN_PLACE)
                .filter(last -> last.state() == State.EMPTYING
                        || last.state() == State.CANCELLED
                        || (last.no() == emptied.no() && owned))
                .isPresent();
    }

    /** Returns the rebuild that still has to backfill a partition. */
    Optional<RebuildRow> backfilling(Attachment attachment, int partition) {
        return runs.values().stream()
                .filter(rebuildRow -> rebuildRow.rebuild().attachment() == attachment.no())
                .filter(rebuildRow -> rebuildRow.rebuild().state() == State.EMPTYING
                        || rebuildRow.rebuild().state() == State.FILLING)
                .filter(rebuildRow ->
                        !place(rebuildRow.rebuild().no(), partition).through())
                .findFirst();
    }

    List<Rebuilding> running() {
        return runs.values().stream()
                .map(RebuildRow::rebuild)
                .filter(rebuild -> !rebuild.state().isOver())
                .toList();
    }

    void change(String child, UnaryOperator<RebuildRow> change) {
        find(child).ifPresent(rebuildRow -> undoLog.put(runs, child, change.apply(rebuildRow)));
    }

    void replaceCauses(UnaryOperator<String> change) {
        List.copyOf(runs.keySet())
                .forEach(child -> change(child, run -> run.withCause(run.cause().map(change))));
    }

    Place place(int rebuild, int partition) {
        return places.getOrDefault(new ProgressKey(rebuild, partition), Place.START);
    }

    void move(int rebuild, int partition, Place to) {
        undoLog.put(places, new ProgressKey(rebuild, partition), to);
    }

    List<Place> places(int rebuild) {
        return places.entrySet().stream()
                .filter(entry -> entry.getKey().rebuild() == rebuild)
                .map(Map.Entry::getValue)
                .toList();
    }
}
