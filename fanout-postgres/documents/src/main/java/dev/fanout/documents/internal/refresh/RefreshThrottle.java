// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.refresh;

import dev.fanout.Children;
import dev.fanout.ClosedException;
import dev.fanout.Status;
import dev.fanout.documents.internal.runtime.OpenDefinition;
import dev.fanout.internal.bridge.EngineAccess;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;

/**
 * Paces refreshes. Besides the configured rate, it lets the children of the documents catch up, because an ordinary change
 * waits behind whatever a refresh has already appended.
 */
final class RefreshThrottle {

    private static final Duration CHECK_INTERVAL = Duration.ofMillis(100);

    /** Reading the status costs several statements, so it is read less often while no child is behind. */
    private static final Duration TRUSTED = Duration.ofMillis(250);

    private static final Duration TOLERATED_LAG = Duration.ofMillis(500);

    /** A child that is further behind is down or cannot keep up anyway, and must not hold up the others. */
    private static final Duration ABANDONED_LAG = Duration.ofSeconds(30);

    private static final Duration LONGEST_WAIT = Duration.ofSeconds(2);

    /** Keeps a delivery short, so that it delays neither a shutdown nor a handover. */
    private static final Duration LONGEST_BLOCK = Duration.ofMillis(250);

    private final OpenDefinition context;
    private long due = System.nanoTime();
    private long checked = due;

    RefreshThrottle(OpenDefinition context) {
        this.context = context;
    }

    /** Waits briefly, and returns whether the next step may run. */
    boolean awaitTurn() {
        long end = System.nanoTime() + LONGEST_BLOCK.toNanos();
        for (Duration pause = pause(); !pause.isZero(); pause = pause()) {
            long left = end - System.nanoTime();
            if (left <= 0 || Thread.currentThread().isInterrupted()) {
                return false;
            }
            LockSupport.parkNanos(Math.min(left, pause.toNanos()));
        }
        return true;
    }

    /** Returns whether the next step may run now. */
    boolean isTurn() {
        return !Thread.currentThread().isInterrupted() && pause().isZero();
    }

    /** Returns whether the next step runs only because it has waited too long for a child. */
    synchronized boolean isOverdue() {
        return System.nanoTime() - due > LONGEST_WAIT.toNanos();
    }

    /** Returns how long the next step must wait. */
    private synchronized Duration pause() {
        long now = System.nanoTime();
        if (due - now > 0) {
            return Duration.ofNanos(due - now);
        }
        if (now - checked < TRUSTED.toNanos() || now - due > LONGEST_WAIT.toNanos()) {
            return Duration.ZERO;
        }
        if (isChildBehind()) {
            return CHECK_INTERVAL;
        }
        checked = System.nanoTime();
        return Duration.ZERO;
    }

    /** Records a step that began at {@code start} and loaded this many documents. */
    synchronized void stepped(long start, int documents) {
        long share = documents * 1_000_000_000L / context.definition().refreshRate;
        due = start + Math.max(share, System.nanoTime() - start);
    }

    /** Returns false while the engine closes, so that the last delivery does not fail. */
    boolean isChildBehind() {
        try {
            Set<String> behind = EngineAccess.lag(context.fanout()).allChildren().stream()
                    .filter(RefreshThrottle::isBehind)
                    .map(Status.Child::child)
                    .collect(Collectors.toSet());
            return !behind.isEmpty()
                    && context.fanout().children().list().stream()
                            .anyMatch(child -> behind.contains(child.name())
                                    && child.stream().equals(context.name())
                                    && child.state() == Children.State.ATTACHED);
        } catch (ClosedException closing) {
            return false;
        }
    }

    private static boolean isBehind(Status.Child child) {
        Duration age = child.lag().age();
        return age.compareTo(TOLERATED_LAG) > 0 && age.compareTo(ABANDONED_LAG) < 0;
    }
}
