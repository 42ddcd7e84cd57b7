// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.log;

import dev.fanout.spi.Cursors;
import dev.fanout.spi.Cursors.Earlier;
import dev.fanout.spi.Layout.Attachment;
import dev.fanout.spi.LogRecord;
import java.util.List;

/**
 * Knows a replay in the log. A cursor that takes over from one of before, since the child's store is made again, begins where that one
 * stood; but others may have passed an entity that was held there, and tenants a backlog. The gates of before know them.
 *
 * <p>Most cursors have nobody before them. They ask once, and so does one that is past it all.
 */
final class ReplayMarker {

    private final Cursors<?> cursors;
    private final Attachment attachment;
    private final int partition;
    private long until = Long.MAX_VALUE;

    ReplayMarker(Cursors<?> cursors, Attachment attachment, int partition) {
        this.cursors = cursors;
        this.attachment = attachment;
        this.partition = partition;
    }

    /** Marks those of some records in log order that the child had been delivered before its store was made again. */
    List<LogRecord> mark(List<LogRecord> records) {
        if (records.isEmpty() || records.get(0).position() >= until) {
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
                        .map(record -> isRepeat(record, earlier) ? record.asReplayed() : record)
                        .toList();
    }

    private static boolean isRepeat(LogRecord record, Earlier earlier) {
        return record.event().version() <= earlier.versions().getOrDefault(record.entityNo(), 0L);
    }
}
