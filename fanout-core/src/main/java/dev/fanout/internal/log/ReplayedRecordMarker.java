// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.log;

import dev.fanout.internal.store.Cursors;
import dev.fanout.internal.store.Cursors.Earlier;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.LogRecord;
import java.util.List;

/**
 * Marks log records as replayed. When a child's store is rebuilt, the new cursor starts at its predecessor's position.
 * The predecessor may have delivered records beyond that position through lookahead, and its gates identify them.
 *
 * <p>Most cursors have no predecessor and query only once, as does a cursor that has passed all such records.
 */
final class ReplayedRecordMarker {

    private final Cursors<?> cursors;
    private final Attachment attachment;
    private final int partition;
    private long until = Long.MAX_VALUE;

    ReplayedRecordMarker(Cursors<?> cursors, Attachment attachment, int partition) {
        this.cursors = cursors;
        this.attachment = attachment;
        this.partition = partition;
    }

    /** Marks the records that the child received before its store was rebuilt. The input is in log order. */
    List<LogRecord> mark(List<LogRecord> records) {
        if (records.isEmpty() || records.getFirst().position() >= until) {
            return records;
        }
        Earlier earlier = cursors.earlier(
                attachment,
                partition,
                records.stream().map(LogRecord::entityNo).distinct().toList());
        until = earlier.until();
        return earlier.versions().isEmpty()
                ? records
                : records.stream()
                        .map(record -> isReplay(record, earlier) ? record.asReplayed() : record)
                        .toList();
    }

    private static boolean isReplay(LogRecord record, Earlier earlier) {
        return record.event().version() <= earlier.versions().getOrDefault(record.entityNo(), 0L);
    }
}
