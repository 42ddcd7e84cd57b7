// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Removes published records that are older than their stream's retention.
 *
 * <p>An attached child, and each of a queue's instances, <em>holds</em> the records that it has not read. A child that
 * declares {@code dropBehind} holds them only while it, or a child downstream of it, is backfilled.
 */
public interface Retention {

    /**
     * Reads the clock that timestamps records.
     *
     * @return the database's current time
     */
    Instant now();

    /**
     * The result of removing one batch.
     *
     * @param records the number of records removed
     * @param next the position of the oldest record known to be retained, where the next batch starts
     */
    record Batch(long records, long next) {}

    /**
     * Removes the oldest records of a partition in position order, and stops at the first that is held or has not
     * expired. Always keeps the last record, because the partition's head is read from it. Blocks no append or delivery,
     * and takes turns with attaching a child to the stream.
     *
     * @param lease the retention lease
     * @param partition the partition
     * @param from a position below which all records are known to be removed; 0 if unknown
     * @param before the cutoff; records published at or after this time are kept
     * @param limit the maximum number of records
     * @return the result
     * @throws FencedException if another node has acquired the lease; nothing is removed
     */
    Batch remove(Lease lease, StreamPartition partition, long from, Instant before, int limit);

    /**
     * Stores whether children declare {@code dropBehind}. A new attachment does not. May omit one that is locked.
     *
     * @param declared the declarations, by attachment number
     */
    void storeDropBehind(Map<Integer, Boolean> declared);

    /** {@return the numbers of the attachments that hold no records now} */
    Set<Integer> dropping();

    /**
     * A reader that holds expired records.
     *
     * @param attachment the child's attachment number
     * @param tenant the queue instance's tenant; null for the child's cursor
     * @param instance the queue instance's id; null for the child's cursor
     * @param records the number of expired records that it has not read, in all partitions
     */
    record Holder(
            int attachment,
            @Nullable String tenant,
            @Nullable String instance,
            long records) {}

    /**
     * Finds the readers that hold expired records.
     *
     * @param stream the stream number
     * @param before the cutoff, as in {@link #remove}
     * @return for each such child the reader that holds most, by attachment number
     */
    List<Holder> holders(int stream, Instant before);
}
