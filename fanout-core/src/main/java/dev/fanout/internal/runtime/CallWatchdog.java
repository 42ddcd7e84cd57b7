// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.runtime;

import dev.fanout.Event;
import dev.fanout.HandlerTimeoutException;
import dev.fanout.spi.Platform;
import java.time.Duration;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Watches over calls of user code that one thread makes, one after another, with one timer for all of them. A call that does
 * not return in time is interrupted, once. One that does not heed the interrupt is reported while it still runs, after twice
 * the time, and then ever more rarely: nothing else can be done about it, since nobody can know what it still writes.
 *
 * <p>A call within a transaction is also interrupted before the store ends the transaction because nothing is done in it. The
 * store is asked each time how long it will bear that: a statement that runs, for however long, is something.
 */
public final class CallWatchdog implements AutoCloseable {

    /** Half of the range, so that a moment can be added. */
    public static final Duration FOREVER = Duration.ofNanos(Long.MAX_VALUE / 2);

    private final Platform platform;
    private final Duration timeout;
    private final Supplier<Duration> patience;
    private final @Nullable HangListener cursorReporter;
    private final Thread thread = Thread.currentThread();

    private boolean running;
    private boolean interrupted;
    private boolean told;
    private boolean closed;
    /** How long the call left idle what it holds, where that is why it was interrupted. */
    private @Nullable Duration idle;
    /** How long it may. */
    private Duration mostIdle = FOREVER;

    private long begun;
    /** After how long of the current call there is something to do. */
    private long due;

    private Platform.@Nullable Timer timer;

    /**
     * Watches the calling thread.
     *
     * @param platform the timer
     * @param timeout how long a call may take
     * @param patience how much longer it may leave what it holds as idle as it does now
     * @param cursorReporter hears of a call that does not end
     */
    public CallWatchdog(
            Platform platform, Duration timeout, Supplier<Duration> patience, @Nullable HangListener cursorReporter) {
        this.platform = platform;
        this.timeout = timeout;
        this.patience = patience;
        this.cursorReporter = cursorReporter;
    }

    /** Watches the calling thread where no partition waits for it, so that there is nothing to report. */
    public static CallWatchdog unreported(Platform platform, Duration timeout) {
        return new CallWatchdog(platform, timeout, () -> FOREVER, null);
    }

    /** A call begins. */
    public synchronized void begin() {
        running = true;
        interrupted = false;
        told = false;
        idle = null;
        mostIdle = patience.get();
        begun = platform.nanoTime();
        due = AsyncCalls.nanos(timeout);
        if (timer == null) {
            timer = platform.schedule(Duration.ofNanos(Math.min(due, AsyncCalls.nanos(mostIdle))), this::look);
        }
    }

    /**
     * The call is over. The thread is the engine's, which ends by other means: a flag left behind would only fail the next
     * call, or the cursor's write.
     *
     * @return whether it was interrupted
     */
    public synchronized boolean end() {
        running = false;
        Thread.interrupted();
        if (told && cursorReporter != null) {
            cursorReporter.returned(Duration.ofNanos(platform.nanoTime() - begun));
        }
        return interrupted;
    }

    /**
     * Asks a function about an event. An answer that comes after the interrupt is none, since it may be what was left of a
     * failure; taken for <em>no</em> it would lose the event without a word.
     */
    public boolean test(Predicate<Event> function, Event event) {
        begin();
        boolean passes;
        try {
            passes = function.test(event);
        } catch (Throwable failure) {
            if (end()) {
                throw late(failure);
            }
            throw failure;
        }
        if (end()) {
            throw late(null);
        }
        return passes;
    }

    /** Says that a call came to nothing because it was interrupted. */
    public synchronized HandlerTimeoutException late(@Nullable Throwable failure) {
        return idle == null
                ? new HandlerTimeoutException(timeout, failure)
                : HandlerTimeoutException.idle(idle, failure);
    }

    /** On the timer's thread. MUST NOT interrupt a thread that has gone on to something else: hence the lock. */
    private synchronized void look() {
        timer = null;
        if (closed || !running) {
            return;
        }
        long elapsed = platform.nanoTime() - begun;
        Duration bears = interrupted ? FOREVER : patience.get();
        try {
            if (elapsed >= due) {
                act(elapsed);
            } else if (bears.isZero() || bears.isNegative()) {
                idle = mostIdle;
                interrupt();
            }
            long next = interrupted ? due - elapsed : Math.min(due - elapsed, AsyncCalls.nanos(bears));
            timer = platform.schedule(Duration.ofNanos(next), this::look);
        } catch (RejectedExecutionException shutDown) {
            // the engine has closed without the call, which it has interrupted: nobody is left to tell
            timer = null;
        }
    }

    private void interrupt() {
        interrupted = true;
        thread.interrupt();
    }

    private void act(long elapsed) {
        if (!interrupted) {
            interrupt();
        } else if (cursorReporter != null) {
            HangListener to = cursorReporter;
            told = true;
            // the timer's thread is everybody's, and who listens is user code
            platform.execute(() -> to.hangs(Duration.ofNanos(elapsed)));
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
