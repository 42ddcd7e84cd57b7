// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.relay;

import dev.fanout.Settings;
import dev.fanout.WakeMode;
import dev.fanout.internal.relay.RelaySignals.Mode;
import dev.fanout.internal.runtime.NextStep;
import dev.fanout.internal.store.Notifications;
import dev.fanout.internal.store.Outbox.Publication;
import java.time.Duration;
import java.util.OptionalLong;

/**
 * Decides when a relay polls next, and whether appenders may skip their notification.
 *
 * <p>AWAKE: the relay requests the lane's wake lock. While the lock is held appenders do not notify, so the relay
 * polls. A busy relay pauses between polls, because a publication costs about 30 times as much as a further row. When it
 * has not been busy for {@link Settings#awakeFor()}, it releases the lock, then obtains a transaction id (the horizon)
 * and becomes DROWSY.
 *
 * <p>DROWSY: an appender that tries the lock now finds it free and notifies. An appender that found it held had its
 * transaction id before the release, so that id is below the horizon. The relay keeps polling, with backoff, until a
 * poll's snapshot shows that all those transactions have ended ({@code running >= horizon}). That poll saw everything
 * they committed; if it was empty, the relay becomes ASLEEP.
 *
 * <p>ASLEEP: the relay polls on a notification, a local signal or the backstop interval. It publishes without leaving
 * this state, because the lock stayed free and the next appender notifies again. One poll per commit gives the lowest
 * latency and wastes no statement. The relay becomes AWAKE when those polls take {@link #WAKE_SHARE} of its time,
 * when a batch is full, or when appenders evidently do not notify.
 *
 * <p>With a {@link Settings#relayLinger()}, two publications within the linger also make the relay AWAKE, and it pauses
 * for the linger whatever its load. It stays AWAKE while consecutive polls find rows.
 *
 * <p>The relay MUST NOT sleep unless it has held and released the lock itself. A dead node's backend may still hold the
 * lock, and appends would then go unnoticed. Until it gets the lock, the relay stays AWAKE and polls, with backoff when
 * idle. {@code docs/models/wake.py} checks every interleaving.
 */
final class PollScheduler {

    enum PollState {
        AWAKE,
        DROWSY,
        ASLEEP
    }

    /** The load at which a relay takes the wake lock: 200 commits a second if a publication takes 1 ms. */
    static final double WAKE_SHARE = 0.2;

    /** The load that keeps a relay awake. It is below {@link #WAKE_SHARE} so that the lock rarely changes state. */
    static final double BUSY_SHARE = 0.16;

    /** The time over which the load is averaged, unless {@link Settings#awakeFor()} is much shorter. */
    static final Duration LOAD_WINDOW = Duration.ofMillis(250);

    /** The pause of a busy relay. At 400 commits a second, a publication then covers between two and three. */
    static final Duration BUSY_PAUSE = Duration.ofMillis(5);

    /** The longest pause of an awake relay that collects no batch. */
    static final Duration LONGEST_PAUSE = Duration.ofMillis(8);

    /** The commits per second from which a busy relay takes {@link #SATURATED_PAUSE}. */
    static final double FULL_RATE = 1_600;

    /** The pause at {@link #FULL_RATE} transactions a second, where the relay competes with the writers for the server. */
    static final Duration SATURATED_PAUSE = Duration.ofMillis(25);

    /**
     * A relay is not busy after this many publications in a row with one commit each. The writer then probably waits for
     * each event to be handled, so a pause delays it and saves nothing.
     */
    static final int FUTILE_PAUSES = 8;

    /** The number of publications with one commit each after which the relay tries pausing again. */
    static final int RETRY_PAUSE_AFTER = 1_000;

    /** The first poll interval of a backoff. */
    static final Duration FIRST_BACKOFF = Duration.ofMillis(1);

    /**
     * The longest poll interval of a relay that is not asleep, whatever the backstop interval, because appenders may
     * not be notifying.
     */
    static final Duration SLOWEST_POLL = Duration.ofSeconds(1);

    /** The poll interval while a local append is expected to commit without a notification. */
    static final Duration HINT_POLL = Duration.ofMillis(2);

    /** How long after a local append its commit is expected. */
    static final Duration HINT_DURATION = Duration.ofMillis(5);

    private final Settings settings;
    private final Notifications wakes;
    private final int lane;
    private final double window;

    /** The moving average, at {@link #lastRows}, of the share of its time that one publication per commit would take. */
    private double load;

    /** The moving average, at {@link #lastRows}, of the commits per second. */
    private double rate;

    private long lastTransaction;
    private int singleCommits;

    private PollState pollState = PollState.AWAKE;
    private long horizon;
    private long lastRows;
    private long lastBusy;
    private int emptyPolls;
    private boolean lingerSuspended;
    /** Whether the relay has had enough traffic for a linger since it last stopped being busy. */
    private boolean lingering;
    /** Whether the backstop has found rows since the relay last released the lock. */
    private boolean notificationMissed;

    PollScheduler(Settings settings, Notifications wakes, int lane, long now) {
        this.settings = settings;
        this.wakes = wakes;
        this.lane = lane;
        this.window =
                (double) min(LOAD_WINDOW, settings.awakeFor().multipliedBy(3)).toNanos();
        this.lastRows = now;
        this.lastBusy = now;
    }

    PollState pollState() {
        return pollState;
    }

    /** Returns how the relay learns of an append that starts now. A busy relay collects a larger batch. */
    Mode mode(long now) {
        if (pollState != PollState.AWAKE) {
            return settings.wakeMode() == WakeMode.NEVER ? Mode.POLLING : Mode.NOTIFIED;
        }
        return lingering || (isRecent(lastBusy, now) && isBusy(BUSY_SHARE, now)) ? Mode.BUSY : Mode.POLLING;
    }

    private boolean isBusy(double share, long now) {
        return singleCommits < FUTILE_PAUSES && load * decay(now) >= share;
    }

    private double decay(long now) {
        return StrictMath.exp((double) (lastRows - now) / window);
    }

    /** Updates the averages with a publication. They are capped, so that a burst is forgotten within about one window. */
    private void record(int rows, long transaction, long begun, long now) {
        // A poll that follows its signal at once finds one commit. Otherwise the transaction ids used limit the count.
        boolean batched = pollState == PollState.AWAKE || begun - lastRows < FIRST_BACKOFF.toNanos();
        long commits = batched ? Math.max(1, Math.min(rows, transaction - lastTransaction - 1)) : 1;
        // A publication counts as 1 to 5 ms, so that a fast server also batches, and one stall does not count as load.
        double cost = Math.clamp((double) (now - begun), 1e6, 5e6);
        load = Math.min(2 * WAKE_SHARE, load * decay(now) + commits * cost / window);
        rate = Math.min(2 * FULL_RATE, rate * decay(now) + commits * 1e9 / window);
        // The count starts once the relay pauses. An empty poll restarts it, because sparse traffic has single commits
        // too.
        boolean counts = singleCommits >= FUTILE_PAUSES || (pollState == PollState.AWAKE && emptyPolls == 0);
        singleCommits = counts && commits == 1 && load >= BUSY_SHARE ? (singleCommits + 1) % RETRY_PAUSE_AFTER : 0;
        lastTransaction = transaction;
    }

    /** Sets whether the next pause is limited to {@link #LONGEST_PAUSE}. */
    void setLingerSuspended(boolean suspended) {
        lingerSuspended = suspended;
    }

    private Duration linger() {
        return lingerSuspended ? Duration.ZERO : settings.relayLinger();
    }

    /** Records that the backstop found rows. Their appender may never notify, so the relay polls while rows arrive. */
    void missedNotification() {
        notificationMissed = true;
    }

    /**
     * Schedules the next poll after one that found rows.
     *
     * @param transaction the publication's {@link Publication#next()}
     * @param full whether more rows may remain
     */
    NextStep afterRows(int rows, long transaction, boolean full, long begun, long now) {
        boolean awake = pollState == PollState.AWAKE;
        record(rows, transaction, begun, now);
        boolean unnotified = notificationMissed || (settings.wakeMode() == WakeMode.NEVER && isRecent(lastRows, now));
        boolean frequent = (lingering && emptyPolls == 0) || begun - lastRows < linger().toNanos();
        lastRows = now;
        if (full || unnotified || frequent || isBusy(awake ? BUSY_SHARE : WAKE_SHARE, now)) {
            pollState = PollState.AWAKE;
            lastBusy = now;
            lingering = true;
        }
        lingering &= !linger().isZero();
        if (pollState == PollState.AWAKE) {
            emptyPolls = 0;
            wakes.hold(lane);
        }
        if (full) {
            return NextStep.NOW;
        }
        return switch (pollState) {
            case AWAKE -> pause(now);
            case DROWSY -> backOff();
            case ASLEEP -> NextStep.after(settings.pollInterval());
        };
    }

    /** Schedules the next poll after an empty one. {@code hinted} is true while a local commit is expected. */
    NextStep afterEmptyPoll(Publication publication, long now, boolean commitExpected) {
        emptyPolls++;
        return switch (pollState) {
            case AWAKE -> awake(now, commitExpected);
            case DROWSY -> drowsy(publication, commitExpected);
            case ASLEEP -> NextStep.after(commitExpected ? HINT_POLL : settings.pollInterval());
        };
    }

    private NextStep awake(long now, boolean commitExpected) {
        lingering &= !linger().isZero() && isRecent(lastBusy, now);
        boolean held = wakes.hold(lane);
        if (held && !isRecent(lastBusy, now)) {
            OptionalLong newHorizon = wakes.letGo(lane);
            if (newHorizon.isPresent()) {
                horizon = newHorizon.getAsLong();
                pollState = PollState.DROWSY;
                emptyPolls = 0;
                notificationMissed = false;
                return NextStep.NOW;
            }
        }
        if (commitExpected && !lingering) {
            return NextStep.after(HINT_POLL);
        }
        return isRecent(lastRows, now) ? pause(now) : backOff();
    }

    private boolean isRecent(long time, long now) {
        return now - time <= settings.awakeFor().toNanos();
    }

    /**
     * Returns the pause of an awake relay. From about 700 commits a second, that of a busy relay grows quadratically. A
     * relay that collects no batch polls twice per expected commit.
     */
    private NextStep pause(long now) {
        if (lingering) {
            return NextStep.after(linger());
        }
        double commits = rate * decay(now);
        double saturation = Math.min(1, commits / FULL_RATE);
        double saturated = SATURATED_PAUSE.toNanos() * saturation * saturation;
        double pause = mode(now) == Mode.BUSY && !lingerSuspended
                ? Math.max(saturated, (double) BUSY_PAUSE.toNanos())
                : Math.min(Math.max(saturated, 1e9 / (2 * commits)), (double) LONGEST_PAUSE.toNanos());
        Duration longest = settings.relayLinger().isZero() ? settings.pollInterval() : settings.relayLinger();
        return NextStep.after(min(Duration.ofNanos((long) pause), longest));
    }

    private NextStep drowsy(Publication publication, boolean commitExpected) {
        if (publication.running() >= horizon) {
            pollState = PollState.ASLEEP;
            return NextStep.after(commitExpected ? HINT_POLL : settings.pollInterval());
        }
        return commitExpected ? NextStep.after(HINT_POLL) : backOff();
    }

    private NextStep backOff() {
        Duration longest = min(SLOWEST_POLL, settings.pollInterval());
        return NextStep.after(min(FIRST_BACKOFF.multipliedBy(1L << Math.min(emptyPolls, 20)), longest));
    }

    private static Duration min(Duration one, Duration other) {
        return one.compareTo(other) < 0 ? one : other;
    }
}
