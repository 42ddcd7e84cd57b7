// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.time.Duration;

/** A running subscription, created by {@link Fanout#subscribe(String, Filter, Subscriber)}. Thread-safe. */
public interface Subscription extends AutoCloseable {

    /**
     * Returns the position after the last event that the subscriber has handled or its filter has excluded. Send it
     * with heartbeats, so that a client that receives few events keeps a recent token.
     * A token has about 30 characters, and up to 5 more per partition. It stays valid after a repartition.
     *
     * @return a URL-safe token. While a gap is still to be announced, resuming from the token announces one
     */
    String token();

    /**
     * Returns how long ago the subscriber was last known to have every committed event. An idle subscription shows up
     * to {@link Settings#pollInterval()}. The value grows while the database is unreachable, the subscriber blocks, or
     * events wait for a relay or for a child that feeds the stream. It includes such a child's delay, and also grows while
     * that child is detached or has parked events.
     * A database crash, or a database clock that is set back, can make the value too low.
     * This method does not query the database.
     *
     * @return the time for which a cache may have been stale
     */
    Duration staleness();

    /**
     * Ends the subscription, and waits for a running call of the subscriber. No call begins afterwards. In a subscriber
     * or any other engine callback, this method neither waits nor interrupts.
     *
     * @param timeout the maximum time to wait, after which the call is interrupted; zero or less does not wait
     * @return whether no call is running any more
     */
    boolean stop(Duration timeout);

    /** Stops, waiting up to {@link Fanout#CLOSE_TIMEOUT}. */
    @Override
    default void close() {
        stop(Fanout.CLOSE_TIMEOUT);
    }
}
