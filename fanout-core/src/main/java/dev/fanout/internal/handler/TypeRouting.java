// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.handler;

import dev.fanout.Event;

/** A projection that may call a method for each type of its child's filter, and only skips and reports a tombstone of another type. */
public interface TypeRouting {

    /** Returns false if the application's own projection receives every event instead. */
    default boolean routesByType() {
        return true;
    }

    /** Acts as {@link #routesByType}, but also returns true for a generation of a store whose declared projection does. */
    default boolean mayRouteByType() {
        return routesByType();
    }

    /** Returns whether the method for a tombstone's type takes no {@code Event}, and so cannot tell it from a deletion. */
    default boolean hidesEvent(String type) {
        return false;
    }

    /** Returns whether the filter may name an erasure's type, but no method takes the erasure. Calls no handler. */
    default boolean skips(Event erasure) {
        return false;
    }
}
