// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.Rebuild.Form;
import dev.fanout.Rebuild.State;
import dev.fanout.spi.History.Beginning;
import dev.fanout.spi.History.Place;
import dev.fanout.spi.Layout.Attachment;
import dev.fanout.spi.Layout.Rebuilding;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.UnaryOperator;

/** Stores each child's latest rebuild and its progress per partition. */
final class RebuildTable {

    private final Map<String, Run> runs = new TreeMap<>();
    private final Map<Integer, Instant> pruned = new HashMap<>();
    private final Map<Integer, Beginning> beginnings = new HashMap<>();
    private final Map<At, Place> places = new HashMap<>();
    private final Journal journal;
    private final Sequence numbers;

    RebuildTable(Journal journal) {
        this.journal = journal;
        this.numbers = journal.sequence(1, Journal.AHEAD);
    }

    private record At(int rebuild, int partition) {}

    /** A rebuild, with the highest generation that the child's store has had and the data for its report. */
    record Run(
            Rebuilding rebuild,
            int copies,
            long total,
            int incarnation,
            Instant began,
            Optional<Instant> ended,
            Optional<String> cause,
            boolean cancelled) {

        Run in(State state, int generation, Instant now) {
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
            return new Run(
                    after,
                    copies,
                    total,
                    incarnation,
                    began,
                    state.isOver() ? Optional.of(now) : Optional.empty(),
                    left,
                    cancelled);
        }

        Run cancel() {
            return new Run(rebuild, copies, total, incarnation, began, ended, cause, true);
        }

        Run because(Optional<String> why) {
            return new Run(rebuild, copies, total, incarnation, began, ended, why, cancelled);
        }
    }

    void began(int attachment, Beginning how) {
        journal.put(beginnings, attachment, how);
    }

    Optional<Beginning> beginning(int attachment) {
        return Optional.ofNullable(beginnings.get(attachment));
    }

    void pruned(int stream, Instant before) {
        Instant known = pruned.getOrDefault(stream, before);
        journal.put(pruned, stream, known.isAfter(before) ? known : before);
    }

    Map<Integer, Instant> pruned() {
        return Map.copyOf(pruned);
    }

    int nextNo() {
        return Math.toIntExact(numbers.next());
    }

    /** Stores a rebuild, replacing the child's previous one. */
    void add(Run run) {
        find(run.rebuild().child())
                .ifPresent(last -> journal.removeIf(
                        places, at -> at.rebuild() == last.rebuild().no()));
        journal.put(runs, run.rebuild().child(), run);
    }

    Optional<Run> find(String child) {
        return Optional.ofNullable(runs.get(child));
    }

    /**
     * Returns whether resetting a store for a rebuild lost nothing. While the lease is held, no other node can have
     * advanced that rebuild.
     */
    boolean isYetToFill(Attachment child, Rebuilding emptied, boolean owned) {
        return find(child.child())
                .map(Run::rebuild)
                .filter(last -> last.attachment() == child.no() && last.form() == Form.IN_PLACE)
                .filter(last -> last.state() == State.EMPTYING
                        || last.state() == State.CANCELLED
                        || (last.no() == emptied.no() && owned))
                .isPresent();
    }

    /** Returns the rebuild that still has to backfill a partition. */
    Optional<Run> filling(Attachment attachment, int partition) {
        return runs.values().stream()
                .filter(run -> run.rebuild().attachment() == attachment.no())
                .filter(run ->
                        run.rebuild().state() == State.EMPTYING || run.rebuild().state() == State.FILLING)
                .filter(run -> !place(run.rebuild().no(), partition).through())
                .findFirst();
    }

    List<Rebuilding> running() {
        return runs.values().stream()
                .map(Run::rebuild)
                .filter(rebuild -> !rebuild.state().isOver())
                .toList();
    }

    void change(String child, UnaryOperator<Run> change) {
        find(child).ifPresent(run -> journal.put(runs, child, change.apply(run)));
    }

    Place place(int rebuild, int partition) {
        return places.getOrDefault(new At(rebuild, partition), Place.START);
    }

    void move(int rebuild, int partition, Place to) {
        journal.put(places, new At(rebuild, partition), to);
    }

    List<Place> places(int rebuild) {
        return places.entrySet().stream()
                .filter(entry -> entry.getKey().rebuild() == rebuild)
                .map(Map.Entry::getValue)
                .toList();
    }
}
