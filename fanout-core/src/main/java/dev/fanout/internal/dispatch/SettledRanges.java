// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.dispatch;

import dev.fanout.internal.store.Cursors.Counts;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The positions that are settled ahead of the cursor, with their counts. Adjacent positions merge, so the memory depends
 * on the number of unsettled records in between and not on the distance from the cursor. Not thread-safe.
 */
final class SettledRanges {

    /** The positions from {@code first} up to {@code end}, exclusive. */
    record Range(long first, long end, Counts counts) {}

    private final NavigableMap<Long, Range> ranges = new TreeMap<>();

    /** Adds positions that are not contained yet. */
    void add(long from, long end, Counts counts) {
        Range before = containing(from - 1);
        Range after = ranges.remove(end);
        long first = before == null ? from : before.first;
        Counts sum = before == null ? counts : counts.plus(before.counts);
        ranges.put(
                first,
                after == null ? new Range(first, end, sum) : new Range(first, after.end, sum.plus(after.counts)));
    }

    void addAll(SettledRanges other) {
        other.ranges.forEach((from, range) -> add(from, range.end, range.counts));
    }

    /** Changes the counts of a contained position. */
    void correct(long position, Counts change) {
        Range range = Objects.requireNonNull(containing(position));
        ranges.put(range.first, new Range(range.first, range.end, range.counts.plus(change)));
    }

    @Nullable
    Range containing(long position) {
        Map.Entry<Long, Range> floor = ranges.floorEntry(position);
        return floor != null && position < floor.getValue().end ? floor.getValue() : null;
    }

    /** Returns the start of the first range after a position, or {@link Long#MAX_VALUE}. */
    long nextStart(long position) {
        return Objects.requireNonNullElse(ranges.higherKey(position), Long.MAX_VALUE);
    }

    void removeBefore(long position) {
        ranges.headMap(position).clear();
    }

    int size() {
        return ranges.size();
    }
}
