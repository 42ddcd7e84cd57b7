// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.Filter;
import dev.fanout.internal.store.FilterHistories;
import dev.fanout.internal.store.FilterHistories.FilterHistory;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Stores each child's current filter and its {@linkplain FilterHistories history}. */
final class FilterHistoryTable {

    private static final FilterHistory UNFILTERED = new FilterHistory("", List.of(), Set.of(), Set.of(), Set.of());

    private final Map<String, FilterHistory> histories = new TreeMap<>();
    /** Every filter that a child has had. A derived store outlives its attachment. */
    private final Map<String, Set<String>> everStored = new TreeMap<>();
    /** The filters that a child had before it was last attached. */
    private final Map<String, Set<String>> earlier = new TreeMap<>();

    /** The declared and the awaited filters of instances, by their numbers. */
    private final Map<Long, List<Filter>> instanceFilters = new TreeMap<>();

    private final Map<Long, List<Filter>> awaitedByInstance = new TreeMap<>();

    private final UndoLog undoLog;

    FilterHistoryTable(UndoLog undoLog) {
        this.undoLog = undoLog;
    }

    FilterHistory of(String child) {
        return histories.getOrDefault(child, UNFILTERED);
    }

    @Nullable
    String current(String child) {
        String current = of(child).current();
        return current.isEmpty() ? null : current;
    }

    /** Returns a child's current filter and those in its history. */
    Set<String> all(String child) {
        Set<String> all = new HashSet<>(of(child).filters());
        all.add(of(child).current());
        return all;
    }

    /** Returns whether an earlier attachment had a filter other than the current one. */
    boolean hadOtherFilter(String child) {
        return earlier.getOrDefault(child, Set.of()).stream()
                .anyMatch(filter -> !filter.equals(of(child).current()));
    }

    private void put(String child, FilterHistory history) {
        undoLog.put(histories, child, history);
        add(everStored, child, Set.of(history.current()));
    }

    private void add(Map<String, Set<String>> table, String child, Set<String> filters) {
        Set<String> union = new HashSet<>(table.getOrDefault(child, Set.of()));
        if (union.addAll(filters)) {
            undoLog.put(table, child, union);
        }
    }

    /** Stores the filter of a new child. */
    void begin(String child, @Nullable String filter) {
        add(earlier, child, everStored.getOrDefault(child, Set.of()));
        put(child, new FilterHistory(Objects.requireNonNullElse(filter, ""), List.of(), Set.of(), Set.of(), Set.of()));
    }

    /** Stores the filter of a reattached child, and drops the notes. */
    void reattach(String child, @Nullable String filter) {
        add(earlier, child, everStored.getOrDefault(child, Set.of()));
        FilterHistory before = of(child);
        put(
                child,
                new FilterHistory(
                        before.current(), before.filters(), Set.of(), before.awaited(), before.awaitedTypes()));
        declare(child, filter);
    }

    /** Stores the filter that a process declares for a stored child. */
    void declare(String child, @Nullable String filter) {
        FilterHistory before = of(child);
        String text = Objects.requireNonNullElse(filter, "");
        if (!text.equals(before.current())) {
            List<String> all = Stream.concat(before.filters().stream(), Stream.of(before.current(), text))
                    .distinct()
                    .toList();
            List<String> kept = all.subList(Math.max(0, all.size() - FilterHistories.LENGTH), all.size());
            Set<String> awaited = new HashSet<>(before.filters().contains(text) ? before.awaited() : Set.of());
            awaited.add(all.indexOf(text) > all.indexOf(before.current()) ? text : before.current());
            put(child, new FilterHistory(text, kept, before.notes(), Set.copyOf(awaited), before.awaitedTypes()));
        }
    }

    void rename(String child, String newName) {
        add(earlier, newName, earlier.getOrDefault(child, Set.of()));
        add(everStored, newName, everStored.getOrDefault(child, Set.of()));
        put(newName, of(child));
    }

    /** Returns the histories of those children whose filter has changed. */
    Map<String, FilterHistory> changed(Collection<String> children) {
        Map<String, FilterHistory> found = new TreeMap<>();
        children.stream().filter(child -> !of(child).filters().isEmpty()).forEach(child -> found.put(child, of(child)));
        return found;
    }

    void update(String child, Set<String> added, Set<String> removed, String replaced, String replacement) {
        FilterHistory before = of(child);
        Set<String> notes = new HashSet<>(before.notes());
        notes.removeAll(removed);
        notes.addAll(added);
        String current = before.current().equals(replaced) ? replacement : before.current();
        put(
                child,
                new FilterHistory(
                        current, before.filters(), Set.copyOf(notes), before.awaited(), before.awaitedTypes()));
    }

    void updateAwaited(String child, String filter, Set<String> addedTypes, Set<String> removedTypes) {
        FilterHistory before = of(child);
        Set<String> awaited = new HashSet<>(before.awaited());
        if (before.current().equals(filter)) {
            awaited.add(filter);
        }
        Set<String> types = new HashSet<>(before.awaitedTypes());
        types.addAll(addedTypes);
        types.removeAll(removedTypes);
        put(
                child,
                new FilterHistory(
                        before.current(), before.filters(), before.notes(), Set.copyOf(awaited), Set.copyOf(types)));
    }

    void forgetAwaited(String child, List<Long> instances) {
        FilterHistory before = of(child);
        put(child, new FilterHistory(before.current(), before.filters(), before.notes(), Set.of(), Set.of()));
        undoLog.removeIf(awaitedByInstance, instances::contains);
    }

    void declareForInstance(long instance, Filter filter, Filter found, boolean widens, boolean hasRejectedItems) {
        List<Filter> declared = instanceFilters.getOrDefault(instance, List.of());
        boolean isKnown = declared.contains(filter);
        if (!isKnown) {
            List<Filter> all = with(declared.isEmpty() ? List.of(found) : declared, filter);
            undoLog.put(
                    instanceFilters,
                    instance,
                    all.subList(Math.max(0, all.size() - FilterHistories.LENGTH), all.size()));
        }
        if (widens || !isKnown) {
            undoLog.put(
                    awaitedByInstance,
                    instance,
                    with(isKnown || hasRejectedItems ? awaited(instance) : List.of(), filter));
        }
    }

    List<Filter> awaited(long instance) {
        return awaitedByInstance.getOrDefault(instance, List.of());
    }

    private static List<Filter> with(List<Filter> filters, Filter last) {
        return Stream.concat(filters.stream().filter(one -> !one.equals(last)), Stream.of(last))
                .toList();
    }
}
