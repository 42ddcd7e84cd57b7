// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.notify;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Passes wake lock requests from engine threads to the listener thread, and the results back.
 *
 * <p>A lane's lock is free, requested, held, or being released. Only the listener thread takes and releases the
 * database lock. If a request is withdrawn while that thread acquires the lock, {@link #took} returns false and the
 * thread releases it again; the lock is never reported as held.
 */
final class WakeLocks {

    private static final class Lane {
        private boolean wanted;
        private boolean held;
        private @Nullable CompletableFuture<OptionalLong> leaving;
    }

    private final Map<Integer, Lane> lanes = new HashMap<>();
    private boolean rung;

    /** Requests a lane's lock, and returns whether it is already held. */
    synchronized boolean hold(int lane) {
        Lane state = lanes.computeIfAbsent(lane, unused -> new Lane());
        if (state.held) {
            return state.leaving == null;
        }
        if (!state.wanted) {
            state.wanted = true;
            ring();
        }
        return false;
    }

    /**
     * Requests the release of a lane's lock. Completes with the horizon, or with empty if the lock is not held or is
     * lost.
     */
    synchronized CompletableFuture<OptionalLong> letGo(int lane) {
        Lane state = lanes.computeIfAbsent(lane, unused -> new Lane());
        state.wanted = false;
        if (!state.held) {
            return CompletableFuture.completedFuture(OptionalLong.empty());
        }
        CompletableFuture<OptionalLong> answer = state.leaving;
        if (answer == null) {
            answer = new CompletableFuture<>();
            state.leaving = answer;
            ring();
        }
        return answer;
    }

    /** Returns the lanes whose locks should be acquired. */
    synchronized List<Integer> wanted() {
        List<Integer> found = new ArrayList<>(1);
        lanes.forEach((lane, state) -> {
            if (state.wanted && !state.held) {
                found.add(lane);
            }
        });
        return found;
    }

    /** Returns the lanes whose locks should be released. */
    synchronized List<Integer> leaving() {
        List<Integer> found = new ArrayList<>(1);
        lanes.forEach((lane, state) -> {
            if (state.leaving != null) {
                found.add(lane);
            }
        });
        return found;
    }

    synchronized boolean anyHeld() {
        return lanes.values().stream().anyMatch(state -> state.held);
    }

    /**
     * Records that the lock was acquired. Returns false if it is no longer wanted; the caller must then release it.
     */
    synchronized boolean took(int lane) {
        Lane state = lanes.computeIfAbsent(lane, unused -> new Lane());
        state.held = state.wanted;
        state.wanted = false;
        return state.held;
    }

    /** Records that the lock was released. */
    synchronized void left(int lane, long horizon) {
        free(lanes.computeIfAbsent(lane, unused -> new Lane()), OptionalLong.of(horizon));
    }

    /** Records that the session ended, and all locks with it. */
    synchronized void lost() {
        lanes.values().forEach(state -> {
            state.wanted = false;
            free(state, OptionalLong.empty());
        });
    }

    private static void free(Lane state, OptionalLong answer) {
        state.held = false;
        if (state.leaving != null) {
            state.leaving.complete(answer);
            state.leaving = null;
        }
    }

    /** Ends the current or next wait of the listener thread. */
    synchronized void ring() {
        rung = true;
        notifyAll();
    }

    /** Waits for a request or until the time has elapsed. */
    synchronized void await(Duration time) throws InterruptedException {
        long end = System.nanoTime() + time.toNanos();
        long left = time.toNanos();
        while (!rung && left > 0) {
            TimeUnit.NANOSECONDS.timedWait(this, left);
            left = end - System.nanoTime();
        }
        rung = false;
    }
}
