// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.topology;

import dev.fanout.Event;
import dev.fanout.Filter;
import dev.fanout.internal.store.Erasures.ErasedTypes;
import dev.fanout.internal.upcast.Upcasters;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Tests whether a filter could have accepted an entity's events before they were erased. Only their types are known, so
 * conditions and functions count as passed.
 *
 * <p>If some types are unknown too, they are assumed to share their first segment with the entity type or with a known
 * type. A filter on {@code order.*} then still excludes a customer.
 */
public final class ErasedTypeMatcher {

    private final Set<String> types = new HashSet<>();
    private final Set<String> firstSegments = new HashSet<>();

    public ErasedTypeMatcher(Event tombstone, ErasedTypes erased, Upcasters upcasters) {
        for (String type : erased.names()) {
            types.add(type);
            types.addAll(finalTypes(tombstone, type, upcasters));
        }
        if (!erased.complete()) {
            firstSegments.add("");
            firstSegments.add(firstSegment(tombstone.type()));
            types.forEach(type -> firstSegments.add(firstSegment(type)));
        }
    }

    /**
     * Returns the types under which filters see a stored type, given any event of the entity. A type's name can be reused,
     * so its oldest and newest revision may differ.
     */
    public static List<String> finalTypes(Event any, String type, Upcasters upcasters) {
        return List.of(
                upcasters.finalType(ofType(any, type, 1)), upcasters.finalType(ofType(any, type, Short.MAX_VALUE)));
    }

    /** Returns whether all the filters could have accepted an event. */
    public boolean couldPass(List<Filter> filters) {
        return filters.stream().allMatch(this::couldPass);
    }

    private boolean couldPass(Filter filter) {
        return filter.isAnyType()
                || types.stream().anyMatch(filter::passesType)
                || Stream.concat(filter.types().stream(), filter.prefixes().stream())
                        .map(ErasedTypeMatcher::firstSegment)
                        .anyMatch(firstSegments::contains);
    }

    /** Returns the text up to and including the first dot; empty if there is none. */
    private static String firstSegment(String type) {
        return type.substring(0, type.indexOf('.') + 1);
    }

    private static Event ofType(Event tombstone, String type, int revision) {
        return new Event(
                tombstone.id(),
                tombstone.entity(),
                tombstone.version(),
                type,
                tombstone.payload(),
                Map.of(Event.REVISION_HEADER, Integer.toString(revision)),
                tombstone.occurredAt(),
                false);
    }
}
