// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cursor;

import dev.fanout.Outcome;
import dev.fanout.internal.failure.FailurePolicy;
import dev.fanout.internal.runtime.Backoff;
import dev.fanout.internal.runtime.Deadline;
import dev.fanout.spi.Platform;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a cursor waits. There are three kinds of wait:
 *
 * <ul>
 *   <li>A <em>pause</em> follows a failure of the whole partition. A signal does not end it.
 *   <li>A <em>sleep</em> lasts until a delayed child's next record is due. New records do not end it, but other signals do.
 *   <li>A <em>linger</em> lets a small batch grow. It only follows a full batch, and never happens twice in a row.
 * </ul>
 *
 * <p>Only {@link #isSleeping} may be called from other threads.
 */
final class CursorPacer {

    /** A delayed child reads the database clock at least this often. */
    private static final Duration LONGEST_SLEEP = Duration.ofSeconds(30);

    private final Platform platform;
    private final Backoff backoff;

    private @Nullable Deadline pause;
    private volatile @Nullable Deadline sleep;
    private boolean lastWasFull;
    private boolean lingered;

    CursorPacer(Platform platform, Backoff backoff) {
        this.platform = platform;
        this.backoff = backoff;
    }

    /** Pauses for at least the returned time: what the projection requested, or else the backoff for this attempt. */
    Duration pause(Outcome failure, int attempt) {
        Duration length = failure instanceof Outcome.Retry retry ? FailurePolicy.pause(retry) : backoff.delay(attempt);
        if (length.compareTo(remainingPause()) > 0) {
            pause = new Deadline(platform.nanoTime(), length);
        }
        return length;
    }

    /** Ends the pause early. */
    void resume() {
        pause = null;
    }

    Duration remainingPause() {
        Deadline current = pause;
        return current == null ? Duration.ZERO : current.remaining(platform.nanoTime());
    }

    /** Starts a sleep until the next record is due, and returns its length. */
    Duration sleep(Duration dueIn) {
        Duration length = dueIn.compareTo(LONGEST_SLEEP) < 0 ? dueIn : LONGEST_SLEEP;
        sleep = new Deadline(platform.nanoTime(), length);
        return length;
    }

    boolean isSleeping() {
        Deadline current = sleep;
        return current != null && !current.isExpired(platform.nanoTime());
    }

    void wake() {
        sleep = null;
    }

    /** Starts a linger if the cursor was busy and now has less than a quarter of a batch. Returns whether it did. */
    boolean tryLinger(int found, int limit) {
        lingered = lastWasFull && !lingered && found < limit / 4;
        return lingered;
    }

    /** Records whether the step found a full batch. */
    void recordBatch(boolean full) {
        lastWasFull = full;
    }
}
