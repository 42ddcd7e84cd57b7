// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.relay;

import dev.fanout.Settings;
import dev.fanout.internal.runtime.NextStep;
import dev.fanout.spi.Outbox.Publication;
import dev.fanout.spi.Wakes;
import java.time.Duration;
import java.util.OptionalLong;

/**
 * Decides when a relay polls next, and whether appenders may skip their notification.
 *
 * <p>AWAKE: the relay requests the lane's wake lock. While the lock is held appenders do not notify, so the relay
 * polls. After an idle period it releases the lock, then obtains a transaction id (the horizon) and becomes DROWSY.
 *
 * <p>DROWSY: an appender that tries the lock now finds it free and notifies. An appender that found it held had its
 * transaction id before the release, so that id is below the horizon. The relay keeps polling, with backoff, until a
 * poll's snapshot shows that all those transactions have ended ({@code running >= horizon}). That poll saw everything
 * they committed; if it was empty, the relay becomes ASLEEP.
 *
 * <p>ASLEEP: the relay polls on a notification, a local signal or the backstop interval. It publishes a single append
 * without leaving this state, because the lock stayed free and the next appender notifies again. A second append soon
 * afterwards, or many at once, make it AWAKE.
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

    /** The poll interval of an awake relay: half the latency of LISTEN through the driver. */
    static final Duration AWAKE_POLL = Duration.ofMillis(1);

    /**
     * A lane is busy at this many recent rows. Fewer, larger publications then reduce the load on the database, and on
     * appenders that share its processors.
     */
    static final int BUSY_ROWS = 32;

    /** The half-life of the recent row count. 32 recent rows correspond to about 900 rows a second. */
    static final Duration HALF_LIFE = Duration.ofMillis(25);

    /** The pause between the polls of a busy relay, unless the last batch was full. */
    static final Duration BUSY_PAUSE = Duration.ofMillis(8);

    /**
     * The longest poll interval of a relay that is not asleep, whatever the backstop interval, because appenders may
     * not be notifying.
     */
    static final Duration SLOWEST_POLL = Duration.ofSeconds(1);

    /** The poll interval while a local append is expected to commit. */
    static final Duration HINT_POLL = Duration.ofNanos(500_000);

    /** How long after a local append its commit is expected. */
    static final Duration HINT_DURATION = Duration.ofMillis(5);

    private final Settings settings;
    private final Wakes wakes;
    private final int lane;

    private PollState pollState = PollState.AWAKE;
    private long horizon;
    private long lastRows;
    private int emptyPolls;
    private long recentRows;
    private long halvedAt;

    PollScheduler(Settings settings, Wakes wakes, int lane, long now) {
        this.settings = settings;
        this.wakes = wakes;
        this.lane = lane;
        this.lastRows = now;
        this.halvedAt = now;
    }

    PollState pollState() {
        return pollState;
    }

    /** Returns whether the relay is busy. It then polls soon without a notification, and collects a larger batch. */
    boolean isBusy() {
        return pollState == PollState.AWAKE && recentRows >= BUSY_ROWS;
    }

    /** Schedules the next poll after one that found rows. {@code full} is true if more may remain. */
    NextStep afterRows(int rows, boolean full, long now) {
        boolean soonAfterTheLast = now - lastRows < settings.awakeFor().toNanos() / 2;
        lastRows = now;
        emptyPolls = 0;
        count(rows, now);
        if (soonAfterTheLast || full || recentRows >= BUSY_ROWS) {
            pollState = PollState.AWAKE;
        }
        if (pollState == PollState.AWAKE) {
            wakes.hold(lane);
        }
        if (full) {
            return NextStep.NOW;
        }
        return switch (pollState) {
            case AWAKE -> NextStep.after(isBusy() ? BUSY_PAUSE : AWAKE_POLL);
            case DROWSY -> NextStep.after(AWAKE_POLL);
            case ASLEEP -> NextStep.after(settings.pollInterval());
        };
    }

    /** Schedules the next poll after an empty one. {@code hinted} is true while a local commit is expected. */
    NextStep afterEmptyPoll(Publication publication, long now, boolean hinted) {
        emptyPolls++;
        count(0, now);
        return switch (pollState) {
            case AWAKE -> awake(now, hinted);
            case DROWSY -> drowsy(publication, hinted);
            case ASLEEP -> NextStep.after(hinted ? HINT_POLL : settings.pollInterval());
        };
    }

    private void count(int rows, long now) {
        long halvings = (now - halvedAt) / HALF_LIFE.toNanos();
        if (halvings > 0) {
            recentRows >>= Math.min(halvings, 62);
            halvedAt = now;
        }
        recentRows += rows;
    }

    private NextStep awake(long now, boolean hinted) {
        boolean held = wakes.hold(lane);
        if (now - lastRows <= settings.awakeFor().toNanos()) {
            return NextStep.after(hinted ? HINT_POLL : AWAKE_POLL);
        }
        if (held) {
            OptionalLong drawn = wakes.letGo(lane);
            if (drawn.isPresent()) {
                horizon = drawn.getAsLong();
                pollState = PollState.DROWSY;
                emptyPolls = 0;
                return NextStep.NOW;
            }
        }
        return hinted ? NextStep.after(HINT_POLL) : backOff();
    }

    private NextStep drowsy(Publication publication, boolean hinted) {
        if (publication.running() >= horizon) {
            pollState = PollState.ASLEEP;
            return NextStep.after(hinted ? HINT_POLL : settings.pollInterval());
        }
        return hinted ? NextStep.after(HINT_POLL) : backOff();
    }

    private NextStep backOff() {
        Duration longest = min(SLOWEST_POLL, settings.pollInterval());
        return NextStep.after(min(AWAKE_POLL.multipliedBy(1L << Math.min(emptyPolls, 20)), longest));
    }

    private static Duration min(Duration one, Duration other) {
        return one.compareTo(other) < 0 ? one : other;
    }
}
