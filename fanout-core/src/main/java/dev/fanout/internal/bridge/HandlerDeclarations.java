// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.bridge;

import dev.fanout.internal.store.Layout;
import java.util.List;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.stream.Stream;

/**
 * What the engine needs to know of an application whose streams a framework selects.
 *
 * @param application the application's name, or the empty string
 * @param followedTypes the entity types whose routes follow the stored layout
 * @param routes returns the stored streams that such a type is appended to, besides the declared ones
 * @param addsRoute whether a handler needs a route that running processes have yet to read
 * @param guessed whether the streams were selected without the stored layout; the engine then never opens the store
 */
public record HandlerDeclarations(
        String application,
        List<Handler> handlers,
        Set<String> followedTypes,
        BiFunction<String, Layout, List<Layout.Stream>> routes,
        boolean addsRoute,
        boolean guessed) {

    /** The value for an application that declares all its streams and children itself. */
    public static final HandlerDeclarations NONE =
            new HandlerDeclarations("", List.of(), Set.of(), (type, layout) -> List.of(), false, false);

    /** Adds handlers whose streams need no plan. */
    public HandlerDeclarations with(String name, List<Handler> more) {
        List<Handler> all = Stream.concat(handlers.stream(), more.stream()).toList();
        return new HandlerDeclarations(name, all, followedTypes, routes, addsRoute, guessed);
    }

    /**
     * A child that was declared as a handler, or a schedule, whose name is {@code <queue>/<schedule>}.
     *
     * @param classes the sorted names of the classes that implement it
     * @param entityTypes the types whose events it expects from every publisher; empty if it names its stream
     */
    public record Handler(String name, List<String> classes, Set<String> entityTypes) {

        /** Returns the handler's own name, or the queue of a schedule. */
        public String child() {
            return name.split("/", 2)[0];
        }

        public boolean isSchedule() {
            return name.contains("/");
        }

        /** Identifies the classes. Its fingerprint is a stored format. */
        public String code() {
            return classes.toString();
        }
    }
}
