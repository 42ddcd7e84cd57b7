// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spi;

import dev.fanout.InstanceSpec;
import dev.fanout.Queue.Instance;
import dev.fanout.Queue.State;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The instances of queues, and what is put into their lines. Items are written by the cursor's own step ({@link Cursors.Advance}).
 *
 * <p>An instance is either with its queue's cursor, and then gets what that examines, or <em>behind</em> in a partition, with a
 * position of its own.
 */
public interface Queues {

    /**
     * An instance to be stored.
     *
     * @param spec its description
     * @param config its config as JSON, null for none
     */
    record Registration(InstanceSpec spec, @Nullable String config) {}

    /**
     * What the fan-out needs to know of an instance.
     *
     * @param no its number, never given again; among the instances of a queue, one that became visible later has a higher one
     * @param change the number of its last change, higher than that of every change of the queue that became visible before
     * @param removed whether it is gone
     * @param late whether it began behind the queue's cursor
     * @param tenant whose instance it is
     * @param id which one
     * @param depthLimit how many items may wait
     * @param filter its filter as JSON
     * @param function the name of its function, null for none
     * @param config what that is made from, as JSON; null for none
     */
    record Subscription(
            long no,
            long change,
            boolean removed,
            boolean late,
            String tenant,
            String id,
            int depthLimit,
            String filter,
            @Nullable String function,
            @Nullable String config) {}

    /**
     * An event for an instance.
     *
     * @param instance the instance's number
     * @param position the event's position in the partition of the step
     * @param entityNo the event's entity
     * @param version the event's version
     */
    record Item(long instance, long position, long entityNo, long version) {}

    /**
     * An instance that is not where its queue's cursor is.
     *
     * @param instance the instance's number
     * @param position the first position that it has not got
     * @param state why: never {@link State#FLOWING} or {@link State#PARKED}
     * @param change the number of the instance's last change as it was then
     * @param attempts how often its function has failed for all that it was shown
     * @param cause with what; null where it has not
     */
    record Behind(
            long instance,
            long position,
            State state,
            long change,
            int attempts,
            @Nullable String cause) {

        /** Cuts the cause down to what can be stored. */
        public Behind {
            cause = cause == null ? null : Causes.storable(cause);
        }
    }

    /**
     * What a step of a queue's cursor writes besides.
     *
     * @param items what is put into lines, in log order. The store leaves out what an instance has got before, what is older than
     *     an event of the same entity that it has got, and what is for an instance that was removed
     * @param behind instances that are behind now, or still are elsewhere
     * @param joined instances that are where the cursor is from this step on
     * @param blocks what changes of entities that are blocked for instances
     * @param lost how many more records instances have missed, by their numbers
     */
    record Enqueued(
            List<Item> items, List<Behind> behind, Set<Long> joined, Blocks.Changes blocks, Map<Long, Long> lost) {

        /** Nothing. */
        public static final Enqueued NONE = new Enqueued(List.of(), List.of(), Set.of());

        /** Copies the collections. */
        public Enqueued {
            items = List.copyOf(items);
            behind = List.copyOf(behind);
            joined = Set.copyOf(joined);
            lost = Map.copyOf(lost);
        }

        /**
         * Makes a step in which no function failed and nothing was lost.
         *
         * @param items what is put into lines
         * @param behind instances that are behind
         * @param joined instances that join the cursor
         */
        public Enqueued(List<Item> items, List<Behind> behind, Set<Long> joined) {
            this(items, behind, joined, Blocks.Changes.NONE, Map.of());
        }

        /**
         * Returns whether there is nothing to write.
         *
         * @return true if all are empty
         */
        public boolean isEmpty() {
            return equals(NONE);
        }
    }

    /**
     * Stores instances, new or changed, in one transaction.
     *
     * @param queue the queue's name
     * @param instances the instances, each at most once
     * @return how many are new; empty if no queue of the name is attached
     * @throws dev.fanout.RecordsRemovedException if one can't start where it was to; nothing was stored
     */
    OptionalInt register(String queue, List<Registration> instances);

    /**
     * Removes an instance. What waits for it is swept away later.
     *
     * @param queue the queue's name
     * @param tenant whose instance
     * @param id which one
     * @return false if there is none, or no queue of the name is attached
     */
    boolean remove(String queue, String tenant, String id);

    /**
     * Lists a tenant's instances.
     *
     * @param queue the queue's name
     * @param tenant whose instances
     * @param limit how many at the most
     * @return the instances by id
     */
    List<Instance> list(String queue, String tenant, int limit);

    /**
     * Reads which functions are in use.
     *
     * @return their names, by the name of the queue whose instances filter by them
     */
    Map<String, Set<String>> functions();

    /**
     * Reads instances that were registered, changed or removed.
     *
     * @param queue the queue's name
     * @param since the number of the last change that is known, 0 for none
     * @param limit how many at the most
     * @return the instances as they are now, by the number of their last change
     */
    List<Subscription> changes(String queue, long since, int limit);

    /**
     * Reads which instances are behind.
     *
     * @param attachment the queue's attachment
     * @param partition the partition of its stream
     * @return the instances
     */
    List<Behind> behind(Layout.Attachment attachment, int partition);

    /**
     * Reads how far any owner of a queue's partition can have come, also ahead of its cursor.
     *
     * @param attachment the queue's attachment
     * @param partition the partition of its stream
     * @return the position behind the last record that is due
     */
    long horizon(Layout.Attachment attachment, int partition);

    /**
     * Counts what waits.
     *
     * @param instances the instances' numbers
     * @param atMost how far to count
     * @return how many items wait for each of them
     */
    Map<Long, Integer> depths(Collection<Long> instances, int atMost);

    /**
     * Returns the entities that are blocked for instances.
     *
     * @return access to them
     */
    Blocks blocks();
}
