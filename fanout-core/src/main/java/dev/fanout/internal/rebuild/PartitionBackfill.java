// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.rebuild;

import dev.fanout.EntityRef;
import dev.fanout.Settings;
import dev.fanout.internal.cursor.ChildRuntime;
import dev.fanout.internal.cursor.CursorContext;
import dev.fanout.internal.cursor.CursorWorker;
import dev.fanout.internal.log.CursorStores;
import dev.fanout.internal.log.LogCache;
import dev.fanout.internal.runtime.LeaseGuard;
import dev.fanout.internal.runtime.NextStep;
import dev.fanout.internal.runtime.Worker;
import dev.fanout.spi.FencedException;
import dev.fanout.spi.ForgottenException;
import dev.fanout.spi.History;
import dev.fanout.spi.History.Place;
import dev.fanout.spi.Layout.Attachment;
import dev.fanout.spi.Layout.Rebuilding;
import dev.fanout.spi.Lease;
import dev.fanout.spi.Store;
import dev.fanout.spi.StreamPartition;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Fills one partition of a child from the history: a cursor like any other, that reads another log. What it does about events that
 * fail, stores that are down and leases that are lost is what every cursor does.
 *
 * @param <T> the transaction handle of the store
 */
public final class PartitionBackfill<T> {

    /** An entity that fails is set aside soon: all behind it wait, and it can be asked for again when they are through. */
    private static final int ATTEMPTS = 2;

    private static final Duration BACKOFF = Duration.ofMillis(100);

    private final Lease lease;
    private final Attachment attachment;
    private final Rebuilding rebuild;
    private final int partition;
    private final History history;
    private final LeaseGuard leaseGuard;
    private final HistoryReader reader;
    private final HistoryCursors<T> cursors;
    private final LogCache logCache;
    private final CursorWorker<T> worker;

    /**
     * What is filled, and how.
     *
     * @param lease the lease of the child's partition
     * @param attachment the child's attachment
     * @param serving the attachment of the child that serves: another one for a copy
     * @param partition the partition
     * @param rebuild the rebuild that the attachment belongs to
     * @param stream the stream that events must have been appended to
     * @param own tells which entities are the partition's
     * @param above who publishes on the way to it, from the top, each with the partitions that it reads
     */
    public record Part(
            Lease lease,
            Attachment attachment,
            Attachment serving,
            StreamPartition partition,
            Rebuilding rebuild,
            int stream,
            Predicate<EntityRef> own,
            Map<Attachment, List<StreamPartition>> above) {}

    /**
     * Makes a filler.
     *
     * @param part what it fills
     * @param store the store
     * @param childRuntime what the child drives, with all filters on the way of its events
     * @param cursorContext what all cursors of the node share
     */
    public PartitionBackfill(Part part, Store<T> store, ChildRuntime<T> childRuntime, CursorContext cursorContext) {
        this.lease = part.lease();
        this.attachment = part.attachment();
        this.rebuild = part.rebuild();
        this.partition = part.partition().partition();
        this.history = store.history();
        this.leaseGuard = cursorContext.leaseGuard();
        this.reader =
                new HistoryReader(history, rebuild, partition, part.stream(), part.own(), backfillCutoff(part, store));
        this.cursors = new HistoryCursors<>(store.cursors(), reader);
        this.logCache = new LogCache(cursorContext.settings());
        this.worker = new CursorWorker<>(
                lease,
                part.attachment(),
                part.partition(),
                CursorStores.of(store).paged(reader, cursors),
                childRuntime,
                cursorContext.with(logCache, hasty(cursorContext.settings())),
                () -> {});
        // nobody tells it of a lost connection: each page begins with what is stored
        worker.trust(false);
    }

    private static BackfillCutoff backfillCutoff(Part part, Store<?> store) {
        List<BackfillCutoff.Above> above = part.above().entrySet().stream()
                .map(one -> new BackfillCutoff.Above(one.getKey(), one.getValue()))
                .toList();
        return new BackfillCutoff(store.history(), store.cursors(), above, part.partition(), part.serving());
    }

    private static Settings hasty(Settings settings) {
        Duration backoff = settings.retryBackoff();
        return settings.attempts(Math.min(ATTEMPTS, settings.attempts()))
                .retryBackoff(backoff.compareTo(BACKOFF) < 0 ? backoff : BACKOFF);
    }

    /**
     * Makes the cursor of a copy that is filled, and does not serve yet.
     *
     * @param <T> the transaction handle of the store
     * @param part what was filled
     * @param store the store
     * @param childRuntime what the copy drives
     * @param cursorContext what all cursors of the node share
     * @return the cursor
     */
    public static <T> Worker following(
            Part part, Store<T> store, ChildRuntime<T> childRuntime, CursorContext cursorContext) {
        return ShadowCursorWorker.of(part, store, childRuntime, cursorContext);
    }

    /** Whether nothing of the history is left, and that is stored. */
    boolean isThrough() {
        return reader.isThrough();
    }

    /** Does one step, and stores the place behind a page that is settled. */
    NextStep step() throws Exception {
        // MUST come first: once the partition is through, what is parked is the log's, whose cursor counts it
        cursors.begin(attachment, partition);
        if (isThrough()) {
            return NextStep.NOW;
        }
        // what it remembers of where a log ends is not so of this one: the next page may have nothing for the child
        logCache.clear();
        NextStep nextStep = worker.step();
        reader.settled(worker.position(), cursors::takeApplied);
        Optional<Place> place = reader.unstored();
        if (place.isEmpty()) {
            return nextStep;
        }
        try {
            history.move(lease, rebuild, partition, cursors.left(), place.get());
            reader.stored();
            return NextStep.NOW;
        } catch (ForgottenException undone) {
            cursors.forget();
            return NextStep.NOW;
        } catch (FencedException stale) {
            leaseGuard.lost(lease);
            return NextStep.ON_SIGNAL;
        }
    }
}
