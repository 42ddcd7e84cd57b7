// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.bridge;

import dev.fanout.Settings;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The work of a child besides its deliveries, declared through {@link EngineAccess}. It runs between deliveries under the
 * child's lease, so it pauses and fails over with the child. Only the last partition runs {@link #step} and {@link #resolve}.
 */
public interface PeriodicWork {

    /** The work of an application's child. */
    PeriodicWork NONE = new PeriodicWork() {};

    /** What a call of {@link #resolve} found. */
    enum Batch {
        EMPTY,
        LAST,
        FULL
    }

    /**
     * Checks the child's preconditions, before each comparison of its projection's {@code storeId()}: before the first
     * delivery, and then every five seconds. The status shows a failure as an unchecked store.
     */
    default void check() {}

    /** Runs one short step, and returns the time until the next, at most a day. Reports its own failures. */
    default Duration step() {
        return Duration.ofDays(1);
    }

    /** Returns the topic whose {@link dev.fanout.internal.store.PendingChanges} this work resolves, or null. */
    default @Nullable String topic() {
        return null;
    }

    /**
     * Resolves and deletes one batch of the topic's changes.
     *
     * @param muteWriters whether writers skip their notification meanwhile, so that the caller must poll afterwards
     */
    default Batch resolve(boolean muteWriters) {
        return Batch.EMPTY;
    }

    /** Returns the time after which the engine interrupts a delivery, a step or a batch of changes. */
    default Duration callTimeout(Settings settings) {
        return settings.handlerTimeout();
    }

    /** Returns whether the child's projection limits its own calls, and so needs no slow start. */
    default boolean limitsItsCalls() {
        return false;
    }
}
