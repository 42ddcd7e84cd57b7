// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.notify;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Passes wake lock requests from engine threads to the listener thread, and the results back.
 *
 * <p>A lane's lock is free, requested, held, or being released. Only the listener thread takes and releases the
 * database lock. If a request is withdrawn while that thread acquires the lock, {@link #onAcquired} returns false and the
 * thread releases it again; the lock is never reported as held.
 */
final class WakeLockRequests {

    private static final class LockState {
        private boolean wanted;
        private boolean held;
        private @Nullable CompletableFuture<OptionalLong> pendingRelease;
    }

    private final Map<Integer, LockState> lanes = new HashMap<>();

    /** Requests a lane's lock, and returns whether it is already held. */
    synchronized boolean request(int lane) {
        LockState state = lanes.computeIfAbsent(lane, _ -> new LockState());
        if (state.held) {
            return state.pendingRelease == null;
        }
        state.wanted = true;
        return false;
    }

    /**
     * Requests the release of a lane's lock. Completes with the horizon, or with empty if the lock is not held or is
     * lost.
     */
    synchronized CompletableFuture<OptionalLong> requestRelease(int lane) {
        LockState state = lanes.computeIfAbsent(lane, _ -> new LockState());
        state.wanted = false;
        if (!state.held) {
            return CompletableFuture.completedFuture(OptionalLong.empty());
        }
        CompletableFuture<OptionalLong> result = state.pendingRelease;
        if (result == null) {
            result = new CompletableFuture<>();
            state.pendingRelease = result;
        }
        return result;
    }

    /** Returns the lanes whose locks should be acquired. */
    synchronized List<Integer> lanesToAcquire() {
        return lanesWhere(state -> state.wanted && !state.held);
    }

    /** Returns the lanes whose locks should be released. */
    synchronized List<Integer> lanesToRelease() {
        return lanesWhere(state -> state.pendingRelease != null);
    }

    private List<Integer> lanesWhere(Predicate<LockState> condition) {
        List<Integer> found = new ArrayList<>(1);
        lanes.forEach((lane, state) -> {
            if (condition.test(state)) {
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
    synchronized boolean onAcquired(int lane) {
        LockState state = lanes.computeIfAbsent(lane, _ -> new LockState());
        state.held = state.wanted;
        state.wanted = false;
        return state.held;
    }

    /** Records that the lock was released. */
    synchronized void onReleased(int lane, long horizon) {
        free(lanes.computeIfAbsent(lane, _ -> new LockState()), OptionalLong.of(horizon));
    }

    /** Records that the session ended, and all locks with it. */
    synchronized void onSessionLost() {
        lanes.values().forEach(state -> {
            state.wanted = false;
            free(state, OptionalLong.empty());
        });
    }

    private static void free(LockState state, OptionalLong result) {
        state.held = false;
        if (state.pendingRelease != null) {
            state.pendingRelease.complete(result);
            state.pendingRelease = null;
        }
    }
}
