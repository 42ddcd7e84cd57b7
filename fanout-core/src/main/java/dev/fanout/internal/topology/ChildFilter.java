// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.topology;

import dev.fanout.Event;
import dev.fanout.Filter;
import dev.fanout.internal.problem.MisspelledTypes;
import dev.fanout.internal.runtime.CallWatchdog;
import dev.fanout.internal.store.Erasures;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Selects a child's events: applies the declarative filter first, then the registered function. A function that
 * throws for the tombstone of an erased entity rejects it: the payload and headers that it expects are gone.
 *
 * @param declarative the declarative filter, if any
 * @param function the filter function, if any
 * @param misspellings receives the types of the events that a cursor tests, if the filter names types
 */
public record ChildFilter(
        @Nullable Filter declarative,
        @Nullable Predicate<Event> function,
        @Nullable MisspelledTypes misspellings) implements Predicate<Event> {

    /** Accepts every event. */
    public static final ChildFilter ALL = new ChildFilter(null, null);

    public ChildFilter(@Nullable Filter declarative, @Nullable Predicate<Event> function) {
        this(declarative, function, null);
    }

    /** Returns this filter with a warning about mistyped event types. */
    public ChildFilter checkingSpelling(String child) {
        return declarative == null || declarative.isAnyType()
                ? this
                : new ChildFilter(declarative, function, new MisspelledTypes("child '" + child + "'", declarative));
    }

    /** Combines filters, which are tested in order. */
    static ChildFilter allOf(List<ChildFilter> filters) {
        return new ChildFilter(null, new AllOf(filters));
    }

    private record AllOf(List<ChildFilter> filters) implements Predicate<Event> {

        @Override
        public boolean test(Event event) {
            return filters.stream().allMatch(one -> one.test(event));
        }
    }

    @Override
    public boolean test(Event event) {
        return passesDeclarative(event) && (function == null || function.test(event));
    }

    /** Tests an event, limiting the function to the handler timeout. */
    public boolean test(Event event, CallWatchdog callWatchdog) {
        if (misspellings != null) {
            misspellings.observe(event.type());
        }
        return passesDeclarative(event) && (function == null || callWatchdog.test(guarded(function, event), event));
    }

    /** Returns the function to call for an event: for one that an erasure has changed, one that rejects instead of throwing. */
    private static Predicate<Event> guarded(Predicate<Event> function, Event event) {
        return Erasures.covers(event) ? guarded(function) : function;
    }

    /** Returns this filter for a tombstone: its function rejects instead of throwing. */
    public ChildFilter guarded() {
        return function == null ? this : new ChildFilter(declarative, guarded(function), misspellings);
    }

    /** Returns a function that rejects a tombstone for which the given one throws. */
    public static Predicate<Event> guarded(Predicate<Event> function) {
        return tombstone -> {
            try {
                return function.test(tombstone);
            } catch (Exception | AssertionError expectsContent) {
                return false;
            }
        };
    }

    /** Returns the declarative filters, including those of a combined filter. */
    public List<Filter> declaratives() {
        if (function instanceof AllOf all) {
            return all.filters().stream()
                    .flatMap(one -> one.declaratives().stream())
                    .toList();
        }
        return declarative == null ? List.of() : List.of(declarative);
    }

    /** Tests only the declarative filter, which runs no user code and needs no timeout. */
    public boolean passesDeclarative(Event event) {
        return declarative == null || declarative.passes(event);
    }

    /** Returns whether events of a type can pass. Runs no user code. */
    public boolean passesType(String type) {
        return (declarative == null || declarative.passesType(type))
                && (!(function instanceof AllOf all) || all.filters().stream().allMatch(one -> one.passesType(type)));
    }

    /** Returns whether the result depends on nothing but the event's type. */
    public boolean testsTypeOnly() {
        return (function == null
                        || (function instanceof AllOf all
                                && all.filters().stream().allMatch(ChildFilter::testsTypeOnly)))
                && (declarative == null || declarative.conditions().isEmpty());
    }

    /** Returns whether there is no filter, so that every event passes. */
    public boolean acceptsAll() {
        return declarative == null && function == null;
    }
}
