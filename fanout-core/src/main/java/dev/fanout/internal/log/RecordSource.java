// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.log;

import dev.fanout.internal.store.Log;
import dev.fanout.internal.store.StreamPartition;
import java.time.Duration;

/** Supplies a cursor's records: the log, or a part of the history that a rebuild presents as a log. */
public interface RecordSource {

    /** Acts as {@link Log#read}. */
    Log.Batch read(StreamPartition partition, long from, int limit, long bytes, Duration delay);
}
