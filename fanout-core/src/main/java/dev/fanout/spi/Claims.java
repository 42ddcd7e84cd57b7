// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spi;

import dev.fanout.Queue.Depth;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * What consumers do with the items that wait for instances of queues. Each call is a transaction of its own: nothing is locked while
 * a consumer works. The protocol is in docs/queues.md.
 *
 * <p>An item is claimed with a lease. It stays the claimer's until it is settled, or until another claim finds the lease over: from
 * then on every call about it answers that it is lost.
 */
public interface Claims {

    /**
     * The line of an instance.
     *
     * @param no the instance's number, never given again
     * @param tenant whose instance it is
     * @param id which one
     */
    record Line(long no, String tenant, String id) {}

    /**
     * An item in a consumer's hands.
     *
     * @param line the instance's number
     * @param no the item's number, which grows along the line
     * @param attempt how often it has been handed out, this time included: tells one lease from the next
     * @param entityNo the event's entity
     * @param version the event's version
     * @param asOf what the store tells it by from an item that got its number after a crash
     */
    record Claim(long line, long no, int attempt, long entityNo, long version, long asOf) {}

    /**
     * What becomes of items that are not done.
     *
     * @param inFlight whether they stay the consumer's, with a new lease
     * @param after when they are due again, or for how long the new lease is
     * @param failed whether the attempt has failed
     * @param attempts how many failures make an item dead; 0 for at once
     * @param cause why it failed, for people
     */
    record Holding(
            boolean inFlight,
            Duration after,
            boolean failed,
            int attempts,
            @Nullable String cause) {

        /** Cuts the cause down to what can be stored. */
        public Holding {
            cause = cause == null ? null : Causes.storable(cause);
        }
    }

    /**
     * An item that is given up.
     *
     * @param claim the item, with the number of its attempts
     * @param cause what the last one failed with
     * @param diedAt when that was, by the database's clock
     */
    record Dead(Claim claim, String cause, Instant diedAt) {}

    /**
     * Finds the line of an instance.
     *
     * @param queue the queue's name
     * @param tenant whose instance
     * @param id which one
     * @return its line, if it is registered
     */
    Optional<Line> line(String queue, String tenant, String id);

    /**
     * Finds lines in which something waits or is in flight. Not for each claim: it costs a probe for each of them.
     *
     * @param queue the queue's name
     * @param after behind which line to look on; 0 for the first
     * @param limit how many at the most
     * @return the lines, by number
     */
    List<Line> lines(String queue, long after, int limit);

    /**
     * Claims items of lines in turn, in the order of each line's policy. Lines that another claim is looking at are passed over, and so
     * are those that are not <em>plain</em>: with something in flight or held, with something that was left behind what was handed out
     * last, because an earlier event of its entity was in flight, or in no order.
     *
     * @param lines the lines' numbers, each once
     * @param most how many items at the most
     * @param lease for how long they are the caller's
     * @return the items; fewer than asked for where lines are passed over or empty
     */
    List<Claim> claimPlain(List<Long> lines, int most, Duration lease);

    /**
     * Claims items of lines in turn, whatever state they are in. What came back and is due comes first. Lines that another claim is
     * looking at are passed over.
     *
     * @param lines the lines' numbers, each once
     * @param most how many items at the most
     * @param lease for how long they are the caller's
     * @param attempts how many failures make an item dead: a lease that is over counts as one
     * @return the items
     */
    List<Claim> claim(List<Long> lines, int most, Duration lease, int attempts);

    /**
     * Reads the events of items.
     *
     * @param claims the items, all of one queue
     * @return their events, in any order, each once, with the current incarnation and their tenant sequences
     */
    List<LogRecord> events(List<Claim> claims);

    /**
     * Returns a counter that rises when a claim, or a listing of dead items, finds that events and lines read earlier may be
     * stale, for example after a restore. The engine then drops its cached copies. Does not query the database.
     *
     * @return the counter; always 0 by default, for a store that is never restored
     */
    default long generation() {
        return 0;
    }

    /**
     * Removes items that are done, durably.
     *
     * @param claims the items, of any lines
     * @return those that are not the caller's any more
     */
    List<Claim> acknowledge(List<Claim> claims);

    /**
     * Says what becomes of items that are not done.
     *
     * @param claims the items, of any lines
     * @param how what becomes of them
     * @return those that are not the caller's any more; nothing has become of them
     */
    List<Claim> hold(List<Claim> claims, Holding how);

    /**
     * Lists the dead items of instances.
     *
     * @param lines the instances' numbers, each once
     * @param limit how many of each at the most
     * @return the items, of each instance those that died first in front
     */
    List<Dead> dead(Collection<Long> lines, int limit);

    /**
     * Lets dead items of an instance come again, as if they had never failed.
     *
     * @param line the instance's number
     * @param items which ones, empty for all
     * @return how many these are
     */
    long requeue(long line, Optional<List<Long>> items);

    /**
     * Counts what waits for a tenant's instances, item by item.
     *
     * @param queue the queue's name
     * @param tenant whose instances
     * @param id which one; empty for all
     * @param limit how many instances at the most
     * @return the counts by id
     */
    List<Depth> depths(String queue, String tenant, Optional<String> id, int limit);
}
