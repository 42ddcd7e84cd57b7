// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cluster;

import dev.fanout.Event;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.Promotions.Evidence;
import dev.fanout.internal.store.Promotions.Read;
import java.util.ArrayDeque;
import java.util.ArrayList;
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
 *
 * <p>Until this node notices a promotion, its workers can read the new primary's records, which reuse the positions of lost
 * ones and prove nothing about them. A server crash reuses positions too, but loses no event. A record whose position was reused
 * is therefore kept until a survey shows that the incarnation has continued.
 */
final class ChildEvidence {

    /** About 100 kB per child. */
    private static final int RECENT = 1_000;

    /** Compares the time first, because positions are reused after a server crash. */
    private static final BinaryOperator<Read> LATER =
            BinaryOperator.maxBy(Comparator.comparing(Read::committedAt).thenComparingLong(Read::position));

    private final Deque<Read> recent = new ArrayDeque<>();
    private final Map<Integer, Read> earlier = new HashMap<>();
    private final List<Read> replaced = new ArrayList<>();
    private int replacedAtLastSurvey;
    private String child = "";
    private long tokens;

    synchronized void read(int partition, List<LogRecord> records) {
        for (LogRecord one : records) {
            Event event = one.event();
            recent.add(new Read(
                    partition, one.position(), one.committedAt(), one.entityNo(), event.version(), event.id()));
            if (recent.size() > RECENT) {
                addEarlier(recent.remove());
            }
        }
    }

    private void addEarlier(Read read) {
        Read last = earlier.get(read.partition());
        if (last != null
                && read.position() <= last.position()
                && read.committedAt().isAfter(last.committedAt())) {
            replaced.add(last);
        }
        earlier.merge(read.partition(), read, LATER);
    }

    /** Records a survey of this incarnation, with the sum of the child's tokens. A renamed child has other leases. */
    synchronized void surveyed(String name, long sum) {
        tokens = name.equals(child) ? Math.max(tokens, sum) : sum;
        child = name;
        // MUST keep the newer ones: the old primary may have answered this survey before they were replaced.
        replaced.subList(0, replacedAtLastSurvey).clear();
        replacedAtLastSurvey = replaced.size();
    }

    synchronized Evidence of(int attachment) {
        List<Read> publications = new ArrayList<>(earlier.values());
        publications.addAll(replaced);
        return new Evidence(attachment, tokens, List.copyOf(recent), publications);
    }
}
