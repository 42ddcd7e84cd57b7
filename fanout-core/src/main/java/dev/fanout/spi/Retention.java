// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spi;

import java.time.Instant;

/** Removes published records that are older than their stream's retention. */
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
     * Removes the oldest records of a partition in position order, and stops at the first that has not expired. Always
     * keeps the last record, because the partition's head is read from it. Locks only the rows that it removes, and
     * never waits for a lock.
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
}
