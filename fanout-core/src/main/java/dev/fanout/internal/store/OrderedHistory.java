// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import dev.fanout.Rebuild;
import dev.fanout.internal.store.Layout.Rebuilding;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/**
 * Reads the history in append order. An event's sequence number is above those of the earlier events of its transaction,
 * and of all events that had committed before it was appended, unless the database's sequence was behind at that time.
 */
public interface OrderedHistory {

    /** Ends the cause of a finished rebuild that {@linkplain #expectOrder expected the append order} and did not keep it. */
    String UNORDERED = StoredCauses.UNORDERED;

    /**
     * Consecutive events of all streams.
     *
     * @param sequences their sequence numbers, ascending
     * @param entities their entity numbers, negated for events that were not appended to the requested stream
     */
    @SuppressWarnings("ArrayRecordComponent") // every partition holds thousands of keys
    record Keys(long[] sequences, long[] entities) {}

    /**
     * Events in append order.
     *
     * @param last the sequence number of the last record, or 0
     * @param inverted whether a record's previous version in the stream has a higher sequence number
     */
    record Events(List<LogRecord> records, long last, boolean inverted) {}

    /** Adds {@link #UNORDERED} to a rebuild's cause if it applies. */
    static Optional<String> cause(Optional<String> other, boolean unordered) {
        return unordered ? Optional.of(other.map(first -> first + "; ").orElse("") + UNORDERED) : other;
    }

    /** Returns whether a result is a drill whose only cause is {@link #UNORDERED}. Such a drill has not failed. */
    static boolean isInconclusiveDrill(Rebuild result) {
        return result.form() == Rebuild.Form.DRILL && result.cause().equals(Optional.of(UNORDERED));
    }

    /** Returns the highest sequence number of a committed event, or 0. */
    long lastSequence();

    /** Lists committed events. It misses those of open transactions, which the caller MUST get from the log. */
    Keys keys(int stream, long after, long upTo, int limit);

    /** Returns the entities whose tenant belongs to a partition, counted from the start of a set of that size. */
    List<Long> inTenantPartition(Collection<Long> entities, int partition, int size);

    /** Reads those of the ascending sequence numbers that the stream has. The first event ignores the byte limit. */
    Events events(int stream, List<Long> sequences, long bytes);

    /**
     * Records durably that a rebuild should replay in append order. It then counts as unordered if it had applied an
     * event before the first such call, or if a partition's checkpoint has a positive entity number.
     */
    void expectOrder(Rebuilding rebuild);

    /** Returns whether a rebuild counts as unordered; see {@link #expectOrder}. */
    boolean isUnordered(Rebuilding rebuild);
}
