// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

/**
 * Receives a stream's events in one process; see {@link Fanout#subscribe(String, Filter, Subscriber)}.
 *
 * <p>Calls for one subscription never overlap, and each happens-before the next. They run on the engine's threads,
 * outside any transaction, and may begin before {@code subscribe} returns. A call may block without delaying other
 * subscribers.
 *
 * <p>Calls have no time limit. A process reads each stream once for all its subscribers, into a buffer of four times {@link
 * Settings#slabRecords()} and {@link Settings#slabBytes()}, and needs only the appender role. While only one node runs, a process that
 * subscribes without {@link Fanout#start()} waits up to {@link Settings#pollInterval()} for events.
 */
public interface Subscriber {

    /** Why a subscriber has missed events, or may have. Later releases can add constants. */
    enum Gap {
        /** Retention removed records before this process read them. */
        RETENTION,
        /** The database was restored, failed over, or lost recent publications in a crash. */
        RESTORE,
        /** The stream was deleted, or has been created again. */
        STREAM_DELETED,
        /** The subscriber fell further behind than this process buffers. */
        TOO_SLOW,
        /** The token is malformed, or from another stream or database, or from before a restore. */
        INVALID_TOKEN,
        /** The token is further behind than this process buffers. */
        EXPIRED_TOKEN,
        /** The subscription began late: the database was unreachable, or Spring has just started it. */
        LATE_START,
        /** {@link #onEvent} threw. The event is not delivered again. */
        SUBSCRIBER_FAILED,
        /** An event could not be read or upcast, or the filter could not parse its payload. */
        UNREADABLE_EVENT,
        /** An entity was erased, and the annotated Spring method takes a payload, which the tombstone lacks. */
        ERASURE
    }

    /**
     * Receives an event. Each entity's events arrive in version order. An {@linkplain Event#erased() erased tombstone}
     * arrives whatever the filter, because the subscriber may hold its entity from another source.
     *
     * @param event the upcast event
     * @param token the position after this event
     * @throws Exception to give up on the event; {@link #onGap} is called next
     */
    void onEvent(Event event, String token) throws Exception;

    /**
     * Announces that events were missed. Discard or reload everything that was derived from the stream. No event that
     * commits after this call has begun is missed without another gap.
     *
     * <p>There is no gap for events that a forwarding child discards, or that a database crash unpublishes while the
     * database's clock is set back. Let cached entries expire to cover those cases.
     *
     * @param gap the reason
     * @param token the position after the gap
     * @throws Exception to be called again after a backoff; no event is delivered meanwhile
     */
    void onGap(Gap gap, String token) throws Exception;
}
