// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.handler;

/** A projection that may call a method for each type of its child's filter, and only skips and reports a tombstone of another type. */
public interface TypeRouting {

    /** Returns false if the application's own projection receives every event instead. */
    default boolean routesByType() {
        return true;
    }
}
