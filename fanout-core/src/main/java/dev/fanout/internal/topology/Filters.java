// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.topology;

import dev.fanout.CodecException;
import dev.fanout.Event;
import dev.fanout.Filter;
import dev.fanout.Filter.Condition;
import dev.fanout.Filter.Operator;
import java.util.List;
import java.util.stream.Stream;

/** Compares and combines the declarative filters of two releases. */
public final class Filters {

    private Filters() {}

    /** Returns true only if {@code wide} accepts every event that {@code narrow} accepts. */
    public static boolean covers(Filter wide, Filter narrow) {
        return coversTypes(wide, narrow) && coversConditions(wide, narrow);
    }

    private static boolean coversTypes(Filter wide, Filter narrow) {
        return wide.isAnyType()
                || (!narrow.isAnyType()
                        && narrow.types().stream().allMatch(wide::passesType)
                        && narrow.prefixes().stream()
                                .allMatch(prefix -> wide.prefixes().stream().anyMatch(prefix::startsWith)));
    }

    /** Returns true only if {@code wide} accepts every payload that {@code narrow} accepts. */
    static boolean coversConditions(Filter wide, Filter narrow) {
        return wide.conditions().stream()
                .allMatch(required -> narrow.conditions().stream().anyMatch(given -> implies(given, required)));
    }

    private static boolean implies(Condition given, Condition required) {
        return given.path().equals(required.path())
                && (required.operator() == Operator.EXISTS
                        || (given.operator() != Operator.EXISTS
                                && required.values().containsAll(given.values())));
    }

    /** Returns a filter that covers both. It may accept more, because a filter has no "or". */
    public static Filter union(Filter first, Filter second) {
        if (covers(first, second)) {
            return first;
        }
        if (covers(second, first)) {
            return second;
        }
        Filter union = unionOfTypes(first, second);
        for (Condition one : first.conditions()) {
            Condition other = second.conditions().stream()
                    .filter(candidate -> candidate.path().equals(one.path()))
                    .findFirst()
                    .orElse(null);
            union = other == null ? union : union.and(either(one, other));
        }
        return union;
    }

    private static Filter unionOfTypes(Filter first, Filter second) {
        if (first.isAnyType() || second.isAnyType()) {
            return Filter.anyType();
        }
        String[] patterns =
                Stream.of(first, second).flatMap(Filters::patterns).distinct().toArray(String[]::new);
        try {
            return Filter.type(
                    patterns[0], List.of(patterns).subList(1, patterns.length).toArray(String[]::new));
        } catch (IllegalArgumentException tooMany) {
            return Filter.anyType();
        }
    }

    private static Stream<String> patterns(Filter filter) {
        return Stream.concat(
                filter.types().stream().map(type -> type.replace("*", "\\*")),
                filter.prefixes().stream().map(prefix -> prefix.replace("*", "\\*") + "*"));
    }

    private static Condition either(Condition one, Condition other) {
        Condition exists = new Condition(one.path(), Operator.EXISTS, List.of());
        if (one.equals(exists) || other.equals(exists)) {
            return exists;
        }
        try {
            return new Condition(
                    one.path(),
                    Operator.IN,
                    Stream.concat(one.values().stream(), other.values().stream())
                            .toList());
        } catch (IllegalArgumentException tooMany) {
            return exists;
        }
    }

    /** Tests an event. A payload that is not JSON passes no condition. */
    public static boolean passes(Filter filter, Event event) {
        try {
            return filter.passes(event);
        } catch (CodecException notJson) {
            return false;
        }
    }

    /** Returns a short identifier for a text, the same in every process (64-bit FNV-1a). */
    public static String fingerprint(String text) {
        long hash = 0xcbf29ce484222325L;
        for (int i = 0; i < text.length(); i++) {
            hash = (hash ^ text.charAt(i)) * 0x100000001b3L;
        }
        return Long.toHexString(hash);
    }
}
