// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.json;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A payload before its upcast, and the values that the upcast added or removed. A value that has only moved to another name
 * or nesting level is neither. Lives for one decoding.
 */
final class OriginalPayload {

    final String json;

    /** Caches the original objects by property name and value. */
    final Map<String, Map<Object, List<Object>>> owners = new HashMap<>();

    private final String upcast;
    private @Nullable Difference difference;

    OriginalPayload(String json, String upcast) {
        this.json = json;
        this.upcast = upcast;
    }

    /** Compares the documents on first use. The parser returns a list as a map with {@code Integer} keys. */
    Difference difference(Function<String, Object> parser) {
        if (difference == null) {
            var before = scalars(parser.apply(json));
            var after = scalars(parser.apply(upcast));
            difference = new Difference(onlyIn(after, before), onlyIn(before, after));
        }
        return difference;
    }

    record Difference(Set<Object> added, Set<Object> removed) {

        boolean adds(@Nullable Object content) {
            return scalars(content).values().stream().anyMatch(added::contains);
        }

        boolean removes(@Nullable Object content) {
            return scalars(content).values().stream().anyMatch(removed::contains);
        }
    }

    /** Returns the values that occur more often in a document, or that replace a value which has not moved away. */
    private static Set<Object> onlyIn(Map<List<?>, Object> document, Map<List<?>, Object> other) {
        Map<Object, Integer> surplus = new HashMap<>();
        document.forEach((path, value) -> surplus.merge(unnamed(path, value), 1, Integer::sum));
        other.forEach((path, value) -> surplus.merge(unnamed(path, value), -1, Integer::sum));
        Set<Object> moved = new HashSet<>();
        document.keySet().stream()
                .filter(path -> !other.containsKey(path))
                .forEach(path -> moved.add(document.get(path)));
        Set<Object> values = new HashSet<>();
        document.forEach((path, value) -> {
            Object replaced = other.get(path);
            if (!value.equals(replaced)
                    && (surplus.getOrDefault(unnamed(path, value), 0) > 0
                            || (replaced != null && !moved.contains(replaced)))) {
                values.add(value);
            }
        });
        return values;
    }

    /** A value's position in a list is part of its identity, and its name is not. */
    private static Object unnamed(List<?> path, Object value) {
        return List.of(path.stream().filter(Integer.class::isInstance).toList(), value);
    }

    /** Returns the values other than null, at any depth, by path. */
    static Map<List<?>, Object> scalars(@Nullable Object content) {
        Map<List<?>, Object> scalars = new HashMap<>();
        if (content instanceof Map<?, ?> members) {
            members.forEach((key, member) -> scalars(member)
                    .forEach((path, value) -> scalars.put(
                            Stream.concat(Stream.of(key), path.stream()).toList(), value)));
        } else if (content != null && !content.equals(Optional.empty())) {
            scalars.put(List.of(), content);
        }
        return scalars;
    }
}
