// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.subscription;

import dev.fanout.ClosedException;
import dev.fanout.Subscriber.Gap;
import dev.fanout.internal.runtime.NextStep;
import dev.fanout.internal.runtime.Worker;
import dev.fanout.internal.store.Log;
import dev.fanout.internal.store.Log.Snapshot;
import dev.fanout.internal.store.Platform;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.subscription.LogPager.Page;
import dev.fanout.internal.topology.EngineConfig;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Reads one stream for all its subscribers in this process. A step queries the stream's heads, and then each partition
 * that has new records.
 *
 * <p>During a burst the fastest subscriber sets the pace, so that the reader does not overrun them all. It does so for
 * a limited time, because a new subscriber would otherwise start with the backlog of one that is blocked.
 */
final class StreamReader implements Worker {

    private static final Duration LONGEST_PACING = Duration.ofSeconds(5);

    /** Limits the queries for the watermark while each publication wakes the reader. */
    private static final Duration WATERMARK_INTERVAL = Duration.ofMillis(100);

    private final StreamFeed feed;
    private final Function<String, @Nullable Snapshot> heads;
    private final Log logHeads;
    private final EngineConfig<?> config;
    private final Platform platform;
    private final LogPager pager;
    private final TokenResolver resolver;
    private final CommitWatermark watermark;
    private long watermarkDueAt;

    /** The last snapshot whose restore or erasure has been handled. */
    private volatile @Nullable Snapshot known;

    private volatile boolean missing;
    private volatile @Nullable String failure;

    /**
     * Creates a reader.
     *
     * @param heads queries a stream; returns null if it does not exist
     * @param initial where to start; null to start at the first successful query
     */
    StreamReader(
            StreamFeed feed,
            Function<String, @Nullable Snapshot> heads,
            @Nullable Snapshot initial,
            Storage<?> store,
            EngineConfig<?> config) {
        this.feed = feed;
        this.heads = heads;
        this.logHeads = store.log();
        this.config = config;
        this.platform = store.platform();
        this.pager = new LogPager(store, config, feed.stream());
        this.resolver = new TokenResolver(feed, pager, platform);
        this.watermarkDueAt = platform.nanoTime();
        this.watermark = new CommitWatermark(watermarkDueAt);
        if (initial != null) {
            restart(initial, Gap.LATE_START);
        }
    }

    @Override
    public String name() {
        return "subscription/" + feed.stream();
    }

    /** Returns whether the stream may have one of these numbers. A deleted stream returns with a new one. Thread-safe. */
    boolean mayBeAmong(Set<Integer> streams) {
        // MUST read missing first, which a step clears after it has stored the new number.
        if (missing) {
            return true;
        }
        Snapshot last = known;
        return last == null || streams.contains(last.stream());
    }

    /** Returns why the last step read nothing, or null if it succeeded. */
    @Nullable
    String failure() {
        return failure;
    }

    @Override
    public NextStep step() {
        try {
            NextStep next = poll();
            failure = missing ? "the stream does not exist" : null;
            return next;
        } catch (ClosedException closing) {
            return NextStep.ON_SIGNAL;
        } catch (RuntimeException | Error thrown) {
            failure = "reading fails with " + thrown.getClass().getName();
            throw thrown;
        }
    }

    private NextStep poll() {
        NextStep later = NextStep.after(config.settings().pollInterval());
        List<SubscriberCursor> resuming = feed.resuming();
        long begun = platform.nanoTime();
        // MUST precede the query for the heads, which then cover every event before the watermark.
        if (known != null && begun - watermarkDueAt >= 0) {
            watermark.update(logHeads.upstreamWaits(feed.stream()), begun, platform.nanoTime());
            watermarkDueAt = begun + WATERMARK_INTERVAL.toNanos();
        } else if (!missing) {
            later = later.orSooner(NextStep.after(WATERMARK_INTERVAL));
        }
        Snapshot snapshot = heads.apply(feed.stream());
        if (snapshot == null) {
            if (!missing) {
                feed.announce(Gap.STREAM_DELETED);
            }
            missing = true;
            return later;
        }
        Gap gap = discontinuity(snapshot);
        if (gap != null && known != null && snapshot.isEmptiedSince(known)) {
            feed.restartWithoutSkipping(snapshot.atStart(), gap);
            known = snapshot;
        } else if (gap != null) {
            restart(snapshot, gap);
        }
        missing = false;
        applyErasures(snapshot);
        boolean paced =
                resuming.isEmpty() && !feed.hasDemand() && feed.staleness().compareTo(LONGEST_PACING) < 0;
        boolean current = paced ? isCurrent(snapshot) : readPage(snapshot);
        if (current) {
            feed.currentAt(begun, watermark.get());
        }
        boolean resolved = resolver.resolve(resuming, snapshot);
        return resolved && (current || paced) ? later : NextStep.NOW;
    }

    private @Nullable Gap discontinuity(Snapshot snapshot) {
        if (known == null) {
            return Gap.LATE_START;
        }
        if (!known.origin().equals(snapshot.origin())) {
            return Gap.RESTORE;
        }
        if (missing || known.stream() != snapshot.stream()) {
            return Gap.STREAM_DELETED;
        }
        return end().fits(snapshot) ? null : Gap.RESTORE;
    }

    private void restart(Snapshot snapshot, Gap gap) {
        feed.restart(snapshot, gap);
        known = snapshot;
    }

    /** Removes erased payloads from the buffer. A resuming subscriber reads the evicted events from the log again. */
    private void applyErasures(Snapshot snapshot) {
        if (Objects.requireNonNull(known).erasures() != snapshot.erasures()) {
            Map<Long, Long> undelivered = feed.retainUndelivered();
            if (!undelivered.isEmpty()) {
                feed.erase(logHeads.erasedUpTo(undelivered));
            }
        }
        known = snapshot;
    }

    /** Returns whether the buffer has reached the snapshot's heads. */
    private boolean readPage(Snapshot snapshot) {
        StreamPosition position = end();
        Page page = pager.next(position, StreamPosition.atEnd(snapshot), snapshot);
        if (page.gap() != null) {
            restart(snapshot, page.gap());
        } else {
            feed.append(page.events(), position);
        }
        return isCurrent(snapshot);
    }

    private boolean isCurrent(Snapshot snapshot) {
        return end().distanceTo(StreamPosition.atEnd(snapshot), snapshot) == 0;
    }

    private StreamPosition end() {
        return Objects.requireNonNull(feed.window()).buffer().end();
    }
}
