// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.relay;

import dev.fanout.FanoutListener.WakeSource;
import dev.fanout.spi.Platform;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** Passes the signals of appending threads and of the notification listener to a relay. Thread-safe. */
public final class RelaySignals {

    /** Stands for the transaction of a signal that names none. Such a signal always causes a poll. */
    public static final long UNKNOWN_TRANSACTION = Long.MAX_VALUE;

    private static final long NO_SIGNAL = Long.MIN_VALUE;

    /** How a relay learns of the next commit. */
    enum Mode {
        /** The relay polls soon, so it needs no signal. */
        BUSY,
        /** Appends do not notify, and the next poll may be far away. */
        POLLING,
        /** Appends notify. */
        NOTIFIED
    }

    private final Platform platform;

    /** The highest transaction id signalled since the last step began. */
    private final AtomicLong signalled = new AtomicLong(NO_SIGNAL);

    private final AtomicBoolean commitPollScheduled = new AtomicBoolean();
    private volatile long commitExpectedUntil;
    private volatile WakeSource lastSource = WakeSource.POLL;
    private volatile Mode mode = Mode.POLLING;

    RelaySignals(Platform platform) {
        this.platform = platform;
        this.commitExpectedUntil = platform.nanoTime();
    }

    /**
     * Signals that rows are committed.
     *
     * @param transaction the id of the committed transaction, or {@link #UNKNOWN_TRANSACTION}
     * @return whether to run a step now; false for a busy relay, which polls soon anyway
     */
    public boolean notified(WakeSource source, long transaction) {
        if (source == WakeSource.LOCAL) {
            commitExpectedUntil = platform.nanoTime();
        }
        lastSource = source;
        signalled.accumulateAndGet(transaction, Math::max);
        return mode != Mode.BUSY;
    }

    /**
     * Signals that this process is about to commit rows. Unless the commit will notify it, the relay polls up to three
     * times in the next 6 ms. A local signal of the commit cancels those polls.
     *
     * @param listening whether this node receives notifications
     * @return the delay until the next step; empty if none is needed or one is already scheduled
     */
    public Optional<Duration> expectCommit(boolean listening) {
        Mode current = mode;
        if (current == Mode.BUSY || (listening && current == Mode.NOTIFIED)) {
            return Optional.empty();
        }
        commitExpectedUntil = platform.nanoTime() + PollScheduler.HINT_DURATION.toNanos();
        return commitPollScheduled.getAndSet(true) ? Optional.empty() : Optional.of(PollScheduler.HINT_POLL);
    }

    /** Records that a step has begun, so the next expected commit has to schedule another. */
    void onStep() {
        commitPollScheduled.set(false);
    }

    /** Consumes the signals. Returns the source of the last one, or null if all transactions were below the bound. */
    @Nullable
    WakeSource take(long publishedBelow) {
        return signalled.getAndSet(NO_SIGNAL) >= publishedBelow ? lastSource : null;
    }

    boolean isCommitExpected() {
        return platform.nanoTime() - commitExpectedUntil < 0;
    }

    Mode mode() {
        return mode;
    }

    /** Sets the mode. Returns whether a step is due now, because a signal to the busy relay has requested none. */
    boolean enter(Mode next) {
        mode = next;
        return next != Mode.BUSY && signalled.get() != NO_SIGNAL;
    }

    /** Lets a signal end the long backoff that follows a failure. */
    void onFailure() {
        if (mode == Mode.BUSY) {
            mode = Mode.POLLING;
        }
    }
}
