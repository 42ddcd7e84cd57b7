// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Hears everything that an operator would count. Every method does nothing by default.
 *
 * <p>Called on the engine's own threads, by many at once, between its steps: implementations must be safe for use by
 * many threads, and quick. What they throw is logged and otherwise ignored.
 */
public interface FanoutListener {

    /** What made a relay look. */
    enum WakeSource {
        /** An append in this process. */
        LOCAL,
        /** A notification from the database. */
        NOTIFICATION,
        /** The relay's own polling while it is awake or on its way to sleep, and its look after a new connection. */
        POLL,
        /** The backstop: nothing had woken the relay for the whole poll interval. */
        BACKSTOP
    }

    /**
     * A relay published events.
     *
     * @param lane whose relay
     * @param events how many
     * @param source what had made it look
     */
    default void published(int lane, int events, WakeSource source) {}

    /**
     * A child's events were delivered and its cursor advanced, durably.
     *
     * @param child which child
     * @param partition which partition
     * @param applied how many events took effect
     * @param gated how many were not newer than what had been applied
     * @param skipped how many the projection skipped
     * @param filtered how many the child's filter kept out
     */
    default void delivered(String child, int partition, long applied, long gated, long skipped, long filtered) {}

    /**
     * A child applied or skipped events, and its checkpoint is committed. Compare {@link Event#occurredAt()} with the current time to
     * measure the latency from append to effect.
     *
     * @param child which child
     * @param partition which partition
     * @param events the events, at least one
     */
    default void acknowledged(String child, int partition, List<Event> events) {}

    /**
     * A delivery failed and will be tried again.
     *
     * @param child which child
     * @param partition which partition
     * @param attempts how many times in a row by now
     * @param cause why; null where the projection itself asked to be called again later
     * @param pause how long until the next attempt
     */
    default void failed(String child, int partition, int attempts, @Nullable Throwable cause, Duration pause) {}

    /**
     * A call of a child's projection or filter was interrupted after {@link Settings#handlerTimeout()} and still has not
     * returned. Its partition stands still until it does; everything else goes on. Told at twice the time, and then each
     * time the call has taken twice as long again.
     *
     * @param child which child
     * @param partition which partition
     * @param elapsed how long the call has taken by now
     */
    default void hanging(String child, int partition, Duration elapsed) {}

    /**
     * An event kept failing while others succeeded, or can't be applied at all: its entity was set aside, durably.
     *
     * @param child which child
     * @param partition which partition
     * @param event the event that failed
     * @param cause what was said of it
     */
    default void parked(String child, int partition, Event event, String cause) {}

    /**
     * The function of a queue's instance failed for an event. The instance gets nothing more of that entity until it has been
     * tried again.
     *
     * @param queue which queue
     * @param tenant whose instance
     * @param instance which one
     * @param attempts how many times in a row by now
     * @param cause why
     */
    default void instanceFailed(String queue, String tenant, String instance, int attempts, Throwable cause) {}

    /**
     * The function of a queue's instance went on failing for an entity, which is parked for that instance, durably: see
     * {@link Queue#parked(String, String)}.
     *
     * @param queue which queue
     * @param tenant whose instance
     * @param instance which one
     * @param cause what was said of it
     */
    default void instanceParked(String queue, String tenant, String instance, String cause) {}

    /**
     * As many items wait for a queue's instance as may. It gets what it misses once half of them are worked off.
     *
     * @param queue which queue
     * @param tenant whose instance
     * @param instance which one
     */
    default void instanceSaturated(String queue, String tenant, String instance) {}

    /**
     * An item of a queue's instance has failed as often as it may: it is dead, kept, and handed out no more until it is requeued. Told
     * once for an instance, by each process that uses the queue, until none of its items is dead any more.
     *
     * @param queue which queue
     * @param tenant whose instance
     * @param instance which one
     * @param cause what the first of them failed with
     */
    default void itemDead(String queue, String tenant, String instance, String cause) {}

    /**
     * How many items wait for an instance of a queue or are in flight, where that has changed. Told by processes that use the queue,
     * about once a second for the instances that they see. Changes by other processes take longer: up to 100 non-empty instances are
     * recounted every 10 seconds.
     *
     * @param queue which queue
     * @param tenant whose instance
     * @param instance which one
     * @param items how many, counted up to 1,000
     */
    default void depth(String queue, String tenant, String instance, int items) {}

    /**
     * The distance of a child behind its stream, measured at each reconcile on the node that runs it.
     *
     * @param child which child
     * @param partition which partition
     * @param records how many published records it has not examined
     */
    default void lag(String child, int partition, long records) {}

    /**
     * What a lag means has changed: it became a burst, got stuck, or passed. Told once per change, and by each running node, whichever works
     * on it: a node that stands still can't tell.
     *
     * @param resource what is behind: {@code lane/<n>} or {@code child/<name>/<partition>}
     * @param lag the lag as it is now
     */
    default void lagChanged(String resource, Status.Lag lag) {}

    /**
     * Records were missing from the log where the cursor stood, and were passed over.
     *
     * @param child which child
     * @param partition which partition
     * @param records how many
     */
    default void lost(String child, int partition, long records) {}

    /**
     * This node took a lease.
     *
     * @param resource what is owned: {@code lane/<n>} or {@code child/<name>/<partition>}
     * @param token the fencing token, higher than all before
     */
    default void leaseTaken(String resource, long token) {}

    /**
     * This node gave a lease back.
     *
     * @param resource what was owned
     */
    default void leaseReleased(String resource) {}

    /**
     * This node gave up a lease that it could not renew, or found that another had taken it.
     *
     * @param resource what was owned
     */
    default void leaseLost(String resource) {}

    /**
     * A write was refused because its lease had been taken by another node. Nothing of it was committed.
     *
     * @param resource what had been owned
     */
    default void fenced(String resource) {}

    /**
     * The database had forgotten commits that this process remembered (crash, promotion of a lagging standby,
     * restore). Nothing was committed, and all memory of it was reloaded.
     *
     * @param resource whose memory
     */
    default void reloaded(String resource) {}

    /**
     * A child is being rebuilt. Told about once a second by one node of all, and once when the rebuild is over.
     *
     * @param rebuild how far it is, or what it came to
     */
    default void rebuilding(Rebuild rebuild) {}

    /**
     * The database goes on from a point in its past: a standby was promoted, or a backup restored, and what was committed since
     * may be lost. Children whose stores are outside the database are marked: they may hold what was lost, until they are
     * rebuilt. Told once by each node.
     *
     * @param incarnation the number of its new life
     */
    default void restored(int incarnation) {}

    /**
     * For the length of a lease, no live node could run an attached child: it stands still, and falls behind. Told once by each
     * node, until one can run it again.
     *
     * @param child which child
     */
    default void unowned(String child) {}

    /**
     * The database can't be reached. Told once per outage.
     *
     * @param cause what was seen
     */
    default void storeUnavailable(Throwable cause) {}

    /** The database can be reached again. */
    default void storeAvailable() {}
}
