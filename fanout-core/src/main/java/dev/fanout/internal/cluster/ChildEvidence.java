// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cluster;

import dev.fanout.Event;
import dev.fanout.spi.LogRecord;
import dev.fanout.spi.internal.Promotions.Evidence;
import dev.fanout.spi.internal.Promotions.Read;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BinaryOperator;

/**
 * Remembers what this node has read for one attachment in one incarnation. Thread-safe.
 *
 * <p>A standby has a prefix of the commits, so one publication proves all earlier ones. But publications commit
 * asynchronously, and even a synchronous standby can lack the last ones. The latest events are therefore kept one by one.
 */
final class ChildEvidence {

    /** About 100 kB per child. */
    private static final int RECENT = 1_000;

    /** Compares the time first, because positions are reused after a server crash. */
    private static final BinaryOperator<Read> LATER =
            BinaryOperator.maxBy(Comparator.comparing(Read::committedAt).thenComparingLong(Read::position));

    private final Deque<Read> recent = new ArrayDeque<>();
    private final Map<Integer, Read> earlier = new HashMap<>();
    private String child = "";
    private long tokens;

    synchronized void read(int partition, List<LogRecord> records) {
        for (LogRecord one : records) {
            Event event = one.event();
            recent.add(new Read(
                    partition, one.position(), one.committedAt(), one.entityNo(), event.version(), event.id()));
            if (recent.size() > RECENT) {
                Read oldest = recent.remove();
                earlier.merge(oldest.partition(), oldest, LATER);
            }
        }
    }

    /** Records the sum of the child's tokens. A renamed child has other leases. */
    synchronized void surveyed(String name, long sum) {
        tokens = name.equals(child) ? Math.max(tokens, sum) : sum;
        child = name;
    }

    synchronized Evidence of(int attachment) {
        return new Evidence(attachment, tokens, List.copyOf(recent), List.copyOf(earlier.values()));
    }
}
