// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A queue of a stream's events: many instances, each with a waiting line of its own.
 *
 * <p>An event is put into the line of every instance that it matches, in the transaction that moves the queue's cursor: once, and
 * for one entity in version order. A slow instance fills only its own line.
 *
 * <p>Every method that names a tenant has a form without, for the {@linkplain EntityRef#DEFAULT_TENANT default tenant}.
 *
 * <p>Safe for use by many threads and many nodes at once, started or not. Every method throws {@link UnknownChildException} if no
 * queue of the name is attached, {@link StoreUnavailableException} if the database can't be reached, {@link ClosedException} once
 * the engine is closed, {@link IllegalArgumentException} for a tenant or an instance that can't have such a name, and {@link
 * NullPointerException}, naming the argument and the place in a list, for null. Every method that settles items throws {@link
 * IllegalArgumentException} if one was claimed from another queue; nothing has become of any then.
 *
 * <p>What waits in the lines of a queue that was detached can still be claimed and settled.
 */
public interface Queue {

    /** What an instance gets now. */
    enum State {
        /** What the queue comes to. */
        FLOWING,
        /** What it has missed, from the stream, until it is where the queue is. */
        CATCHING_UP,
        /** Nothing: as many items wait as may. It catches up when half of them are gone. */
        SATURATED,
        /** Nothing of entities for which its function fails, until it succeeds; nothing at all while it fails for all. */
        FAILING,
        /** Nothing of entities for which its function went on failing: see {@link Queue#parked(String, String)}. */
        PARKED
    }

    /**
     * An instance as it is stored.
     *
     * @param spec its description
     * @param state what it gets now; of several partitions that differ, the last of these states
     * @param cause what its function failed with; null where it does not fail
     * @param lost how many records the stream removed before it had caught up with them, whether or not it wanted them, or had got
     *     them before the queue was attached anew
     * @param discarded how many parked events were given up
     */
    record Instance(
            InstanceSpec spec, State state, @Nullable String cause, long lost, long discarded) {}

    /** An event that waited for an instance, in a consumer's hands. */
    interface Item {

        /**
         * Returns whose instance it was for.
         *
         * @return the tenant
         */
        String tenant();

        /**
         * Returns which instance it was for.
         *
         * @return the instance's id
         */
        String instance();

        /**
         * Returns the event.
         *
         * @return the event, the same for all instances that got it
         */
        Event event();

        /**
         * Returns how often it has been handed out, this time included.
         *
         * @return 1 or more; above 1, what was done with it before may have taken effect
         */
        int attempt();
    }

    /**
     * What became of items that a consumer wanted to settle.
     *
     * @param done those with which it was done as asked
     * @param lost those that were not the consumer's any more: their lease was over and they were given to somebody else, they had
     *     been settled before, or they are gone with their instance, some time after its removal. Nothing has become of them
     */
    record Settled(List<Item> done, List<Item> lost) {

        /** Copies the lists. */
        public Settled {
            done = List.copyOf(done);
            lost = List.copyOf(lost);
        }

        /**
         * Returns whether it was done with all of them.
         *
         * @return false if any was lost
         */
        public boolean complete() {
            return lost.isEmpty();
        }
    }

    /**
     * How much waits for an instance.
     *
     * @param tenant whose instance
     * @param instance which one
     * @param items how many items wait or are in flight
     * @param dead how many have failed as often as they may
     * @param age how long the oldest of the first has waited; zero where there is none
     */
    record Depth(String tenant, String instance, long items, long dead, Duration age) {}

    /**
     * An item that has failed as often as it may. It is kept, and holds nothing back.
     *
     * @param item the item, as it was handed out last
     * @param cause what it failed with
     * @param diedAt when that was, by the database's clock
     */
    record Dead(Item item, String cause, Instant diedAt) {

        /** Checks that nothing is null. */
        public Dead {
            Objects.requireNonNull(item, "item");
            Objects.requireNonNull(cause, "cause");
            Objects.requireNonNull(diedAt, "diedAt");
        }
    }

    /**
     * Returns the queue's name.
     *
     * @return the name of the child that it is
     */
    String name();

    /**
     * Registers an instance, or changes it if it is there. It is stored, and holds for all that is published from then on,
     * whichever node runs the queue. Where it starts counts the first time only.
     *
     * @param instance its description
     * @return whether it is new
     * @throws RecordsRemovedException if it is to start at a moment since when the stream has removed records
     * @throws CodecException if its config can't be encoded, or is not JSON
     * @throws IllegalArgumentException if it filters by a function that no process knows which could run the queue
     */
    boolean register(InstanceSpec instance);

    /**
     * Registers or changes many instances in one transaction.
     *
     * @param instances their descriptions; one that occurs twice ends as the last says
     * @return how many are new
     * @throws RecordsRemovedException if one is to start at a moment since when the stream has removed records; nothing was changed
     * @throws CodecException if a config can't be encoded, or is not JSON; nothing was changed
     * @throws IllegalArgumentException if one filters by a function that no process knows which could run the queue; nothing was changed
     */
    int register(List<InstanceSpec> instances);

    /**
     * Removes an instance and all that waits for it.
     *
     * @param tenant whose instance
     * @param id which one
     * @return false if there is none
     */
    boolean remove(String tenant, String id);

    /**
     * Removes an instance of the default tenant, as {@link #remove(String, String)} does.
     *
     * @param id which one
     * @return false if there is none
     */
    default boolean remove(String id) {
        return remove(EntityRef.DEFAULT_TENANT, id);
    }

    /**
     * Lists a tenant's instances.
     *
     * @param tenant whose instances
     * @param limit how many at the most, 1 or more
     * @return the instances by id
     * @throws IllegalArgumentException if the limit is not positive
     */
    List<Instance> instances(String tenant, int limit);

    /**
     * Lists the default tenant's instances, as {@link #instances(String, int)} does.
     *
     * @param limit how many at the most, 1 or more
     * @return the instances by id
     */
    default List<Instance> instances(int limit) {
        return instances(EntityRef.DEFAULT_TENANT, limit);
    }

    /**
     * Returns the entities that are parked for an instance. The database is not asked yet.
     *
     * @param tenant whose instance
     * @param instance which one
     * @return access to them
     */
    ParkedEntities parked(String tenant, String instance);

    /**
     * Returns the entities that are parked for an instance of the default tenant, as {@link #parked(String, String)} does.
     *
     * @param instance which one
     * @return access to them
     */
    default ParkedEntities parked(String instance) {
        return parked(EntityRef.DEFAULT_TENANT, instance);
    }

    /**
     * Claims items of any instances, in turn, each in the order of its policy, and no more of one than may be in flight. Nothing is
     * locked while the consumer works: the items are its own until it settles them, or until the lease is over and somebody else
     * claims. Those of one entity come in order: handle them so.
     *
     * @param most how many items at the most, 1 to 10,000
     * @param lease for how long they are the caller's, more than zero and at most a day
     * @return the items; empty if nothing waits that may be handed out now
     * @throws IllegalArgumentException if a number is out of range
     */
    List<Item> claim(int most, Duration lease);

    /**
     * Claims items of one instance.
     *
     * @param tenant whose instance
     * @param instance which one
     * @param most how many items at the most, 1 to 10,000
     * @param lease for how long they are the caller's, more than zero and at most a day
     * @return the items; empty if nothing waits that may be handed out now, or there is no such instance
     * @throws IllegalArgumentException if a number is out of range
     */
    List<Item> claim(String tenant, String instance, int most, Duration lease);

    /**
     * Claims items of one instance of the default tenant, as {@link #claim(String, String, int, Duration)} does.
     *
     * @param instance which one
     * @param most how many items at the most, 1 to 10,000
     * @param lease for how long they are the caller's, more than zero and at most a day
     * @return the items
     */
    default List<Item> claim(String instance, int most, Duration lease) {
        return claim(EntityRef.DEFAULT_TENANT, instance, most, lease);
    }

    /**
     * Removes items that are done, durably, in one round trip.
     *
     * @param items what was claimed of this queue, of any instances
     * @return which of them are done; an item is acknowledged once, by whoever has it
     */
    Settled acknowledge(List<Item> items);

    /**
     * Gives items back, to be handed out again after a while. It does not count as a failure. Later events of the same entity wait
     * behind them, others do not.
     *
     * @param items what was claimed of this queue
     * @param delay how long they wait, zero or more, at most a year
     * @return which of them wait again
     * @throws IllegalArgumentException if the delay is out of range
     */
    Settled release(List<Item> items, Duration delay);

    /**
     * Gives items back that failed. They are handed out again after a pause that grows ({@link Settings#retryBackoff()}); after
     * {@link Settings#attempts()} failures they are dead. A lease that ended counts as a failure, too.
     *
     * @param items what was claimed of this queue
     * @param cause why, for people
     * @return which of them were taken back
     */
    Settled fail(List<Item> items, String cause);

    /**
     * Keeps items for longer.
     *
     * @param items what was claimed of this queue
     * @param lease for how long from now on, more than zero and at most a day
     * @return which of them are still the caller's
     * @throws IllegalArgumentException if the lease is out of range
     */
    Settled extend(List<Item> items, Duration lease);

    /**
     * Begins to work off what waits, on threads of the engine's, until it is stopped or the engine is closed. It needs no {@link
     * Fanout#start()}. While the database can't be reached it waits, and the caller goes on.
     *
     * @param spec who handles the items, and how many at a time
     * @return the running consumer
     */
    Consumer consume(ConsumerSpec spec);

    /**
     * Lists the dead items of an instance.
     *
     * @param tenant whose instance
     * @param instance which one
     * @param limit how many at the most, 1 or more
     * @return the items, those that died first in front
     * @throws IllegalArgumentException if the limit is not positive
     */
    List<Dead> dead(String tenant, String instance, int limit);

    /**
     * Lists the dead items of an instance of the default tenant, as {@link #dead(String, String, int)} does.
     *
     * @param instance which one
     * @param limit how many at the most, 1 or more
     * @return the items, those that died first in front
     */
    default List<Dead> dead(String instance, int limit) {
        return dead(EntityRef.DEFAULT_TENANT, instance, limit);
    }

    /**
     * Lets the dead items of an instance be handed out again, as if they had never failed.
     *
     * @param tenant whose instance
     * @param instance which one
     * @return how many these are
     */
    long requeue(String tenant, String instance);

    /**
     * Lets the dead items of an instance of the default tenant be handed out again, as {@link #requeue(String, String)} does.
     *
     * @param instance which one
     * @return how many these are
     */
    default long requeue(String instance) {
        return requeue(EntityRef.DEFAULT_TENANT, instance);
    }

    /**
     * Counts what waits for the instances of a tenant, item by item: for people and tests, not for loops.
     *
     * @param tenant whose instances
     * @param limit how many instances at the most, 1 or more
     * @return the depths by instance
     * @throws IllegalArgumentException if the limit is not positive
     */
    List<Depth> depths(String tenant, int limit);

    /**
     * Counts what waits for the instances of the default tenant, as {@link #depths(String, int)} does.
     *
     * @param limit how many instances at the most, 1 or more
     * @return the depths by instance
     */
    default List<Depth> depths(int limit) {
        return depths(EntityRef.DEFAULT_TENANT, limit);
    }
}
