// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.dualwrite;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Compares the history of a table with the history of a store. It uses no code or state of fanout. */
final class Oracle {

    private final NavigableMap<Long, Failure> phases;
    private final List<Signal> signals;
    private final long end;
    private final List<Divergence> divergences = new ArrayList<>();
    private final List<Long> lags = new ArrayList<>();

    /**
     * What the oracle saw of one store.
     *
     * @param lags the lengths of the differences that ended within the tolerance, in microseconds
     */
    record Findings(List<Divergence> divergences, List<Long> lags) {}

    private record Step(Change change, boolean inStore) {}

    private Oracle(NavigableMap<Long, Failure> phases, List<Signal> signals, long end) {
        this.phases = phases;
        this.signals = signals;
        this.end = end;
    }

    /**
     * Finds the periods in which the store differed from the table.
     *
     * @param phases the failure that was injected from each time on
     * @param signals the signals about this store
     * @param end the end of the observation
     */
    static Findings compare(
            List<Change> table,
            List<Change> store,
            NavigableMap<Long, Failure> phases,
            List<Signal> signals,
            long end) {
        Oracle oracle = new Oracle(phases, signals, end);
        Stream.concat(
                        table.stream().map(change -> new Step(change, false)),
                        store.stream().map(change -> new Step(change, true)))
                .sorted(Comparator.comparingLong(step -> step.change().at()))
                .collect(Collectors.groupingBy(step -> step.change().id(), TreeMap::new, Collectors.toList()))
                .values()
                .forEach(oracle::follow);
        return new Findings(oracle.divergences, oracle.lags);
    }

    /** Returns the entries that remain after the changes. */
    static Map<String, String> contents(List<Change> changes) {
        Map<String, String> contents = new HashMap<>();
        changes.forEach(change -> contents.compute(change.id(), (id, old) -> change.value()));
        return contents;
    }

    private void follow(List<Step> steps) {
        String row = null;
        String entry = null;
        Step first = null;
        boolean wasWritten = false;
        boolean overwrote = false;
        for (Step step : steps) {
            if (step.inStore()) {
                entry = step.change().value();
            } else {
                row = step.change().value();
            }
            boolean equal = Objects.equals(row, entry);
            if (first == null && !equal) {
                first = step;
                // A late insert of a row that is already deleted overwrites nothing: the store is only behind.
                overwrote = step.inStore() && wasWritten;
            } else if (first != null && equal) {
                add(first, overwrote, step.change().at(), false);
                first = null;
            }
            wasWritten |= step.inStore();
        }
        if (first != null) {
            add(first, overwrote, end, true);
        }
    }

    private void add(Step first, boolean overwrote, long until, boolean stillWrong) {
        long start = first.change().at();
        String id = first.change().id();
        if (!stillWrong && until - start < Clock.micros(Plan.TOLERANCE)) {
            lags.add(until - start);
            return;
        }
        // A backlog explains a commit that has not arrived. It says nothing about a write that made a right entry
        // wrong.
        OptionalLong detected = signals.stream()
                .filter(signal -> signal.id().equals(id) || (signal.id().equals(Signal.BACKLOG) && !overwrote))
                .mapToLong(Signal::at)
                .filter(at -> at >= start && at <= until)
                .min();
        divergences.add(new Divergence(id, cause(first, overwrote), start, until, stillWrong, detected));
    }

    private Failure cause(Step first, boolean overwrote) {
        Map.Entry<Long, Failure> phase = phases.floorEntry(first.change().at());
        // An inversion is an older value that replaces the current one. A slow write in that phase is not one.
        if (phase == null || (phase.getValue() == Failure.INVERSION && !overwrote)) {
            return Failure.NONE;
        }
        return phase.getValue();
    }
}
