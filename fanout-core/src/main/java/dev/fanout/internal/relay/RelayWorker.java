// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.relay;

import dev.fanout.FanoutException;
import dev.fanout.FanoutListener;
import dev.fanout.FanoutListener.WakeSource;
import dev.fanout.Settings;
import dev.fanout.internal.log.LogCache;
import dev.fanout.internal.runtime.LeaseGuard;
import dev.fanout.internal.runtime.NextStep;
import dev.fanout.internal.runtime.SanitizingLogger;
import dev.fanout.internal.runtime.Worker;
import dev.fanout.spi.FencedException;
import dev.fanout.spi.ForgottenException;
import dev.fanout.spi.Lease;
import dev.fanout.spi.LogRecord;
import dev.fanout.spi.Outbox;
import dev.fanout.spi.Outbox.Placed;
import dev.fanout.spi.Outbox.Publication;
import dev.fanout.spi.Platform;
import dev.fanout.spi.StreamPartition;
import dev.fanout.spi.UnreadableException;
import dev.fanout.spi.Wakes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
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
 * partition, and the polling state ({@link PollScheduler}). The relay commits asynchronously, so a server crash may
 * lose publications that this state reflects. The store therefore compares the cached tails with the log on every
 * publication. It rejects a mismatch, and the relay reloads its state.
 *
 * <p>The relay puts published records into the {@link LogCache} if a local cursor is near the tail.
 */
public final class RelayWorker implements Worker {

    /** Stands for the transaction of a signal that names none. Such a signal always causes a poll. */
    public static final long UNKNOWN_TRANSACTION = Long.MAX_VALUE;

    private static final long NO_SIGNAL = Long.MIN_VALUE;

    private static final SanitizingLogger LOG = SanitizingLogger.of(RelayWorker.class);

    /** The idle time after which the frontier is stored in a transaction of its own. */
    private static final Duration QUIET = Duration.ofMillis(100);

    /**
     * The pause between full outbox scans, as a multiple of the last scan's duration. The incremental polls in between
     * see all new rows.
     */
    private static final int FULL_SCAN_PAUSE_FACTOR = 20;

    /** How long after a commit's local signal its notification may still arrive. */
    private static final Duration NOTIFICATION_DELAY = Duration.ofMillis(5);

    private final Lease lease;
    private final int lane;
    private final Outbox outbox;
    private final Wakes wakes;
    private final LogCache logCache;
    private final Settings settings;
    private final Platform platform;
    private final FanoutListener listener;
    private final LeaseGuard leaseGuard;
    private final BooleanSupplier otherNodesAlive;

    /** The highest transaction id signalled since the last step began. */
    private final AtomicLong signalled = new AtomicLong(NO_SIGNAL);

    private volatile WakeSource lastSource = WakeSource.POLL;
    private final AtomicLong commitExpectedUntil;
    private final AtomicBoolean commitPollScheduled = new AtomicBoolean();
    private volatile boolean busy;
    private volatile boolean appendsNotify;

    private @Nullable CachedState cachedState;
    private boolean skipReadBack;

    /** The state that can be reloaded from the store. */
    private static final class CachedState {
        private final FrontierTracker frontier;
        private final PollScheduler pollScheduler;
        private final Map<StreamPartition, Long> tails = new HashMap<>();
        private long lastPoll;
        /** The earliest time of the next full outbox scan. */
        private long nextFullScan;

        /** The time of the next poll, unless a signal arrives. */
        private long nextPoll;
        /** Whether the last poll followed a local signal. */
        private boolean local;
        /** The rows of all transactions below this id are published. */
        private long publishedBelow;

        private boolean more;
        private boolean frontierDirty;
        private long lastRows;

        CachedState(FrontierTracker frontier, PollScheduler pollScheduler, long lastPoll) {
            this.frontier = frontier;
            this.pollScheduler = pollScheduler;
            this.lastPoll = lastPoll;
            this.nextFullScan = lastPoll;
            this.nextPoll = lastPoll;
        }
    }

    /**
     * Creates the relay of a lane.
     *
     * @param otherNodesAlive whether other nodes may be waiting for records
     */
    public RelayWorker(
            Lease lease,
            int lane,
            Outbox outbox,
            Wakes wakes,
            LogCache logCache,
            Settings settings,
            Platform platform,
            FanoutListener listener,
            LeaseGuard leaseGuard,
            BooleanSupplier otherNodesAlive) {
        this.lease = lease;
        this.lane = lane;
        this.outbox = outbox;
        this.wakes = wakes;
        this.logCache = logCache;
        this.settings = settings;
        this.platform = platform;
        this.listener = listener;
        this.leaseGuard = leaseGuard;
        this.otherNodesAlive = otherNodesAlive;
        this.commitExpectedUntil = new AtomicLong(platform.nanoTime());
    }

    @Override
    public String name() {
        return lease.resource();
    }

    /**
     * Signals that rows are committed.
     *
     * @param transaction the id of the committed transaction, or {@link #UNKNOWN_TRANSACTION}
     * @return whether to run a step now; false for a busy relay, which polls soon anyway
     */
    public boolean notified(WakeSource source, long transaction) {
        if (source == WakeSource.LOCAL) {
            commitExpectedUntil.set(platform.nanoTime());
        }
        lastSource = source;
        signalled.accumulateAndGet(transaction, Math::max);
        return !busy;
    }

    /**
     * Signals that this process is about to commit rows. Unless the commit will notify it, the relay polls up to three
     * times in the next 6 ms. A local signal of the commit cancels those polls.
     *
     * @param listening whether this node receives notifications
     * @return the delay until the next step; empty if none is needed or one is already scheduled
     */
    public Optional<Duration> expectCommit(boolean listening) {
        if (busy || (listening && appendsNotify)) {
            return Optional.empty();
        }
        commitExpectedUntil.set(platform.nanoTime() + PollScheduler.HINT_DURATION.toNanos());
        return commitPollScheduled.getAndSet(true) ? Optional.empty() : Optional.of(PollScheduler.HINT_POLL);
    }

    @Override
    public NextStep step() {
        commitPollScheduled.set(false);
        if (!leaseGuard.holds(lease)) {
            return NextStep.idleFor(settings.reconcileInterval());
        }
        try {
            return poll(cachedState());
        } catch (FencedException stale) {
            listener.fenced(lease.resource());
            leaseGuard.lost(lease);
            return NextStep.ON_SIGNAL;
        } catch (ForgottenException stateMismatch) {
            listener.reloaded(lease.resource());
            cachedState = null;
            logCache.clear();
            return NextStep.NOW;
        } catch (UnreadableException | OutOfMemoryError cause) {
            return withoutEvents(cause);
        } catch (RuntimeException failure) {
            // The backoff after a failure is long, so let a notification or a reconnect end it.
            busy = false;
            // The response may have been too large for the network timeout.
            skipReadBack = true;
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
        if (skipReadBack) {
            busy = false;
            throw new FanoutException("lane " + lane + " can't be published, even without reading events back", cause);
        }
        skipReadBack = true;
        LOG.warn("lane={} events can't be read back, publishing continues without reading them", lane, cause);
        return NextStep.NOW;
    }

    private CachedState cachedState() {
        if (cachedState == null) {
            long now = platform.nanoTime();
            cachedState = new CachedState(
                    new FrontierTracker(outbox.frontier(lane)),
                    new PollScheduler(settings, wakes, lane, now),
                    now - settings.pollInterval().toNanos());
        }
        return cachedState;
    }

    private NextStep poll(CachedState state) {
        long begun = platform.nanoTime();
        long transaction = signalled.getAndSet(NO_SIGNAL);
        // A crash may reuse transaction ids. The listener then reconnects, and the poll that follows resets the bound.
        WakeSource notifiedBy = transaction >= state.publishedBelow ? lastSource : null;
        if (notifiedBy == null && !isCommitExpected() && begun - state.nextPoll < 0) {
            return NextStep.idleFor(Duration.ofNanos(state.nextPoll - begun));
        }
        state.nextPoll = begun;
        WakeSource source = notifiedBy != null ? notifiedBy : inferWakeSource(state, begun);
        // The notification of a commit that was signalled locally usually finds its rows published.
        // Its transaction id does not prove that while an older transaction is running.
        boolean duplicate = notifiedBy == WakeSource.NOTIFICATION
                && state.local
                && begun - state.lastPoll < NOTIFICATION_DELAY.toNanos();
        // After a failure the database may have lost cached publications, and only a poll that moves rows detects that.
        boolean expected = (notifiedBy != null && !duplicate) || state.more || skipReadBack;
        boolean fullScan = source == WakeSource.BACKSTOP && begun - state.nextFullScan >= 0;
        long clearCount = logCache.clearCount();
        Publication publication;
        try {
            publication = outbox.publish(request(state, fullScan, expected));
        } finally {
            if (fullScan) {
                long now = platform.nanoTime();
                state.nextFullScan = now + FULL_SCAN_PAUSE_FACTOR * (now - begun);
            }
        }
        afterFailure();
        state.lastPoll = begun;
        int rows = publication.placed().size();
        boolean full = rows >= settings.slabRecords();
        state.publishedBelow = full ? 0 : publication.running();
        state.local = source == WakeSource.LOCAL;
        state.frontier.update(publication, full);
        if (rows > 0) {
            cachePublished(state, publication.placed(), clearCount);
            listener.published(lane, rows, source);
            state.frontierDirty = true;
            state.lastRows = begun;
        } else if (begun - state.lastRows >= QUIET.toNanos()) {
            storeFrontier(state);
        }
        long now = platform.nanoTime();
        PollScheduler scheduler = state.pollScheduler;
        if (rows > 0 && source == WakeSource.BACKSTOP && appendsNotify) {
            scheduler.missedNotification();
        }
        NextStep nextStep = rows == 0
                ? scheduler.afterEmptyPoll(publication, now, isCommitExpected())
                : scheduler.afterRows(rows, full, begun, now);
        state.nextPoll = now + nextStep.nanos();
        appendsNotify = scheduler.appendsNotify();
        busy = scheduler.isBusy(now);
        state.more = full || (busy && rows > 0);
        // A signal that arrived while the relay was still busy has not requested a step.
        return !busy && signalled.get() != NO_SIGNAL ? NextStep.NOW : nextStep;
    }

    /** Stores the frontier if it has changed. A publication stores only the frontier that preceded it. */
    private void storeFrontier(CachedState state) {
        if (state.frontierDirty) {
            outbox.keep(lease, lane, state.frontier.frontier(), state.tails);
            state.frontierDirty = false;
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

    /** Notifies the local cursors after a failure, because a poll whose response was lost may have published rows. */
    private void afterFailure() {
        if (skipReadBack) {
            skipReadBack = false;
            logCache.onAllLogsAdvanced();
        }
    }

    private WakeSource inferWakeSource(CachedState state, long now) {
        boolean pollIntervalElapsed =
                now - state.lastPoll >= settings.pollInterval().toNanos();
        return pollIntervalElapsed ? WakeSource.BACKSTOP : isCommitExpected() ? WakeSource.LOCAL : WakeSource.POLL;
    }

    private boolean isCommitExpected() {
        return platform.nanoTime() - commitExpectedUntil.get() < 0;
    }

    private Outbox.Request request(CachedState state, boolean full, boolean expected) {
        return new Outbox.Request(
                lease,
                lane,
                state.frontier.frontier(),
                full,
                expected,
                settings.slabRecords(),
                settings.slabBytes(),
                !skipReadBack && logCache.isWanted(state.tails),
                state.tails,
                otherNodesAlive.getAsBoolean());
    }

    private void cachePublished(CachedState state, List<Placed> placed, long clearCount) {
        Map<StreamPartition, List<LogRecord>> records = new LinkedHashMap<>();
        for (Placed row : placed) {
            state.tails.put(row.at(), row.position() + 1);
            List<LogRecord> of = records.computeIfAbsent(row.at(), at -> new ArrayList<>());
            row.record().ifPresent(of::add);
        }
        records.forEach((at, fresher) -> logCache.published(at, state.tails.getOrDefault(at, 0L), fresher, clearCount));
    }
}
