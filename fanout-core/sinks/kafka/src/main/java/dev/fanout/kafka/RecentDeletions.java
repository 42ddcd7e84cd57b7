// SPDX-License-Identifier: Apache-2.0
package dev.fanout.kafka;

import java.util.LinkedHashSet;
import java.util.SequencedSet;
import org.apache.kafka.common.header.Headers;

/**
 * Recognizes the null record that follows a deletion which a consumer has read from the same partition. A null record
 * whose deletion is unknown MUST be applied, because compaction may have removed that deletion. Not thread-safe.
 */
final class RecentDeletions {

    /** Only concurrent sends come between the two records. Losing an entry costs only a repeat. */
    private static final int CAPACITY = 1_024;

    private final SequencedSet<String> deletions = new LinkedHashSet<>();

    /** Takes the partition's next record, and returns whether it follows a deletion that was passed earlier. */
    boolean isFollowUp(Headers headers) {
        if (headers.lastHeader(HeaderNames.DELETED) == null) {
            return false;
        }
        String deletion =
                KafkaRecords.text(headers, HeaderNames.ID) + " " + KafkaRecords.text(headers, HeaderNames.GATE_VERSION);
        if (headers.lastHeader(HeaderNames.FOLLOW_UP) != null) {
            return deletions.remove(deletion);
        }
        if (deletions.add(deletion) && deletions.size() > CAPACITY) {
            deletions.removeFirst();
        }
        return false;
    }
}
