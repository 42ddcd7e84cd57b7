// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.rebuild;

import dev.fanout.EntityRef;
import dev.fanout.Settings;
import dev.fanout.internal.cursor.ChildRuntime;
import dev.fanout.internal.cursor.CursorContext;
import dev.fanout.internal.cursor.CursorWorker;
import dev.fanout.internal.cursor.OrderMonitor;
import dev.fanout.internal.cursor.PartitionDelivery;
import dev.fanout.internal.log.CursorStoreAccess;
import dev.fanout.internal.log.LogCache;
import dev.fanout.internal.runtime.NextStep;
import dev.fanout.internal.runtime.WorkerHandle;
import dev.fanout.internal.store.FencedException;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Layout.PartitionSet;
import dev.fanout.internal.store.Layout.Rebuilding;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.OrderedHistory;
import dev.fanout.internal.store.RebuildRecords.Place;
import dev.fanout.internal.store.StaleStateException;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.store.StreamPartition;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Backfills one partition of a child by running an ordinary cursor over the history. Failing events, outages and lost
 * leases are handled as in any cursor.
 *
 * @param <T> the store's transaction handle
 */
public final class PartitionBackfill<T> {

    /** Parks a failing entity early, because all later entities wait for it. It can be requeued after the backfill. */
    private static final int ATTEMPTS = 2;

    private static final Duration BACKOFF = Duration.ofMillis(100);

    private final int partition;
    private final BackfillTarget target;
    private final ResumableHistoryLogAdapter reader;
    private final BackfillCheckpointAdapter<T> cursors;
    private final LogCache logCache;
    private final CursorWorker worker;
    private final CursorContext cursorContext;
    private final Storage<T> store;
    private long seenErasures;

    /** Whether the child joins entities, and the replay has kept their order so far. */
    private boolean expectsOrder;

    /**
     * Describes the partition to backfill.
     *
     * @param serving the attachment of the serving generation, which differs from {@code attachment} when rebuilding
     *     beside it
     * @param stream the stream that events must have been appended to
     * @param set the current partitions of the child's stream
     * @param own selects the partition's entities
     * @param upstream the upstream children from the root down, each with the partitions that it reads
     */
    record BackfillTarget(
            Lease lease,
            Attachment attachment,
            Attachment serving,
            StreamPartition partition,
            Rebuilding rebuild,
            int stream,
            PartitionSet set,
            Predicate<EntityRef> own,
            List<BackfillCutoff.UpstreamChild> upstream) {}

    /**
     * Creates a backfill.
     *
     * @param ordered null to replay entity by entity
     * @param childRuntime the child's runtime, with all filters on the delivery path
     */
    PartitionBackfill(
            BackfillTarget target,
            @Nullable OrderedHistory ordered,
            Storage<T> store,
            ChildRuntime<T> childRuntime,
            CursorContext cursorContext,
            WorkerHandle handle) {
        this.store = store;
        this.expectsOrder = ordered != null && childRuntime.entityOrder().get().joins(false);
        this.cursorContext = cursorContext;
        this.seenErasures = cursorContext.erasures().get();
        this.partition = target.partition().partition();
        this.target = target;
        var compactionCheck = new CompactionCheck(store, target, childRuntime, ordered != null);
        var evidence =
                new BackfillEvidence(store, target, cursorContext.settings().undecidedFor());
        this.reader = new ResumableHistoryLogAdapter(
                store, ordered, target, compactionCheck, evidence, cursorContext.memoryBudget());
        this.cursors = new BackfillCheckpointAdapter<>(store.cursors(), reader, compactionCheck);
        this.logCache = new LogCache(cursorContext.settings());
        this.worker = new PartitionDelivery<>(
                        target.lease(),
                        target.attachment(),
                        target.partition(),
                        CursorStoreAccess.of(store).paged(reader, cursors),
                        childRuntime.forBackfill(
                                childRuntime.childFilter(),
                                ObservedProjection.wrap(childRuntime.intercepted(), (event, outcome) -> {
                                    compactionCheck.onOutcome(event, outcome);
                                    evidence.onOutcome(outcome);
                                })),
                        cursorContext)
                .createWorker(
                        logCache,
                        withFastRetries(cursorContext.settings()),
                        handle,
                        evidence::blames,
                        reader::isInOrder);
    }

    private static Settings withFastRetries(Settings settings) {
        Duration backoff = settings.retryBackoff();
        return settings.attempts(Math.min(ATTEMPTS, settings.attempts()))
                .retryBackoff(backoff.compareTo(BACKOFF) < 0 ? backoff : BACKOFF);
    }

    /** Returns whether the backfill is complete and stored as such. */
    boolean isComplete() {
        return reader.isComplete();
    }

    /** Starts no further call. Returns whether the running ones have ended, and then checkpoints them. */
    boolean drain() {
        return worker.drain();
    }

    /** Runs one step, and stores the progress after a settled page. */
    NextStep step() throws Exception {
        // MUST come first: once the backfill is complete, parked events belong to the log's cursor, which counts them.
        cursors.begin(target.attachment(), partition);
        if (isComplete()) {
            return NextStep.NOW;
        }
        long knownErasures = cursorContext.erasures().get();
        if (knownErasures != seenErasures) {
            reader.replaceErased(store.erasures(), store.log());
            seenErasures = knownErasures;
        }

        // The cached end of the log does not apply here: a page may be empty for this child although more follow.
        logCache.clear();
        long reads = reader.reads();
        NextStep nextStep = worker.step();
        boolean settled = reader.settled(worker.position(), cursors::takeApplied);
        Optional<Place> place = reader.unstored();
        if (place.isEmpty()) {
            return settled || reader.reads() != reads ? NextStep.NOW : nextStep;
        }
        if (expectsOrder && place.get().entity() > 0) {
            OrderMonitor.report(store, target.attachment(), "a rebuild replayed the events entity by entity");
            expectsOrder = false;
        }
        try {
            store.rebuilds().move(target.lease(), target.rebuild(), partition, cursors.lastCheckpoint(), place.get());
            reader.stored();
            return NextStep.NOW;
        } catch (StaleStateException undone) {
            cursors.invalidate();
            return NextStep.NOW;
        } catch (FencedException stale) {
            cursorContext.leaseGuard().lost(target.lease());
            return NextStep.ON_SIGNAL;
        }
    }
}
