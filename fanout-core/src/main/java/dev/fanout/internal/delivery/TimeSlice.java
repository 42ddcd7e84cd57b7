// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.delivery;

import dev.fanout.internal.store.Platform;
import java.time.Duration;
import java.util.function.BooleanSupplier;

/**
 * Decides whether a thread may start another call of application code. None may start once the worker is stopping or its
 * lease may be lost. Calls with single events also end after about {@link #LENGTH}, so that the worker writes a
 * checkpoint. A refused call is no failure: its events stay pending.
 *
 * <p>The clock starts with the first call. A wait for a connection therefore cannot use up the slice, and every step
 * makes progress. For use by one thread.
 */
public final class TimeSlice {

    /** Bounds the work that a crash repeats, and the time for which a transaction holds its locks. */
    public static final long LENGTH = Duration.ofSeconds(1).toNanos();

    private final Platform platform;
    private final BooleanSupplier mayCall;
    private final long length;
    private boolean running;
    private long begun;

    /** Creates a slice. {@code mayCall} is false once the worker is stopping or may have lost its lease. */
    public TimeSlice(Platform platform, BooleanSupplier mayCall, long nanos) {
        this.platform = platform;
        this.mayCall = mayCall;
        this.length = nanos;
    }

    /** Returns a new slice of the same worker. */
    TimeSlice next() {
        return new TimeSlice(platform, mayCall, length);
    }

    /** Returns a new slice of the same worker, whose clock has started. */
    public TimeSlice separate() {
        TimeSlice other = next();
        other.startClock();
        return other;
    }

    /** Starts the clock, unless it is running. */
    void startClock() {
        if (!running) {
            begun = platform.nanoTime();
            running = true;
        }
    }

    /** Returns whether a call may start, whatever the time. */
    public boolean mayStart() {
        return mayCall.getAsBoolean();
    }

    /** Returns whether a call may start, and time is left. */
    public boolean mayContinue() {
        return (!running || platform.nanoTime() - begun < length) && mayStart();
    }
}
