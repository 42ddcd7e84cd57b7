// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.subscription;

import dev.fanout.internal.store.Layout.PartitionSet;
import dev.fanout.internal.store.Log.Head;
import dev.fanout.internal.store.Log.Snapshot;
import java.time.Instant;
import java.util.Arrays;

/**
 * A position in a stream: the next record of each partition of one set. Earlier sets are finished, and later ones are
 * not begun, which preserves the order per entity across a repartition. Not thread-safe.
 *
 * <p>The relay commits asynchronously, so after a server crash the same positions can hold other records. Those are
 * published later than the lost ones. A position therefore also holds an upper bound for the publication time of each
 * partition's previous record.
 */
final class StreamPosition {

    private PartitionSet set;
    private long[] next;
    private long[] bounds;

    /**
     * Creates a position that owns the arrays.
     *
     * @param bounds publication times in microseconds
     */
    StreamPosition(PartitionSet set, long[] next, long[] bounds) {
        this.set = set;
        this.next = next;
        this.bounds = bounds;
    }

    /** Returns the position after the last record. */
    static StreamPosition atEnd(Snapshot snapshot) {
        PartitionSet set = snapshot.set(snapshot.setSizes().size() - 1);
        StreamPosition end = new StreamPosition(set, new long[set.size()], new long[set.size()]);
        for (int partition = set.first(); partition < set.end(); partition++) {
            Head head = snapshot.heads().get(partition);
            end.move(partition, head.position(), micros(head.publishedAt()));
        }
        return end;
    }

    static long micros(Instant time) {
        return time.getEpochSecond() * 1_000_000 + time.getNano() / 1_000;
    }

    StreamPosition copy() {
        return new StreamPosition(set, next.clone(), bounds.clone());
    }

    PartitionSet set() {
        return set;
    }

    long next(int partition) {
        return next[partition - set.first()];
    }

    long bound(int partition) {
        return bounds[partition - set.first()];
    }

    long latestBound() {
        return Arrays.stream(bounds).max().orElse(0);
    }

    /** Returns the next position in any partition of the stream. */
    long next(int partition, Snapshot snapshot) {
        if (partition < set.first()) {
            return snapshot.heads().get(partition).position();
        }
        return partition < set.end() ? next(partition) : 0;
    }

    /** Counts the records that precede a later position and follow this one. */
    long distanceTo(StreamPosition later, Snapshot snapshot) {
        long distance = 0;
        for (int partition = set.first(); partition < later.set.end(); partition++) {
            distance += Math.max(0, later.next(partition, snapshot) - next(partition, snapshot));
        }
        return distance;
    }

    /** Returns false if the log has lost a record that this position has passed, as far as the heads show. */
    boolean fits(Snapshot snapshot) {
        if (set.index() >= snapshot.setSizes().size() || !set.equals(snapshot.set(set.index()))) {
            return false;
        }
        for (int partition = set.first(); partition < set.end(); partition++) {
            Head head = snapshot.heads().get(partition);
            if (head.position() < next(partition)
                    || (head.position() == next(partition) && micros(head.publishedAt()) > bound(partition))) {
                return false;
            }
        }
        return true;
    }

    boolean hasPassed(BufferedEvent event) {
        return event.partition() < set.first()
                || (event.partition() < set.end() && event.position() < next(event.partition()));
    }

    void pass(BufferedEvent event) {
        if (event.set().index() > set.index()) {
            enter(event.set());
        }
        move(event.partition(), event.position() + 1, event.publishedAt());
    }

    /** Moves to the beginning of a later set. */
    void enter(PartitionSet later) {
        set = later;
        next = new long[later.size()];
        bounds = new long[later.size()];
    }

    /** Returns the latest position that has passed no record that this one or the other has yet to pass. */
    StreamPosition earliest(StreamPosition other) {
        StreamPosition earliest = (other.set.index() < set.index() ? other : this).copy();
        if (other.set.index() == set.index()) {
            for (int partition = set.first(); partition < set.end(); partition++) {
                if (other.next(partition) < next(partition)) {
                    earliest.move(partition, other.next(partition), other.bound(partition));
                }
            }
        }
        return earliest;
    }

    private void move(int partition, long position, long bound) {
        next[partition - set.first()] = position;
        bounds[partition - set.first()] = bound;
    }
}
