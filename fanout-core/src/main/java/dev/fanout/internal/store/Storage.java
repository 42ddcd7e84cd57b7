// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import dev.fanout.Store;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The parts of a {@link Store}, as the engine uses them. Each part's interface states its job. Every store has all
 * parts, except the last five, which only PostgreSQL has. The parts are thread-safe.
 *
 * @param poolUsage also empty if the store has its own pool, or cannot observe the application's
 * @param <T> the application's transaction handle
 */
public record Storage<T>(
        Lifecycle<T> lifecycle,
        Platform platform,
        Appends<T> appends,
        Timers<T> timers,
        Outbox outbox,
        Log log,
        Attachments attachments,
        FilterHistories filterHistories,
        Inclusions inclusions,
        Repartitioning repartitioning,
        Cursors<T> cursors,
        Parked parked,
        EventAttempts eventAttempts,
        EventRequests eventRequests,
        EventOutcomes eventOutcomes,
        PendingChanges pendingChanges,
        Queues queues,
        Claims claims,
        InstanceControls instanceControls,
        ItemRetries itemRetries,
        Blocks blocks,
        RateLimitRecords rateLimits,
        History history,
        Pruning pruning,
        RebuildRecords rebuilds,
        OrderedHistory orderedHistory,
        Gains gains,
        RebuildRequests rebuildRequests,
        AuditRecords audits,
        Retention retention,
        Erasures erasures,
        Lag lag,
        FailureFacts failureFacts,
        Leases leases,
        Notifications notifications,
        Optional<Promotions> promotions,
        Optional<EmptiedSchemas> emptiedSchemas,
        Optional<DocumentOperations> documents,
        Optional<TableCopies> tableCopies,
        Optional<PoolUsage> poolUsage)
        implements AutoCloseable {

    private static volatile @Nullable Accessor accessor;

    /** Reads the parts that a {@link Store} hides from applications. */
    public interface Accessor {
        <T> Storage<T> of(Store<T> store);
    }

    /** {@link Store} calls this when its class is initialized, so before any store exists. */
    public static void install(Accessor value) {
        accessor = value;
    }

    /** Returns a store's parts. */
    public static <T> Storage<T> of(Store<T> store) {
        return Objects.requireNonNull(accessor).of(store);
    }

    /** Returns the withdrawals, which only a store with documents has. */
    public Optional<Withdrawals> withdrawals() {
        return documents.map(DocumentOperations::withdrawals);
    }

    /** Returns a store with these parts, on which a test can build an engine. */
    public Store<T> asStore() {
        return new Store<>() {
            @Override
            protected Storage<T> storage() {
                return Storage.this;
            }
        };
    }

    @Override
    public void close() {
        lifecycle.close();
    }
}
