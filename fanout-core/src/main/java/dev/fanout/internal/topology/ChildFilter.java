// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.topology;

import dev.fanout.Event;
import dev.fanout.Filter;
import dev.fanout.internal.runtime.CallWatchdog;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Selects a child's events: applies the declarative filter first, then the registered function. An erased event
 * passes both, because the child may hold data of its entity.
 *
 * @param declarative the declarative filter, if any
 * @param function the filter function, if any
 */
public record ChildFilter(
        @Nullable Filter declarative, @Nullable Predicate<Event> function) implements Predicate<Event> {

    /** Accepts every event. */
    public static final ChildFilter ALL = new ChildFilter(null, null);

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
        return event.erased() || (passesDeclarative(event) && (function == null || function.test(event)));
    }

    /** Tests an event, limiting the function to the handler timeout. */
    public boolean test(Event event, CallWatchdog callWatchdog) {
        return event.erased() || (passesDeclarative(event) && (function == null || callWatchdog.test(function, event)));
    }

    /** Tests only the declarative filter, which runs no user code and needs no timeout. */
    public boolean passesDeclarative(Event event) {
        return declarative == null || event.erased() || declarative.passes(event);
    }

    /** Returns whether events of a type can pass. Runs no user code. */
    public boolean passesType(String type) {
        return (declarative == null || declarative.passesType(type))
                && (!(function instanceof AllOf all) || all.filters().stream().allMatch(one -> one.passesType(type)));
    }

    /** Returns whether the result depends on nothing but the event's type. */
    public boolean testsTypeOnly() {
        return function == null
                && (declarative == null || declarative.conditions().isEmpty());
    }

    /** Returns whether there is no filter, so that every event passes. */
    public boolean acceptsAll() {
        return declarative == null && function == null;
    }
}
