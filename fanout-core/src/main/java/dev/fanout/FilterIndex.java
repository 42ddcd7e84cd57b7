// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import dev.fanout.Filter.Condition;
import dev.fanout.Filter.Operator;
import dev.fanout.internal.bridge.FilterSet;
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
 */
final class FilterIndex<V> implements FilterSet<V> {

    /** A condition with more values than this is not indexed. */
    private static final int MAX_INDEXED_VALUES = 16;

    /** The wildcard in index keys. NUL, because an event type may contain an asterisk. */
    private static final String ANY = "\0";

    private final Map<V, IndexedFilter<V>> all = new HashMap<>();
    private final Map<IndexKey, Set<IndexedFilter<V>>> keys = new HashMap<>();
    private final Map<String, Integer> patterns = new HashMap<>();
    private final PayloadPaths paths = new PayloadPaths();

    /** An index key: a type pattern and, optionally, a value at a path. */
    private record IndexKey(
            String pattern, @Nullable String path, @Nullable String value) {}

    /** An indexed filter and its keys. {@code rest} is null if a key match is sufficient. */
    private static final class IndexedFilter<V> {
        private final V owner;
        private final @Nullable Filter rest;
        private final List<IndexKey> keys;

        IndexedFilter(V owner, @Nullable Filter rest, List<IndexKey> keys) {
            this.owner = owner;
            this.rest = rest;
            this.keys = keys;
        }
    }

    @Override
    public void put(V owner, Filter filter) {
        Objects.requireNonNull(filter, "filter");
        remove(owner);
        List<String> typePatterns = patterns(filter);
        Condition value = mostSelectiveCondition(filter, typePatterns);
        boolean decided = filter.conditions().size() == (value == null ? 0 : 1);
        IndexedFilter<V> indexed = new IndexedFilter<>(owner, decided ? null : filter, indexKeys(typePatterns, value));
        all.put(owner, indexed);
        for (IndexKey key : indexed.keys) {
            keys.computeIfAbsent(key, p -> new LinkedHashSet<>(2)).add(indexed);
            patterns.merge(key.pattern(), 1, Integer::sum);
            if (key.path() != null) {
                paths.add(key.path());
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

    private @Nullable Condition mostSelectiveCondition(Filter filter, List<String> typePatterns) {
        return filter.conditions().stream()
                .filter(one -> one.operator() != Operator.EXISTS && one.values().size() <= MAX_INDEXED_VALUES)
                .min(Comparator.comparingInt(one -> countIndexed(typePatterns, one)))
                .orElse(null);
    }

    /** Counts the filters that are already indexed under a condition's keys. */
    private int countIndexed(List<String> typePatterns, Condition condition) {
        return indexKeys(typePatterns, condition).stream()
                .mapToInt(key -> keys.getOrDefault(key, Set.of()).size())
                .sum();
    }

    private static List<IndexKey> indexKeys(List<String> typePatterns, @Nullable Condition condition) {
        if (condition == null) {
            return typePatterns.stream()
                    .map(pattern -> new IndexKey(pattern, null, null))
                    .toList();
        }
        return typePatterns.stream()
                .flatMap(pattern ->
                        condition.values().stream().map(value -> new IndexKey(pattern, condition.path(), value)))
                .toList();
    }

    @Override
    public boolean remove(V owner) {
        IndexedFilter<V> indexed = all.remove(owner);
        if (indexed == null) {
            return false;
        }
        for (IndexKey key : indexed.keys) {
            keys.computeIfPresent(key, (p, there) -> there.remove(indexed) && there.isEmpty() ? null : there);
            patterns.computeIfPresent(key.pattern(), (p, count) -> count == 1 ? null : count - 1);
            if (key.path() != null) {
                paths.remove(key.path());
            }
        }
        return true;
    }

    @Override
    public boolean isEmpty() {
        return all.isEmpty();
    }

    @Override
    @SuppressWarnings("MixedMutabilityReturnType") // callers only read
    public Set<V> passing(Event event) {
        List<String> matching = matchingPatterns(event.type());
        if (matching.isEmpty()) {
            return Set.of();
        }
        Map<String, String> values =
                paths.isEmpty() ? Map.of() : paths.read(event.payload().json());
        Set<V> passing = new LinkedHashSet<>();
        for (String pattern : matching) {
            add(new IndexKey(pattern, null, null), event, passing);
            values.forEach((path, value) -> add(new IndexKey(pattern, path, value), event, passing));
        }
        return passing;
    }

    /** Returns the indexed patterns that match a type: the type itself, each prefix up to a dot, and the wildcard. */
    private List<String> matchingPatterns(String type) {
        List<String> matching = new ArrayList<>();
        addIfUsed(type, matching);
        for (int dot = type.indexOf('.'); dot >= 0; dot = type.indexOf('.', dot + 1)) {
            addIfUsed(type.substring(0, dot + 1) + ANY, matching);
        }
        addIfUsed(ANY, matching);
        return matching;
    }

    private void addIfUsed(String pattern, List<String> matching) {
        if (patterns.containsKey(pattern)) {
            matching.add(pattern);
        }
    }

    private void add(IndexKey key, Event event, Set<V> passing) {
        for (IndexedFilter<V> indexed : keys.getOrDefault(key, Set.of())) {
            if (indexed.rest == null || indexed.rest.passes(event)) {
                passing.add(indexed.owner);
            }
        }
    }
}
