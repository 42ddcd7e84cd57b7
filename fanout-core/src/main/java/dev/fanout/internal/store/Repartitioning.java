// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import dev.fanout.InstanceSpec;
import dev.fanout.InstanceSpec.Start;
import java.time.Instant;
import java.util.Map;
import java.util.Set;

/**
 * Changes the number of partitions that a stream publishes to.
 *
 * <p>A repartition never reuses a partition. It <em>seals</em> the stream's current {@linkplain Layout.PartitionSet
 * partition set} and adds a set of new, empty partitions with the next numbers: 2 to 8 to 3 gives the sets 0-1, 2-9 and
 * 10-12. A process with an outdated layout therefore cannot read a record that was published afterwards. Cursors,
 * leases, retention and lag cover the partitions of all sets.
 *
 * <p>Each attachment reads one set at a time. The end of a sealed set is a <em>barrier</em>: the engine runs no cursor
 * of a later set until the attachment has {@linkplain #pass passed} it. {@link Layout#barriers()} lists the attachments
 * that are not in their stream's current set, and MUST be read in the same snapshot as the streams and attachments.
 *
 * <p>For a stream with more than one set, the store's other operations behave as follows.
 *
 * <ul>
 *   <li>{@link Outbox#publish} ignores the partition of an outbox row, and places the row in the current set.
 *   <li>{@link Lifecycle#open} accepts any declared number of partitions.
 *   <li>A child that is attached from the beginning starts in the first set, and any other child in the current one.
 *       The blocked entities of a reattached queue move to that set, as in {@link #pass}.
 *   <li>A set has <em>ended</em> once retention has removed a record of a later set. A new child or queue instance
 *       starts at the end of its partitions, because later events of their entities may be gone. Once every child has
 *       passed such a set, {@link Pruning#prune} no longer keeps the events of its partitions' last records.
 *   <li>{@link RebuildRecords#begin} calls {@link Layout#checkMayRebuild} under a lock that excludes {@link #repartition}.
 *       It also refuses a delayed child whose new cursors would start before the end of a sealed partition.
 *   <li>{@link Queues#register} excludes {@link #pass}, puts no instance behind in a set that the queue has passed, and
 *       calls {@link #checkStart} for each new instance if those sets have a record.
 * </ul>
 */
public interface Repartitioning {

    /**
     * Subtracted from its version to give the position of a parked or undecided event that has moved to another
     * partition. The result is negative, so it is behind every cursor and matches no record in the log.
     */
    long MOVED = 1L << 62;

    /**
     * Seals a stream's current partition set and adds a new one, in one durable transaction. The transaction locks the
     * stream and its attachments, calls {@link Layout#checkMayRepartition}, and increments the fencing token of the
     * stream's lane, so that nothing more is published to the sealed set. Every attachment without a barrier gets one
     * at the sealed set, and every attachment gets cursors at position 0 in the new partitions. Notifies the nodes.
     * Does not wait for appending transactions, and does not block them.
     *
     * @param stream the stream's name
     * @param partitions the size of the new set
     * @return false if the current set already has this size, in which case nothing is checked or changed
     * @throws IllegalArgumentException if the stream is not stored
     * @throws IllegalStateException if the layout's check fails, or a live node runs a release without partition sets
     */
    boolean repartition(String stream, int partitions);

    /**
     * Stores whether children declare an order across entities. A new attachment does not. May omit one that is locked.
     *
     * @param declared the declarations, by attachment number
     */
    void storeKeepsOrder(Map<Integer, Boolean> declared);

    /** {@return the numbers of the attachments that declare an order across entities} They may have ended. */
    Set<Integer> keepingOrder();

    /**
     * Moves an attachment from a sealed partition set to the next, in one durable transaction, if it has finished the
     * set. That is the case if, in every partition of the set:
     *
     * <ul>
     *   <li>the stored cursor is at the end of the log,
     *   <li>no queue instance that still exists is behind at a position before the end of the log, and
     *   <li>no requeue or discard is pending, so that no owner is delivering a parked event.
     * </ul>
     *
     * <p>The transaction locks the attachment, then the leases of the set's partitions, and checks the conditions under
     * those locks. It increments the tokens of these leases and deletes the set's positions of instances. It moves the
     * attachment's parked entities and, for a queue, the entities blocked for its instances to their partitions in the
     * next set. Their events get the position {@code version - }{@link #MOVED}, except those at {@link
     * Cursors.Aside#OF_HISTORY} or above. Cursors and their counts do not change, so only the sum of the parked counts
     * over all partitions is meaningful afterwards. Notifies the nodes.
     *
     * <p>The engine polls this method, so a call that returns false must be cheap and must not wait for a delivery.
     *
     * @param attachment the attachment
     * @param set the index of the set to leave
     * @return whether this call moved the attachment; false also if it has ended or is in another set
     */
    boolean pass(Layout.Attachment attachment, int set);

    /**
     * Assigns the parked entities of a sealed partition to their partitions in the next set, if only requeue and discard
     * requests keep the attachment from {@linkplain #pass passing}. The requests stay pending there. The store moves nothing
     * if the lease is lost, and may skip locked entities.
     *
     * @param lease the lease of the partition
     * @param attachment the attachment
     * @param set the index of the set that the attachment reads
     * @param partition the partition
     * @param busy the numbers of the entities to leave, because the caller may be delivering their events
     * @return whether the attachment has finished the set, apart from requests
     * @since 0.7.0
     */
    boolean handOverParked(Lease lease, Layout.Attachment attachment, int set, int partition, Set<Long> busy);

    /**
     * Rejects a new queue instance that would start in a partition set that its queue has passed.
     *
     * @param instance the instance
     * @param last when the newest record of the passed sets was published
     * @param retained whether that record is younger than the stream's retention
     * @throws IllegalArgumentException if the instance would need such a record
     */
    static void checkStart(InstanceSpec instance, Instant last, boolean retained) {
        boolean isEarlier = switch (instance.start()) {
            case Start.Since(Instant moment) -> !moment.isAfter(last);
            case Start.Beginning _ -> retained;
            case Start.Tail _ -> false;
        };
        if (isEarlier) {
            throw new IllegalArgumentException("instance '" + instance.id() + "' would start before its stream was"
                    + " repartitioned, and the queue no longer reads the earlier partitions: start it at the tail, or"
                    + " at a time after " + last);
        }
    }
}
