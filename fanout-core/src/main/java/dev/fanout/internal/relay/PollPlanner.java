// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.relay;

import dev.fanout.FanoutListener.WakeSource;
import dev.fanout.Settings;
import dev.fanout.internal.relay.RelaySignals.Mode;
import dev.fanout.internal.runtime.NextStep;
import dev.fanout.internal.store.Outbox.Publication;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a relay's step polls, and what the poll looks for. It combines the {@link RelaySignals} with the
 * times that the {@link PollScheduler} sets. All times are monotonic, in nanoseconds.
 */
final class PollPlanner {

    /**
     * The pause between full outbox scans, as a multiple of the last scan's duration. The incremental polls in between
     * see all new rows.
     */
    private static final int FULL_SCAN_PAUSE_FACTOR = 20;

    /** How long after a commit's local signal its notification may still arrive. */
    private static final Duration NOTIFICATION_DELAY = Duration.ofMillis(5);

    /** How often a lingering relay checks for a full batch. Appenders in other processes cannot signal it. */
    private static final Duration BATCH_CHECK_INTERVAL = PollScheduler.SATURATED_PAUSE;

    /**
     * A poll that is due.
     *
     * @param rowsLikely whether the store should publish without checking for rows first
     * @param fullScan whether to ignore the frontier
     */
    record Poll(long begun, WakeSource source, boolean rowsLikely, boolean fullScan) {}

    private final RelaySignals signals;
    private final PollScheduler scheduler;
    private final long pollInterval;

    private Poll last;

    /** The time of the next poll, unless a signal arrives. */
    private long nextPoll;

    private long nextBatchCheck;

    /** The earliest time of the next full outbox scan. */
    private long nextFullScan;

    /**
     * The rows of all transactions below this id are published. A crash may reuse transaction ids. The listener then
     * reconnects, and the poll that follows resets the bound.
     */
    private long publishedBelow;

    private boolean moreRowsLikely;

    PollPlanner(RelaySignals signals, PollScheduler scheduler, Settings settings, long now) {
        this.signals = signals;
        this.scheduler = scheduler;
        this.pollInterval = settings.pollInterval().toNanos();
        this.last = new Poll(now - pollInterval, WakeSource.BACKSTOP, false, false);
        this.nextPoll = now;
        this.nextFullScan = now;
    }

    /**
     * Returns the poll that is due, or null if the relay should {@link #idle}.
     *
     * @param isBatchFull queries the store
     */
    @Nullable
    Poll plan(long now, BooleanSupplier isBatchFull) {
        boolean due = signals.takeFlush() || now - nextPoll >= 0;
        if (!due && signals.mode() == Mode.BUSY) {
            if (now - nextBatchCheck < 0) {
                return null;
            }
            nextBatchCheck = now + BATCH_CHECK_INTERVAL.toNanos();
            if (!isBatchFull.getAsBoolean()) {
                return null;
            }
            due = true;
        }
        WakeSource signal = signals.take(publishedBelow);
        if (!due && signal == null && !signals.isCommitExpected()) {
            return null;
        }
        // If this poll fails, the next step repeats it.
        nextPoll = now;
        if (signal != null) {
            return new Poll(now, signal, moreRowsLikely || !repeatsLocalSignal(signal, now), isFullScan(signal, now));
        }
        WakeSource source = unsignalledSource(now);
        return new Poll(now, source, moreRowsLikely, isFullScan(source, now));
    }

    /**
     * Postpones the backstop poll of a sleeping relay, as if the relay had made the survey's poll.
     *
     * @param postponement supplies for how long the last survey replaces the poll
     * @return whether the relay should {@link #idle} instead of polling
     */
    boolean postpone(Poll poll, Supplier<Duration> postponement) {
        boolean asleep = scheduler.pollState() == PollScheduler.PollState.ASLEEP && signals.mode() == Mode.NOTIFIED;
        if (asleep && poll.source() == WakeSource.BACKSTOP && !signals.isCommitExpected()) {
            nextPoll = poll.begun() + Math.max(0, postponement.get().toNanos());
            last = new Poll(nextPoll - pollInterval, WakeSource.BACKSTOP, false, true);
        }
        return nextPoll != poll.begun();
    }

    NextStep idle(long now) {
        return NextStep.idleFor(untilNextStep(now));
    }

    private Duration untilNextStep(long now) {
        boolean checksFirst = signals.mode() == Mode.BUSY && nextBatchCheck - nextPoll < 0;
        return Duration.ofNanos((checksFirst ? nextBatchCheck : nextPoll) - now);
    }

    /** Records the end of a poll, whether or not it succeeded. */
    void onEnded(Poll poll, long now) {
        if (poll.fullScan()) {
            nextFullScan = now + FULL_SCAN_PAUSE_FACTOR * (now - poll.begun());
        }
    }

    /** Records a poll's result, and returns when to poll next. {@code full} is true if rows may remain. */
    NextStep onPublished(Poll poll, Publication publication, boolean full, long now) {
        int rows = publication.placed().size();
        if (rows > 0 && poll.source() == WakeSource.BACKSTOP && signals.mode() == Mode.NOTIFIED) {
            scheduler.missedNotification();
        }
        scheduler.setLingerSuspended(signals.isLingerSuspended());
        NextStep next = rows == 0
                ? scheduler.afterEmptyPoll(publication, now, signals.isCommitExpected())
                : scheduler.afterRows(rows, publication.next(), full, poll.begun(), now);
        Mode mode = scheduler.mode(now);
        last = poll;
        nextPoll = now + next.nanos();
        nextBatchCheck = now + BATCH_CHECK_INTERVAL.toNanos();
        publishedBelow = full ? 0 : publication.running();
        // Appenders that signalled these rows will also signal the next.
        moreRowsLikely = full || (mode == Mode.BUSY && rows > 0 && poll.source() != WakeSource.LOCAL);
        return signals.enter(mode, scheduler.pollState()) ? NextStep.NOW : NextStep.after(untilNextStep(now));
    }

    /**
     * Returns whether a signal is probably the notification of a commit that was signalled locally, and so is published.
     * Its transaction id does not prove that while an older transaction is running.
     */
    private boolean repeatsLocalSignal(WakeSource signal, long now) {
        return signal == WakeSource.NOTIFICATION
                && last.source() == WakeSource.LOCAL
                && now - last.begun() < NOTIFICATION_DELAY.toNanos();
    }

    private WakeSource unsignalledSource(long now) {
        if (signals.mode() != Mode.BUSY && now - last.begun() >= pollInterval) {
            return WakeSource.BACKSTOP;
        }
        return signals.isCommitExpected() ? WakeSource.LOCAL : WakeSource.POLL;
    }

    private boolean isFullScan(WakeSource source, long now) {
        return source == WakeSource.BACKSTOP && now - nextFullScan >= 0;
    }
}
