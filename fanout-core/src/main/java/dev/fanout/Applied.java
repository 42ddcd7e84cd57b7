// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

/**
 * The result of waiting for a child to apply an event. If the event is not applied yet, the caller can read the primary
 * instead.
 */
public enum Applied {

    /** The child has applied the event, or a newer one of the same entity. */
    APPLIED,

    /**
     * The child has parked the entity because of this event or an earlier one. The event waits until it is requeued.
     */
    PARKED,

    /**
     * The event will never reach the child. It was not published to a stream that leads there, a filter excludes it, its
     * append was {@linkplain Appended#ignored() ignored}, or its transaction rolled back and another event has its version.
     */
    FILTERED,

    /** The child is being rebuilt and has not reached the event. Its store is incomplete until the rebuild ends. */
    REBUILDING,

    /**
     * The timeout expired. The event may be applied later. It will never be applied if it was discarded, its record was
     * lost, or a rebuild in place was cancelled before reaching it.
     *
     * <p>In Spring Boot, a wait also ends at once with this result if its request would hold the pool's last connections.
     */
    TIMED_OUT
}
