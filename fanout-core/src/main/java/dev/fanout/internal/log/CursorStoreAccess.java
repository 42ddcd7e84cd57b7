// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.log;

import dev.fanout.internal.store.Cursors;
import dev.fanout.internal.store.ErasureEvidence;
import dev.fanout.internal.store.Log;
import dev.fanout.internal.store.LogHeads;
import dev.fanout.internal.store.LogProbes;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.Parked;
import dev.fanout.internal.store.Queues;
import dev.fanout.internal.store.Store;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The stores that a cursor reads records from and writes checkpoints to.
 *
 * @param clock reads the database clock
 * @param source what {@code log} reads
 * @param erasureEvidence reads who may hold data of erased entities
 * @param store the whole store, for checking version conflicts; null to ignore them
 * @param onRead receives the records that the cursor reads from the log
 * @param <T> the transaction handle of the store
 */
public record CursorStoreAccess<T>(
        Log log,
        Cursors<T> cursors,
        Parked parked,
        Queues queues,
        Supplier<Instant> clock,
        RecordSourceKind source,
        ErasureEvidence erasureEvidence,
        Optional<LogHeads> logHeads,
        @Nullable Store<T> store,
        Consumer<List<LogRecord>> onRead) {

    /** Creates the access to a store that keeps no evidence for erasures. */
    public CursorStoreAccess(
            Log log,
            Cursors<T> cursors,
            Parked parked,
            Queues queues,
            Supplier<Instant> clock,
            RecordSourceKind source) {
        this(log, cursors, parked, queues, clock, source, ErasureEvidence.NONE, Optional.empty(), null, records -> {});
    }

    /** Returns the stores for reading the published log with the stored cursors. */
    public static <T> CursorStoreAccess<T> of(Store<T> store) {
        return new CursorStoreAccess<>(
                store.log(),
                store.cursors(),
                store.parked(),
                store.queues(),
                store.retention()::now,
                RecordSourceKind.LOG,
                ErasureEvidence.of(store),
                store.extension(LogHeads.class),
                store,
                records -> {});
    }

    /** Returns a copy that passes the records that are read to a consumer. */
    public CursorStoreAccess<T> observedBy(Consumer<List<LogRecord>> observer) {
        return new CursorStoreAccess<>(
                log, cursors, parked, queues, clock, source, erasureEvidence, logHeads, store, observer);
    }

    /** Returns the store's probes, if it has them and the cursor reads the log. */
    public Optional<LogProbes> logProbes() {
        return store == null || source == RecordSourceKind.HISTORY
                ? Optional.empty()
                : store.extension(LogProbes.class);
    }

    /** Returns a copy that reads a sequential source, such as the history, in place of the log. */
    public CursorStoreAccess<T> paged(Log pages, Cursors<T> pagedCursors) {
        return new CursorStoreAccess<>(
                pages,
                pagedCursors,
                parked,
                queues,
                clock,
                RecordSourceKind.HISTORY,
                erasureEvidence,
                Optional.empty(),
                store,
                records -> {});
    }
}
