// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.runtime;

import dev.fanout.Event;
import dev.fanout.FanoutException;
import dev.fanout.HandlerTimeoutException;
import dev.fanout.OutageException;
import dev.fanout.internal.call.CallThread;
import dev.fanout.internal.store.Platform;
import java.lang.ScopedValue.CallableOp;
import java.time.Duration;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Enforces a timeout on one thread's successive calls to application code, using a single timer. A call that times out
 * is interrupted once. If it ignores the interrupt, it is reported after twice the timeout and then at doubling
 * intervals. The engine cannot abandon such a call, because the call may still write.
 */
public final class CallWatchdog implements AutoCloseable {

    private final Platform platform;
    private final LongSupplier clock;
    private final Duration timeout;
    private final @Nullable HangListener hangListener;
    private final Thread thread = Thread.currentThread();

    private boolean running;
    private boolean interrupted;
    private boolean gaveUp;
    private boolean hangReported;
    private boolean closed;

    private long startNanos;
    private @Nullable Event current;
    /** Nanoseconds from the start of the current call until the next interrupt or report. */
    private long due;

    private Platform.@Nullable Timer timer;

    /**
     * Creates a watchdog for the calling thread.
     *
     * @param timeout the maximum duration of a call
     * @param hangListener receives reports of a call that ignores its interrupt
     */
    public CallWatchdog(Platform platform, Duration timeout, @Nullable HangListener hangListener) {
        this(platform, platform::nanoTime, timeout, hangListener);
    }

    /** Creates a watchdog that measures calls on a clock that stops while the engine makes them wait. */
    public CallWatchdog(Platform platform, LongSupplier clock, Duration timeout, @Nullable HangListener hangListener) {
        this.platform = platform;
        this.clock = clock;
        this.timeout = timeout;
        this.hangListener = hangListener;
    }

    /** Creates a watchdog that does not report hanging calls, for a thread that no partition waits for. */
    public static CallWatchdog unreported(Platform platform, Duration timeout) {
        return new CallWatchdog(platform, timeout, null);
    }

    /** Marks the start of a call. */
    public void begin() {
        begin(null);
    }

    /** Marks the start of a call, whose event a report names. */
    public synchronized void begin(@Nullable Event event) {
        current = event;
        running = true;
        interrupted = false;
        hangReported = false;
        startNanos = clock.getAsLong();
        due = AsyncCalls.nanos(timeout);
        if (timer == null) {
            timer = platform.schedule(Duration.ofNanos(due), this::checkTimeout);
        }
    }

    /**
     * Marks the end of a call and clears the interrupt flag. The engine does not stop its workers through this flag,
     * and leaving it set would fail the next call or the checkpoint.
     *
     * @return whether the watchdog interrupted the call, or the call gave up at the interrupt of a shutdown
     */
    public synchronized boolean end() {
        if (running && hangListener != null) {
            hangListener.ended(clock.getAsLong() - startNanos);
        }
        return endUntimed();
    }

    /** Like {@link #end}, for code that is not the handler, and so does not count towards its time per call. */
    public synchronized boolean endUntimed() {
        running = false;
        gaveUp = CallThread.endCall(interrupted);
        if (hangReported && hangListener != null) {
            hangListener.returned(Duration.ofNanos(clock.getAsLong() - startNanos));
        }
        return interrupted || gaveUp;
    }

    /** Returns whether the call that has ended may have given up at an interrupt, so that its success means nothing. */
    public synchronized boolean gaveUp() {
        return gaveUp;
    }

    /** Runs code that is not the handler under the timeout. Whatever it throws after the interrupt counts as a timeout. */
    public <R, X extends Exception> R call(@Nullable Event event, CallableOp<R, X> code) throws X {
        begin(event);
        R result;
        try {
            result = code.call();
        } catch (Throwable failure) {
            if (endUntimed()) {
                throw timeoutException(failure);
            }
            throw failure;
        }
        endUntimed();
        return result;
    }

    /**
     * Evaluates a filter under the timeout. A result returned after the interrupt counts as a timeout, because the
     * filter may have swallowed a failure. Accepting {@code false} would then silently lose the event.
     */
    public boolean test(Predicate<Event> function, Event event) {
        return callToEnd(event, () -> function.test(event));
    }

    /** Like {@link #call}, but also fails if the code returns after the interrupt, because its result may be partial. */
    public <R, X extends Exception> R callToEnd(@Nullable Event event, CallableOp<R, X> code) throws X {
        R result = call(event, code);
        if (interrupted || gaveUp) {
            throw timeoutException(null);
        }
        return result;
    }

    /** Creates the exception for a call that was interrupted. */
    public synchronized FanoutException timeoutException(@Nullable Throwable failure) {
        return interrupted
                ? new HandlerTimeoutException(timeout, failure)
                : new OutageException("the call exceeded the shutdown timeout, and was interrupted", failure);
    }

    /**
     * Runs on the timer thread. MUST hold the lock, so that it never interrupts a thread that has moved on to other
     * work.
     */
    private synchronized void checkTimeout() {
        timer = null;
        if (closed || !running) {
            return;
        }
        long elapsed = clock.getAsLong() - startNanos;
        try {
            if (elapsed >= due) {
                interruptOrReport(elapsed);
            }
            timer = platform.schedule(Duration.ofNanos(due - elapsed), this::checkTimeout);
        } catch (RejectedExecutionException shutDown) {
            // The engine has interrupted the call and closed without waiting for it, so there is nothing to report.
            timer = null;
        }
    }

    private void interruptOrReport(long elapsed) {
        if (!interrupted) {
            interrupted = true;
            CallThread.interruptCall(thread);
        } else if (hangListener != null) {
            HangListener to = hangListener;
            Event event = current;
            hangReported = true;
            // Listeners are application code and must not block the shared timer thread.
            platform.execute(() -> to.hangs(Duration.ofNanos(elapsed), event));
        }
        while (due <= elapsed) {
            due = due > Long.MAX_VALUE / 2 ? Long.MAX_VALUE : 2 * due;
        }
    }

    @Override
    public synchronized void close() {
        closed = true;
        if (timer != null) {
            timer.cancel();
        }
    }
}
