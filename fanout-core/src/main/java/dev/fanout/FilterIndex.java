// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import dev.fanout.Filter.Condition;
import dev.fanout.Filter.Operator;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the filters that match an event without testing every filter.
 *
 * <p>Each filter is indexed by its type patterns and, if possible, by its most selective payload condition. Matching an
 * event against 100,000 filters with the same type and different values therefore costs the same as against one. Only
 * the candidates from the index are tested against their remaining conditions.
 *
 * <p>Not thread-safe.
 *
 * @param <V> the type of a filter's owner, compared with {@code equals}
 */
public final class FilterIndex<V> {

    /** A condition with more values than this is not indexed. */
    private static final int MOST_VALUES = 16;

    /** The wildcard in index keys. NUL, because an event type may contain an asterisk. */
    private static final String ANY = "\0";

    private final Map<V, Placed<V>> all = new HashMap<>();
    private final Map<Place, Set<Placed<V>>> places = new HashMap<>();
    private final Map<String, Integer> patterns = new HashMap<>();
    private final PayloadPaths paths = new PayloadPaths();

    /** An index key: a type pattern and, optionally, a value at a path. */
    private record Place(
            String pattern, @Nullable String path, @Nullable String value) {}

    /** An indexed filter and its keys. {@code rest} is null if a key match is sufficient. */
    private static final class Placed<V> {
        private final V owner;
        private final @Nullable Filter rest;
        private final List<Place> places;

        Placed(V owner, @Nullable Filter rest, List<Place> places) {
            this.owner = owner;
            this.rest = rest;
            this.places = places;
        }
    }

    /** Creates an empty index. */
    public FilterIndex() {}

    /**
     * Adds a filter, replacing the owner's previous filter.
     *
     * @param owner the filter's owner
     * @param filter the filter
     */
    public void put(V owner, Filter filter) {
        Objects.requireNonNull(filter, "filter");
        remove(owner);
        List<String> wanted = patterns(filter);
        Condition value = mostTelling(filter, wanted);
        boolean decided = filter.conditions().size() == (value == null ? 0 : 1);
        Placed<V> placed = new Placed<>(owner, decided ? null : filter, places(wanted, value));
        all.put(owner, placed);
        for (Place place : placed.places) {
            places.computeIfAbsent(place, p -> new LinkedHashSet<>(2)).add(placed);
            patterns.merge(place.pattern(), 1, Integer::sum);
            if (place.path() != null) {
                paths.add(place.path());
            }
        }
    }

    private static List<String> patterns(Filter filter) {
        return filter.isAnyType()
                ? List.of(ANY)
                : Stream.concat(
                                filter.types().stream(),
                                filter.prefixes().stream().map(prefix -> prefix + ANY))
                        .toList();
    }

    private @Nullable Condition mostTelling(Filter filter, List<String> wanted) {
        return filter.conditions().stream()
                .filter(one -> one.operator() != Operator.EXISTS && one.values().size() <= MOST_VALUES)
                .min(Comparator.comparingInt(one -> crowd(wanted, one)))
                .orElse(null);
    }

    /** Counts the filters that are already indexed under a condition's keys. */
    private int crowd(List<String> wanted, Condition condition) {
        return places(wanted, condition).stream()
                .mapToInt(place -> places.getOrDefault(place, Set.of()).size())
                .sum();
    }

    private static List<Place> places(List<String> wanted, @Nullable Condition condition) {
        if (condition == null) {
            return wanted.stream()
                    .map(pattern -> new Place(pattern, null, null))
                    .toList();
        }
        return wanted.stream()
                .flatMap(pattern ->
                        condition.values().stream().map(value -> new Place(pattern, condition.path(), value)))
                .toList();
    }

    /**
     * Removes a filter.
     *
     * @param owner the filter's owner
     * @return whether there was one
     */
    public boolean remove(V owner) {
        Placed<V> placed = all.remove(owner);
        if (placed == null) {
            return false;
        }
        for (Place place : placed.places) {
            places.computeIfPresent(place, (p, there) -> there.remove(placed) && there.isEmpty() ? null : there);
            patterns.computeIfPresent(place.pattern(), (p, count) -> count == 1 ? null : count - 1);
            if (place.path() != null) {
                paths.remove(place.path());
            }
        }
        return true;
    }

    /**
     * Returns whether there is no filter.
     *
     * @return true if it is empty
     */
    public boolean isEmpty() {
        return all.isEmpty();
    }

    /**
     * Finds the filters that match an event.
     *
     * @param event the event
     * @return the owners of the matching filters
     * @throws CodecException if the payload must be read and is not JSON
     */
    public Set<V> passing(Event event) {
        List<String> fitting = fitting(event.type());
        if (fitting.isEmpty()) {
            return Set.of();
        }
        Map<String, String> values =
                paths.isEmpty() ? Map.of() : paths.read(event.payload().json());
        Set<V> passing = new LinkedHashSet<>();
        for (String pattern : fitting) {
            add(new Place(pattern, null, null), event, passing);
            values.forEach((path, value) -> add(new Place(pattern, path, value), event, passing));
        }
        return passing;
    }

    /** Returns the indexed patterns that match a type: the type itself, each prefix up to a dot, and the wildcard. */
    private List<String> fitting(String type) {
        List<String> fitting = new ArrayList<>();
        addIfUsed(type, fitting);
        for (int dot = type.indexOf('.'); dot >= 0; dot = type.indexOf('.', dot + 1)) {
            addIfUsed(type.substring(0, dot + 1) + ANY, fitting);
        }
        addIfUsed(ANY, fitting);
        return fitting;
    }

    private void addIfUsed(String pattern, List<String> fitting) {
        if (patterns.containsKey(pattern)) {
            fitting.add(pattern);
        }
    }

    private void add(Place place, Event event, Set<V> passing) {
        for (Placed<V> placed : places.getOrDefault(place, Set.of())) {
            if (placed.rest == null || placed.rest.passes(event)) {
                passing.add(placed.owner);
            }
        }
    }
}
