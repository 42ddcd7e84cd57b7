// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import dev.fanout.EntityRef;
import dev.fanout.internal.store.Lag.Failed;
import dev.fanout.internal.store.Layout.Attachment;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Stores the last failure of a partition with its kind and its event. A failure that {@code Lag.failed} stores, as
 * earlier releases do, replaces it and has no facts.
 */
public interface FailureFacts {

    /** What a failure points to. The names are stored. */
    enum Kind {
        /** The handler's code or the event. */
        HANDLER,
        /** A call that ignores its interrupt. */
        HANGING,
        /** The target, or nothing in particular. */
        OTHER
    }

    /**
     * The event whose call failed. A store MUST keep the entity's number instead of its id, which an erasure may remove.
     *
     * @param retryIn the time until the partition's next retry; zero if that is due, or the call hangs
     * @param suspect whether no other entity of the partition fails, and the failure is not expected to end by itself
     * @param holds whether the later events of the partition or the tenant wait for this one
     */
    record FailedEvent(EntityRef entity, String type, long version, Duration retryIn, boolean suspect, boolean holds) {

        /** Returns whether the event holds its partition or its tenant, and probably does so until an operator acts. */
        public boolean needsOperator() {
            return holds && suspect;
        }
    }

    /**
     * A failure with its facts. The event is null if it is unknown or parked, or its entity no longer exists.
     *
     * @param grace for how long the failure is not current, because other events have just succeeded. Only the status
     *     uses it, so {@link #read} returns zero
     */
    record Failure(Failed failed, Kind kind, @Nullable FailedEvent event, Duration grace) {

        public Failure(Failed failed, Kind kind, @Nullable FailedEvent event) {
            this(failed, kind, event, Duration.ZERO);
        }
    }

    /** Stores at most one failure per partition, and skips those whose attachment no longer exists. */
    void failed(List<Failure> failures);

    /** Returns the last failures that have facts, by partition. Only the status says whether one is still current. */
    List<Failure> read(Attachment attachment);

    /** Returns whether a failed event has been neither applied nor given up since. */
    static boolean isPending(Storage<?> store, Attachment attachment, FailedEvent event) {
        return store.cursors().gate(attachment, event.entity()).version() < event.version()
                && store.eventRequests().requests(attachment).stream()
                        .noneMatch(discard -> discard.accepted()
                                && discard.entity().equals(event.entity())
                                && discard.version() == event.version());
    }

    /** Returns whether the last failure of a partition is a call of this event that did not return. */
    static boolean hung(Storage<?> store, Attachment attachment, EntityRef entity, long version) {
        return store.failureFacts().read(attachment).stream()
                .map(failure -> failure.kind() == Kind.HANGING ? failure.event() : null)
                .anyMatch(event -> event != null && event.entity().equals(entity) && event.version() == version);
    }
}
