// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.relay;

import dev.fanout.FanoutListener.WakeSource;
import dev.fanout.internal.relay.PollScheduler.PollState;
import dev.fanout.internal.store.Platform;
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
        /** The relay collects a batch, so only a flush request causes an earlier poll. */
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
    private final AtomicBoolean flushRequested = new AtomicBoolean();
    private volatile long commitExpectedUntil;
    private volatile long lingerSuspendedUntil;
    private volatile WakeSource lastSource = WakeSource.POLL;
    private volatile Mode mode = Mode.POLLING;

    /** Whether every commit notifies the relay, including those of transactions that are already open. */
    private volatile boolean asleep;

    RelaySignals(Platform platform) {
        this.platform = platform;
        this.commitExpectedUntil = platform.nanoTime();
        this.lingerSuspendedUntil = commitExpectedUntil;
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

    /**
     * Ends the relay's wait, because a caller awaits a committed row. {@code docs/models/linger.py} checks every
     * interleaving.
     *
     * @return whether to run a step now
     */
    public boolean requestFlush() {
        // MUST precede reading the state, which enter() sets before it reads this flag.
        flushRequested.set(true);
        return !asleep;
    }

    /** Keeps the relay's pauses short for a time, because a caller awaits a row that a child has yet to forward. */
    public void suspendLinger(Duration time) {
        lingerSuspendedUntil = platform.nanoTime() + time.toNanos();
    }

    boolean isLingerSuspended() {
        return platform.nanoTime() - lingerSuspendedUntil < 0;
    }

    /** Consumes the flush request, and returns whether it needs a poll. MUST precede that poll's snapshot. */
    boolean takeFlush() {
        return flushRequested.getAndSet(false) && !asleep;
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

    /** Sets the mode. Returns whether a step is due now, because a signal in the previous mode has requested none. */
    boolean enter(Mode next, PollState state) {
        mode = next;
        asleep = next == Mode.NOTIFIED && state == PollState.ASLEEP;
        return (!asleep && flushRequested.get()) || (next != Mode.BUSY && signalled.get() != NO_SIGNAL);
    }

    /** Lets a signal end the long backoff that follows a failure. */
    void onFailure() {
        if (mode == Mode.BUSY) {
            mode = Mode.POLLING;
        }
    }
}
