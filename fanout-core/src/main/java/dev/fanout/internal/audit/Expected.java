// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.audit;

import dev.fanout.Event;
import dev.fanout.internal.store.AuditRecords.EntityState;
import org.jspecify.annotations.Nullable;

/**
 * What the store should hold for one entity.
 *
 * @param known whether that could be determined
 * @param content the content; null for no entry
 * @param event the stored event that a repair passes to the store
 * @param version the version that a repair stores
 * @param unpublished whether the repair needs a new event, as when the source's row differs from the entity's newest one
 * @param state the entity in fanout; null if it has no event, or was not read
 */
record Expected(
        boolean known,
        @Nullable String content,
        @Nullable Event event,
        long version,
        boolean unpublished,
        @Nullable EntityState state) {

    static final Expected NOTHING = new Expected(true, null, null, 0, false, null);

    static Expected unknown(@Nullable EntityState state) {
        return new Expected(false, null, null, 0, false, state);
    }

    long entityVersion() {
        return state == null ? 0 : state.version();
    }

    long gate() {
        return state == null ? 0 : state.gate();
    }

    boolean isParked() {
        return state != null && state.parked();
    }

    boolean isErased() {
        return event != null && event.erased();
    }

    /** Returns whether the child has applied the entity's newest event. */
    boolean isApplied() {
        return state != null && state.gate() >= state.version();
    }
}
