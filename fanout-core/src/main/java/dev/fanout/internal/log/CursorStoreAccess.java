// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.log;

import dev.fanout.internal.store.Cursors;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.Storage;
import java.util.List;
import java.util.function.Consumer;

/**
 * Where a cursor reads records and writes checkpoints. A rebuild replaces the log, and may replace the stored cursors.
 *
 * @param source what {@code log} reads
 * @param onRead receives the records that the cursor reads from the log
 * @param <T> the transaction handle of the store
 */
public record CursorStoreAccess<T>(
        Storage<T> storage,
        RecordSource log,
        Cursors<T> cursors,
        RecordSourceKind source,
        Consumer<List<LogRecord>> onRead) {

    /** Returns the access that reads the published log with the stored cursors. */
    public static <T> CursorStoreAccess<T> of(Storage<T> store) {
        return new CursorStoreAccess<>(store, store.log()::read, store.cursors(), RecordSourceKind.LOG, records -> {});
    }

    /** Returns a copy that passes the records that are read to a consumer. */
    public CursorStoreAccess<T> observedBy(Consumer<List<LogRecord>> observer) {
        return new CursorStoreAccess<>(storage, log, cursors, source, observer);
    }

    /** Returns a copy that reads a sequential source, such as the history, in place of the log. */
    public CursorStoreAccess<T> paged(RecordSource pages, Cursors<T> pagedCursors) {
        return new CursorStoreAccess<>(storage, pages, pagedCursors, RecordSourceKind.HISTORY, records -> {});
    }
}
