// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.rebuild;

import dev.fanout.internal.store.LogRecord;
import java.util.List;

/** Reads the pages of one partition's backfill, from a checkpoint on. */
interface PageSource {

    /** The version in a checkpoint that covers all events of its entity. */
    long ALL = Long.MAX_VALUE;

    /** What follows a settled page. */
    enum Then {
        CHECKPOINT,
        /** The next page, without a checkpoint. */
        CONTINUE,
        FINISH
    }

    /** The records to deliver, and the values of the {@link dev.fanout.internal.store.RebuildRecords.Place} after them. */
    record BackfillPage(List<LogRecord> records, long entity, long version, long examined, Then then) {}

    /** MUST NOT advance if a read fails, because the cursor retries with a smaller batch. */
    BackfillPage next(int limit, long bytes);
}
