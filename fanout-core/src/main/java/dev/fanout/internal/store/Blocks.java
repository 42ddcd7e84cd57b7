// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import dev.fanout.EntityRef;
import dev.fanout.ParkedEntity;
import dev.fanout.internal.store.Queues.Item;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * Stores the entities that are <em>blocked</em> for a queue instance because its filter function failed on an event.
 * That event and all later events of the entity are <em>undecided</em>. Blocks and undecided events belong to the
 * instance, and survive reattachment and log retention.
 * <p>The partition's owner changes only blocks that are not parked, and operators change only parked ones, so the two
 * never race.
 */
public interface Blocks {

    /**
     * An entity that is blocked for an instance.
     *
     * @param instance the instance number
     * @param entityNo the entity number
     * @param attempts how often the filter function has failed on the first undecided event
     * @param parked whether the entity waits for a scheduled retry or an operator
     * @param cause the filter function's error
     * @param requeued whether the entity has been parked, and is now retried; the store sets it
     */
    record Block(long instance, long entityNo, int attempts, boolean parked, String cause, boolean requeued) {

        /** Creates a block to store. */
        public Block(long instance, long entityNo, int attempts, boolean parked, String cause) {
            this(instance, entityNo, attempts, parked, cause, false);
        }

        /** Sanitizes and truncates the cause for storage. */
        public Block {
            cause = Causes.storable(cause);
        }
    }

    /**
     * Undecided events to remove because they have been decided.
     *
     * @param instance the instance number
     * @param entityNo the entity number
     * @param upTo the highest version to remove, or {@link #ALL}
     */
    record Decided(long instance, long entityNo, long upTo) {

        /** Selects all versions, and also removes the block. */
        public static final long ALL = Long.MAX_VALUE;
    }

    /**
     * The changes that a queue's checkpoint makes to blocks, applied in component order. Nothing is added for a removed
     * instance.
     *
     * @param blocks new or changed blocks, each at most once
     * @param undecided events of blocked entities; the store skips duplicates and applies the rules of {@link
     *     Queues.Enqueued#items()}
     * @param decided the events to remove
     */
    record Changes(List<Block> blocks, List<Item> undecided, List<Decided> decided) {

        /** No changes. */
        public static final Changes NONE = new Changes(List.of(), List.of(), List.of());

        /** Copies the lists. */
        public Changes {
            blocks = List.copyOf(blocks);
            undecided = List.copyOf(undecided);
            decided = List.copyOf(decided);
        }
    }

    /**
     * Reads the blocks in one partition of a queue.
     *
     * @param queue the queue's name
     * @param partition the partition of the queue's stream
     * @return the blocks, sorted by instance and entity
     */
    List<Block> of(String queue, int partition);

    /**
     * Reads the undecided events of an entity.
     *
     * @param instance the instance number
     * @param entityNo the entity number
     * @param after the version to start after
     * @param limit the maximum number of events
     * @param bytes the maximum size of payloads and headers; the first event is always returned
     * @return the events in version order, with their original positions and without publication times
     */
    List<LogRecord> undecided(long instance, long entityNo, long after, int limit, long bytes);

    /**
     * Lists the entities that are parked for an instance.
     *
     * @param queue the queue's name
     * @param tenant the instance's tenant
     * @param id the instance id
     * @param limit the maximum number of entities
     * @return the entities, longest parked first
     */
    List<ParkedEntity> parked(String queue, String tenant, String id, int limit);

    /**
     * Returns parked entities to their partitions' owners, which see this as a change to the instance.
     *
     * @param queue the queue's name
     * @param tenant the instance's tenant
     * @param id the instance id
     * @param entity the entity; empty for all
     * @param wish whether to keep the undecided events, or to remove and count them
     * @return the number of entities affected
     */
    long unpark(String queue, String tenant, String id, Optional<EntityRef> entity, Parked.Action wish);

    /**
     * Unparks, like {@link #unpark}, the entities that were last tried up to a time, and returns their number.
     *
     * @param discards how many of each entity's oldest events to discard
     */
    long unparkUntil(String queue, String tenant, String id, Optional<EntityRef> entity, Instant until, long discards);

    /** Requeues an entity like {@link #unpark}, but does not start its retry schedule afresh. */
    void unparkOnSchedule(String queue, String id, EntityRef entity);
}
