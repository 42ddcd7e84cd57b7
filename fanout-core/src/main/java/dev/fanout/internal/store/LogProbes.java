// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import java.time.Instant;
import java.util.List;
import java.util.Set;

/** Checks the outbox and the log without reading payloads. Each check is one read-only statement. */
public interface LogProbes {

    /** Returns whether at least {@code rows} committed rows wait beyond a lane's frontier. */
    boolean hasWaiting(int lane, Frontier frontier, int rows);

    /** Returns whether the log holds each of the records at its position, with the same event and publication time. */
    boolean containsAll(StreamPartition partition, List<LogRecord> records);

    /**
     * Returns whether a range of positions holds an event of one of the types that was not appended to {@code stream}.
     *
     * @param to the end of the range, exclusive
     * @param since events that were appended earlier do not count
     */
    boolean hasUnrouted(StreamPartition partition, long from, long to, Set<String> types, int stream, Instant since);

    /** Like {@link #hasUnrouted}, but selects the events by their entity type. */
    boolean hasUnroutedEntities(
            StreamPartition partition, long from, long to, Set<String> entityTypes, int stream, Instant since);
}
