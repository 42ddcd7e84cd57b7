// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.relay;

import dev.fanout.FanoutException;
import dev.fanout.FanoutListener;
import dev.fanout.Settings;
import dev.fanout.internal.log.LogCache;
import dev.fanout.internal.relay.PollPlanner.Poll;
import dev.fanout.internal.runtime.LeaseGuard;
import dev.fanout.internal.runtime.NextStep;
import dev.fanout.internal.runtime.SanitizingLogger;
import dev.fanout.internal.runtime.Worker;
import dev.fanout.internal.store.FencedException;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.Leases;
import dev.fanout.internal.store.Log;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.Notifications;
import dev.fanout.internal.store.Outbox;
import dev.fanout.internal.store.Outbox.Placed;
import dev.fanout.internal.store.Outbox.Publication;
import dev.fanout.internal.store.Platform;
import dev.fanout.internal.store.StaleStateException;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.store.StreamPartition;
import dev.fanout.internal.store.UnreadableException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Moves the committed outbox rows of one lane to the log, in id order.
 *
 * <p>Each step is one poll: one statement and one snapshot, which publish at most one batch in a fenced transaction. No
 * read position can skip a row. A row that commits late appears in a later poll, so a long transaction does not stall
 * the lane and no timeout gives up on a row. An append holds the entity's lock while it allocates an id, so each
 * entity's events reach the log in version order.
 *
 * <p>The in-memory state only saves work and can be reloaded: the frontier ({@link FrontierTracker}), the tail of each
 * partition, and the polling state ({@link PollPlanner}). The relay commits asynchronously, so a server crash may
 * lose publications that this state reflects. The store therefore compares the cached tails with the log on every
 * publication. It rejects a mismatch, and the relay reloads its state.
 *
 * <p>The relay puts published records into the {@link LogCache} if a local cursor is near the tail.
 */
public final class RelayWorker implements Worker {

    private static final SanitizingLogger LOG = SanitizingLogger.of(RelayWorker.class);

    /** The idle time after which the frontier is stored in a transaction of its own. */
    private static final Duration QUIET = Duration.ofMillis(100);

    /** An idle relay still polls by itself after this many shared polls, which tests its own path to the outbox. */
    private static final int MAX_SHARED_POLLS = 30;

    private final Lease lease;
    private final int lane;
    private final Outbox outbox;
    private final Log probes;
    private final Leases leases;
    private final Notifications wakes;
    private final LogCache logCache;
    private final Settings settings;
    private final Platform platform;
    private final FanoutListener listener;
    private final LeaseGuard leaseGuard;
    private final BooleanSupplier otherNodesAlive;
    private final Consumer<Set<Integer>> onPublished;
    private final RelaySignals signals;

    private @Nullable CachedState cachedState;

    /**
     * Whether the last poll failed. It may have published rows, or the database may have lost earlier publications. The
     * cause may have been an event that is unreadable, or too large for the network timeout.
     */
    private boolean lastPollFailed;

    /** The state that can be reloaded from the store. */
    private static final class CachedState {
        private final FrontierTracker frontier;
        private final PollPlanner planner;
        private final Map<StreamPartition, Long> tails = new HashMap<>();

        /** The time of the last publication, or null if the frontier has been stored since. */
        private @Nullable Long frontierChangedAt;

        /** Positive only if the last poll was a fast and empty full scan, and the frontier is stored. */
        private int sharedPollsLeft;

        CachedState(FrontierTracker frontier, PollPlanner planner) {
            this.frontier = frontier;
            this.planner = planner;
        }
    }

    /**
     * Creates the relay of a lane.
     *
     * @param otherNodesAlive whether other nodes may be waiting for records
     * @param onPublished receives the numbers of the streams that a publication wrote to
     */
    public RelayWorker(
            Lease lease,
            int lane,
            Storage<?> store,
            LogCache logCache,
            Settings settings,
            FanoutListener listener,
            LeaseGuard leaseGuard,
            BooleanSupplier otherNodesAlive,
            Consumer<Set<Integer>> onPublished) {
        this.lease = lease;
        this.lane = lane;
        this.outbox = store.outbox();
        this.probes = store.log();
        this.leases = store.leases();
        this.wakes = store.notifications();
        this.logCache = logCache;
        this.settings = settings;
        this.platform = store.platform();
        this.listener = listener;
        this.leaseGuard = leaseGuard;
        this.otherNodesAlive = otherNodesAlive;
        this.onPublished = onPublished;
        this.signals = new RelaySignals(platform);
    }

    @Override
    public String name() {
        return lease.resource();
    }

    public RelaySignals signals() {
        return signals;
    }

    @Override
    public NextStep step() {
        signals.onStep();
        if (!leaseGuard.holds(lease)) {
            return NextStep.idleFor(settings.reconcileInterval());
        }
        try {
            return poll(cachedState());
        } catch (FencedException stale) {
            listener.fenced(lease.resource());
            leaseGuard.lost(lease);
            return NextStep.ON_SIGNAL;
        } catch (StaleStateException stateMismatch) {
            listener.reloaded(lease.resource());
            cachedState = null;
            logCache.clear();
            return NextStep.NOW;
        } catch (UnreadableException | OutOfMemoryError cause) {
            return withoutEvents(cause);
        } catch (RuntimeException failure) {
            signals.onFailure();
            lastPollFailed = true;
            throw failure;
        }
    }

    /**
     * Makes the next poll publish without reading events back. An unreadable event must not stop the lane; the cursors
     * that reach it handle it. The failed poll may have published rows, so the cursors are told to query the log.
     */
    private NextStep withoutEvents(Throwable cause) {
        cachedState = null;
        logCache.clear();
        logCache.onAllLogsAdvanced();
        if (lastPollFailed) {
            signals.onFailure();
            throw new FanoutException("lane " + lane + " can't be published, even without reading events back", cause);
        }
        lastPollFailed = true;
        LOG.warn("lane={} events can't be read back, publishing continues without reading them", lane, cause);
        return NextStep.NOW;
    }

    private CachedState cachedState() {
        if (cachedState == null) {
            long now = platform.nanoTime();
            cachedState = new CachedState(
                    new FrontierTracker(outbox.frontier(lane)),
                    new PollPlanner(signals, new PollScheduler(settings, wakes, lane, now), settings, now));
        }
        return cachedState;
    }

    private NextStep poll(CachedState state) {
        long begun = platform.nanoTime();
        Poll poll = state.planner.plan(begun, () -> isBatchFull(state));
        if (poll == null || (state.sharedPollsLeft-- > 0 && state.planner.postpone(poll, () -> leases.share(lane)))) {
            return state.planner.idle(platform.nanoTime());
        }
        state.sharedPollsLeft = 0;
        long clearCount = logCache.clearCount();
        Publication publication = publish(state, poll);
        List<Placed> placed = publication.placed();
        boolean full = placed.size() >= settings.slabRecords();
        state.frontier.update(publication, full);
        if (!placed.isEmpty()) {
            passToLocalReaders(state, placed, clearCount);
            listener.published(lane, placed.size(), poll.source());
            state.frontierChangedAt = begun;
        } else if (state.frontierChangedAt != null && begun - state.frontierChangedAt >= QUIET.toNanos()) {
            storeFrontier(state);
        }
        long ended = platform.nanoTime();
        boolean fastScan = poll.fullScan() && ended - begun < Leases.SLOW_POLL.toNanos();
        state.sharedPollsLeft = fastScan && state.frontierChangedAt == null ? MAX_SHARED_POLLS : 0;
        return state.planner.onPublished(poll, publication, full, ended);
    }

    private boolean isBatchFull(CachedState state) {
        return probes.hasWaiting(lane, state.frontier.frontier(), settings.slabRecords());
    }

    /**
     * Runs the poll. After a failure it reads no events back, and skips the check for rows, because only a publication
     * compares the cached tails with the log.
     */
    private Publication publish(CachedState state, Poll poll) {
        Publication publication;
        try {
            publication = outbox.publish(new Outbox.Request(
                    lease,
                    lane,
                    state.frontier.frontier(),
                    poll.fullScan(),
                    poll.rowsLikely() || lastPollFailed,
                    settings.slabRecords(),
                    settings.slabBytes(),
                    !lastPollFailed && logCache.isWanted(state.tails),
                    state.tails,
                    otherNodesAlive.getAsBoolean()));
        } finally {
            state.planner.onEnded(poll, platform.nanoTime());
        }
        if (lastPollFailed) {
            lastPollFailed = false;
            // The local cursors have not heard of the rows that the failed poll may have published.
            logCache.onAllLogsAdvanced();
        }
        return publication;
    }

    /** Stores the frontier if it has changed. A publication stores only the frontier that preceded it. */
    private void storeFrontier(CachedState state) {
        if (state.frontierChangedAt != null) {
            outbox.keep(lease, lane, state.frontier.frontier(), state.tails);
            state.frontierChangedAt = null;
        }
    }

    /** Stores the frontier for the next owner. Call after the last step and before releasing the lease. */
    public void storeFinalFrontier() {
        CachedState state = cachedState;
        if (state == null || !leaseGuard.holds(lease)) {
            return;
        }
        try {
            storeFrontier(state);
        } catch (RuntimeException failure) {
            // The older stored frontier is still correct.
            LOG.debug("lane={} the frontier was not stored", lane, failure);
        }
    }

    private void passToLocalReaders(CachedState state, List<Placed> placed, long clearCount) {
        Map<StreamPartition, List<LogRecord>> records = new LinkedHashMap<>();
        for (Placed row : placed) {
            state.tails.put(row.at(), row.position() + 1);
            List<LogRecord> of = records.computeIfAbsent(row.at(), at -> new ArrayList<>());
            row.record().ifPresent(of::add);
        }
        records.forEach(
                (at, fresher) -> logCache.published(at, state.tails.getOrDefault(at, 0L), fresher, clearCount, state));
        onPublished.accept(
                records.keySet().stream().map(StreamPartition::stream).collect(Collectors.toSet()));
    }
}
