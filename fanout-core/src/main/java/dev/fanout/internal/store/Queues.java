// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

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
 * Stores the instances of queues and their enqueue state. Items are written with the cursor's checkpoint ({@link
 * Cursors.Advance}).
 * <p>In each partition, an instance either follows the queue's cursor and receives the records that it examines, or is
 * <em>behind</em> and has its own position.
 */
public interface Queues {

    /**
     * An instance to store.
     *
     * @param spec the instance's specification
     * @param config the instance's configuration as JSON; null for none
     * @param allTenants whether the instance is the template of a declaration for all tenants, or a copy of that
     */
    record Registration(InstanceSpec spec, @Nullable String config, boolean allTenants) {

        /**
         * Creates the registration of an instance that is neither a template nor a copy.
         *
         * @param spec the instance's specification
         * @param config the instance's configuration as JSON; null for none
         */
        public Registration(InstanceSpec spec, @Nullable String config) {
            this(spec, config, false);
        }
    }

    /**
     * The data that the engine needs to enqueue events for an instance.
     *
     * @param no the instance number, never reused; within a queue, numbers increase in the order in which instances
     *     become visible
     * @param change the number of the instance's last change; within a queue, numbers increase in the order in which
     *     changes become visible
     * @param removed whether the instance was removed
     * @param late whether the instance started behind the queue's cursor
     * @param tenant the instance's tenant
     * @param id the instance id
     * @param depthLimit the maximum number of waiting items
     * @param filter the declarative filter as JSON
     * @param function the name of the filter function; null for none
     * @param config the filter function's configuration as JSON; null for none
     * @param allTenants the {@link Registration#allTenants()} of the latest registration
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
            @Nullable String config,
            boolean allTenants) {}

    /**
     * An event to enqueue for an instance.
     *
     * @param instance the instance number
     * @param position the event's position in the checkpoint's partition
     * @param entityNo the event's entity number
     * @param version the event's version
     */
    record Item(long instance, long position, long entityNo, long version) {}

    /**
     * An instance that lags behind its queue's cursor.
     *
     * @param instance the instance number
     * @param position the first position that the instance has not received
     * @param state the reason; never {@link State#FLOWING} or {@link State#PARKED}
     * @param change the number of the instance's last change when this state was recorded
     * @param attempts how often the filter function has failed on all events passed to it
     * @param cause the filter function's error; null if it has not failed
     */
    record Behind(
            long instance,
            long position,
            State state,
            long change,
            int attempts,
            @Nullable String cause) {

        /** Sanitizes and truncates the cause for storage. */
        public Behind {
            cause = cause == null ? null : Causes.storable(cause);
        }
    }

    /**
     * The changes to instance queues that are written with a queue's checkpoint.
     *
     * @param items the items to enqueue, in log order. The store skips an item if the instance has already received
     *     that event or a later one of the same entity, or if the instance was removed
     * @param behind instances that have fallen behind, or are still behind at a new position
     * @param joined instances that follow the cursor from this checkpoint on
     * @param blocks the changes to blocked entities
     * @param lost the number of additional records missed, by instance number
     */
    record Enqueued(
            List<Item> items, List<Behind> behind, Set<Long> joined, Blocks.Changes blocks, Map<Long, Long> lost) {

        /** No changes. */
        public static final Enqueued NONE = new Enqueued(List.of(), List.of(), Set.of());

        /** Copies the collections. */
        public Enqueued {
            items = List.copyOf(items);
            behind = List.copyOf(behind);
            joined = Set.copyOf(joined);
            lost = Map.copyOf(lost);
        }

        /**
         * Creates changes with no filter failures and no lost records.
         *
         * @param items the items to enqueue
         * @param behind instances that are behind
         * @param joined instances that have caught up with the cursor
         */
        public Enqueued(List<Item> items, List<Behind> behind, Set<Long> joined) {
            this(items, behind, joined, Blocks.Changes.NONE, Map.of());
        }

        /**
         * Returns whether there is nothing to write.
         *
         * @return true if all components are empty
         */
        public boolean isEmpty() {
            return equals(NONE);
        }
    }

    /**
     * Creates or updates instances in one transaction.
     *
     * @param queue the queue's name
     * @param instances the instances, each at most once
     * @return the number of new instances, or empty if no queue with this name is attached
     * @throws dev.fanout.RecordsRemovedException if the records at an instance's start position have been removed;
     *     nothing is stored
     */
    OptionalInt register(String queue, List<Registration> instances);

    /**
     * Removes an instance. A later sweep removes its waiting items.
     *
     * @param queue the queue's name
     * @param tenant the instance's tenant
     * @param id the instance id
     * @return false if the instance does not exist, or no queue with this name is attached
     */
    boolean remove(String queue, String tenant, String id);

    /**
     * Lists a tenant's instances.
     *
     * @param queue the queue's name
     * @param tenant the tenant
     * @param limit the maximum number of instances
     * @return the instances, sorted by id
     */
    List<Instance> list(String queue, String tenant, int limit);

    /**
     * Reads which filter functions instances use.
     *
     * @return the function names, by queue name
     */
    Map<String, Set<String>> functions();

    /**
     * Reads the instances that were registered, changed or removed since a given change.
     *
     * @param queue the queue's name
     * @param since the number of the last known change; 0 for none
     * @param limit the maximum number of instances
     * @return the current state of the instances, sorted by change number
     */
    List<Subscription> changes(String queue, long since, int limit);

    /**
     * Reads the instances that are behind in a partition.
     *
     * @param attachment the queue's attachment
     * @param partition the partition of the queue's stream
     * @return the instances
     */
    List<Behind> behind(Layout.Attachment attachment, int partition);

    /**
     * Reads the furthest position that any owner of a queue's partition can have reached, including deliveries ahead of
     * the cursor.
     *
     * @param attachment the queue's attachment
     * @param partition the partition of the queue's stream
     * @return the position after the last due record
     */
    long horizon(Layout.Attachment attachment, int partition);

    /**
     * Counts waiting items.
     *
     * @param instances the instance numbers
     * @param atMost the cap on each count
     * @return the counts, by instance number
     */
    Map<Long, Integer> depths(Collection<Long> instances, int atMost);

    /**
     * Counts the items that count towards a depth limit. Items that are retried after a failure do not, nor do those that
     * a claim has put behind them. At most 10,000 items are exempt, and at most 100 of entities whose failures may be an
     * outage.
     *
     * @param instances the instance numbers
     * @param atMost the cap on each count
     * @return the counts, by instance number
     */
    Map<Long, Integer> backlogs(Collection<Long> instances, int atMost);
}
