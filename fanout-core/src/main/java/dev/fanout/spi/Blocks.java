// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spi;

import dev.fanout.EntityRef;
import dev.fanout.ParkedEntity;
import dev.fanout.spi.Queues.Item;
import java.util.List;
import java.util.Optional;

/**
 * Entities that are <em>blocked</em> for one instance of a queue, since its function failed for an event, and their <em>undecided</em>
 * events: that one, and all that came behind it. They belong to the instance, and outlive attachments and the log.
 *
 * <p>The owner of the partition changes only blocks that are not parked, and people only those that are, so the two never race.
 */
public interface Blocks {

    /**
     * An entity that is blocked for an instance.
     *
     * @param instance the instance's number
     * @param entityNo the entity
     * @param attempts how often the function has failed for its first undecided event
     * @param parked whether it is tried no more
     * @param cause what the function failed with
     */
    record Block(long instance, long entityNo, int attempts, boolean parked, String cause) {

        /** Cuts the cause down to what can be stored. */
        public Block {
            cause = Causes.storable(cause);
        }
    }

    /**
     * Events that are undecided no more.
     *
     * @param instance the instance's number
     * @param entityNo their entity
     * @param upTo the highest of their versions, or {@link #ALL}
     */
    record Decided(long instance, long entityNo, long upTo) {

        /** All versions: the block ends with them. */
        public static final long ALL = Long.MAX_VALUE;
    }

    /**
     * What a step of a queue's cursor changes, in this order. Nothing is added for an instance that was removed.
     *
     * @param blocks new or changed, each at most once
     * @param undecided events of blocked entities; left out as in {@link Queues.Enqueued#items()}, and where they are there already
     * @param decided what is removed
     */
    record Changes(List<Block> blocks, List<Item> undecided, List<Decided> decided) {

        /** Nothing. */
        public static final Changes NONE = new Changes(List.of(), List.of(), List.of());

        /** Copies the lists. */
        public Changes {
            blocks = List.copyOf(blocks);
            undecided = List.copyOf(undecided);
            decided = List.copyOf(decided);
        }
    }

    /**
     * Reads the blocks of a queue's partition.
     *
     * @param queue the queue's name
     * @param partition the partition of its stream
     * @return the blocks, by instance and entity
     */
    List<Block> of(String queue, int partition);

    /**
     * Reads undecided events.
     *
     * @param instance the instance's number
     * @param entityNo the entity
     * @param after the version behind which to begin
     * @param limit how many at the most
     * @param bytes how many bytes of payload and headers at the most; the first comes in any case
     * @return the events in version order, with the positions that they had and without the time of their publication
     */
    List<LogRecord> undecided(long instance, long entityNo, long after, int limit, long bytes);

    /**
     * Lists the entities that are parked for an instance.
     *
     * @param queue the queue's name
     * @param tenant whose instance
     * @param id which one
     * @param limit how many at the most
     * @return the entities, those parked longest first
     */
    List<ParkedEntity> parked(String queue, String tenant, String id, int limit);

    /**
     * Hands parked entities back to their owners, who hear of it as of a change of the instance.
     *
     * @param queue the queue's name
     * @param tenant whose instance
     * @param id which one
     * @param entity which entity; empty for all
     * @param wish whether their undecided events stay, or are removed and counted
     * @return how many entities these are
     */
    long unpark(String queue, String tenant, String id, Optional<EntityRef> entity, Parked.Wish wish);
}
