// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.runtime;

import dev.fanout.spi.Platform;
import dev.fanout.spi.internal.PoolUsage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * Limits the concurrent calls of the handlers that borrow from the application's pool, so that requests find a free
 * connection. Every handler may always run one call. Thread-safe.
 *
 * <p>Admission never blocks, but many calls can start before any of them borrows. At a full pool, a call's first borrow
 * therefore waits here, where no request queues behind it. Later borrows pass, because the call may hold a connection.
 *
 * <p>There is no limit until two successive samples show threads waiting at a full pool. The limit then drops by the
 * waiting threads and the spare connections. After each round of samples without a shortage, it rises to the number of
 * calls that would just leave the spare connections free: if 5 calls used 5 of 10 connections, to 8. It never probes
 * beyond that, which would empty the pool again. It ends after a round in which no call had to wait.
 */
public final class PoolLimiter {

    private static final Duration SAMPLE_INTERVAL = Duration.ofMillis(20);
    private static final int SAMPLES_PER_ROUND = 50;
    private static final int UNLIMITED = Integer.MAX_VALUE;

    /** A handler no longer counts as a borrower after this many calls without a connection. */
    private static final int REMEMBERED_CALLS = 8;

    /** Bounds the wait, because the call may hold a lock that the owner of a connection needs. */
    private static final Duration MAX_BORROW_WAIT = Duration.ofSeconds(10);

    private final Set<Borrow> delayed = new LinkedHashSet<>();
    private final @Nullable PoolUsage pool;
    private final Platform platform;
    private final Map<String, Handler> handlers = new HashMap<>();
    private final Set<Caller> waiting = new LinkedHashSet<>();

    /** The sample at which each reserved call expires, because its caller may have lost its lease. */
    private final Map<Caller, Long> reserved = new LinkedHashMap<>();

    private int limit = UNLIMITED;
    private boolean sampling;
    private boolean wasExhausted;
    private long samples;
    private Round round = new Round();

    private static final class Handler {
        /** Running and reserved calls. */
        int calls;

        /** Running calls whose first borrow has passed. */
        int passed;

        int callsSinceBorrow = REMEMBERED_CALLS;
        long waitedNanos;

        /** Until this sample, no other handler gets the place of its last call, because the next is always admitted. */
        long keptUntil;

        boolean borrows() {
            return callsSinceBorrow < REMEMBERED_CALLS;
        }
    }

    /** The first borrow of one call. */
    private record Borrow(Handler handler, CompletableFuture<Boolean> turn) {
        void pass() {
            handler.passed += turn.complete(true) ? 1 : 0;
        }
    }

    /** Sums over successive samples. */
    private static final class Round {
        int samples;
        long calls;
        long connections;
        long room;
        boolean callWaited;
    }

    /** Creates a limiter, which admits every call if {@code pool} is null. */
    public PoolLimiter(@Nullable PoolUsage pool, Platform platform) {
        this.pool = pool;
        this.platform = platform;
    }

    /** Adds a partition or consumer of a handler. {@code signal} tells it to try a refused call again. */
    public synchronized Caller caller(String handler, Runnable signal) {
        return new Caller(handlers.computeIfAbsent(handler, name -> new Handler()), signal);
    }

    /** Returns the total time during which a call of the handler was waiting. */
    public synchronized long waitedNanos(String name) {
        Handler handler = handlers.get(name);
        return handler == null ? 0 : handler.waitedNanos;
    }

    /** One partition or consumer. Refused callers take turns in FIFO order. */
    public final class Caller {
        private final Handler handler;
        private final Runnable signal;

        private Caller(Handler handler, Runnable signal) {
            this.handler = handler;
            this.signal = signal;
        }

        /** Admits a call, which MUST be {@linkplain #release released}, or else queues this caller. */
        public boolean tryAcquire() {
            synchronized (PoolLimiter.this) {
                if (reserved.remove(this) != null) {
                    return true;
                }
                if (admits(handler)) {
                    handler.calls++;
                    return true;
                }
                waiting.add(this);
                round.callWaited = true;
                scheduleSample();
                return false;
            }
        }

        public void release() {
            update(() -> {
                handler.calls--;
                handler.keptUntil = samples + SAMPLES_PER_ROUND / 5;
            });
        }

        /** Passes on the turn of a caller that has nothing to call. */
        public void withdraw() {
            update(() -> {
                waiting.remove(this);
                handler.calls -= reserved.remove(this) == null ? 0 : 1;
            });
        }

        /** Attributes the current thread's connections to the handler, until the thread runs the result. */
        public Runnable watch() {
            synchronized (PoolLimiter.this) {
                handler.callsSinceBorrow += handler.borrows() ? 1 : 0;
            }
            Borrow first = new Borrow(handler, new CompletableFuture<>());
            Runnable stopWatching = pool == null ? () -> {} : pool.watch(() -> beforeBorrow(first));
            return () -> {
                stopWatching.run();
                synchronized (PoolLimiter.this) {
                    handler.passed -= first.turn().isDone() ? 1 : 0;
                    passBorrows();
                }
            };
        }

        private void beforeBorrow(Borrow first) {
            synchronized (PoolLimiter.this) {
                handler.callsSinceBorrow = 0;
                scheduleSample();
                if (first.turn().isDone()) {
                    return;
                }
                delayed.add(first);
                passBorrows();
            }
            platform.await(first.turn(), MAX_BORROW_WAIT.toNanos());
            synchronized (PoolLimiter.this) {
                first.pass();
                delayed.remove(first);
            }
        }

        public boolean isWaiting() {
            synchronized (PoolLimiter.this) {
                return waiting.contains(this);
            }
        }

        public boolean isLimited() {
            synchronized (PoolLimiter.this) {
                return (limit != UNLIMITED && handler.borrows()) || waiting.contains(this);
            }
        }
    }

    /** Passes one borrow per handler, and then as many as fit, in FIFO order. */
    private void passBorrows() {
        if (pool == null || delayed.isEmpty()) {
            return;
        }
        PoolUsage.State state = pool.state();
        int free = (limit == UNLIMITED ? state.size() : usable(state)) - state.active() - state.waiting();
        for (Borrow borrow : delayed) {
            if (borrow.handler().passed == 0) {
                borrow.pass();
            }
            // The pool does not count a passed borrow until its thread has woken.
            free -= borrow.turn().isDone() ? 1 : 0;
        }
        for (Borrow borrow : delayed) {
            if (!borrow.turn().isDone() && free-- > 0) {
                borrow.pass();
            }
        }
    }

    private boolean admits(Handler handler) {
        if (pool == null || handler.calls == 0 || !handler.borrows()) {
            return true;
        }
        PoolUsage.State state = pool.state();
        if (limit == UNLIMITED) {
            // A new backlog starts its calls sooner than two samples can set a limit.
            return state.active() + state.waiting() + delayed.size() <= state.size();
        }
        return borrowingCalls() < limit && state.active() < usable(state);
    }

    /** Leaves two spare connections, or one in a small pool, but at most half of those that requests do not use. */
    private static int usable(PoolUsage.State state) {
        return state.size() - Math.min(state.size() < 8 ? 1 : 2, (state.size() - usedByRequests(state)) / 2);
    }

    private static int usedByRequests(PoolUsage.State state) {
        return Math.max(0, state.active() - state.watched());
    }

    private int borrowingCalls() {
        return handlers.values().stream()
                .filter(Handler::borrows)
                .mapToInt(handler -> Math.max(handler.calls, samples < handler.keptUntil ? 1 : 0))
                .sum();
    }

    /** Applies a change, and reserves a call for each waiting caller that now fits. Signals them outside the lock. */
    private void update(Runnable change) {
        List<Caller> admitted = new ArrayList<>();
        synchronized (this) {
            change.run();
            for (Caller caller : waiting) {
                if (admits(caller.handler)) {
                    caller.handler.calls++;
                    reserved.put(caller, samples + SAMPLES_PER_ROUND);
                    admitted.add(caller);
                }
            }
            admitted.forEach(waiting::remove);
        }
        admitted.forEach(caller -> caller.signal.run());
    }

    private void scheduleSample() {
        PoolUsage observed = pool;
        if (!sampling && observed != null) {
            sampling = true;
            try {
                platform.schedule(SAMPLE_INTERVAL, () -> update(() -> sample(observed.state())));
            } catch (RejectedExecutionException shutDown) {
                // The engine is closed, so no caller waits.
            }
        }
    }

    private void sample(PoolUsage.State state) {
        samples++;
        for (Caller caller : List.copyOf(reserved.keySet())) {
            caller.handler.calls -= reserved.remove(caller, samples) ? 1 : 0;
        }
        waiting.stream()
                .map(caller -> caller.handler)
                .distinct()
                .forEach(handler -> handler.waitedNanos += SAMPLE_INTERVAL.toNanos());
        int calls = borrowingCalls();
        adjustLimit(state, calls - delayed.size());
        passBorrows();
        sampling = false;
        if (calls > 0 || limit != UNLIMITED || !reserved.isEmpty() || !delayed.isEmpty()) {
            scheduleSample();
        }
    }

    private void adjustLimit(PoolUsage.State state, int calls) {
        // Threads also wait while a pool with room opens a connection.
        boolean exhausted = state.waiting() + delayed.size() > 0 && state.active() >= state.size();
        int usable = usable(state);
        round.calls += calls;
        round.connections += state.active() - usedByRequests(state);
        round.room += usable - usedByRequests(state);
        round.callWaited |= !waiting.isEmpty() || !delayed.isEmpty();
        if (exhausted && wasExhausted) {
            limit = Math.min(limit, calls - state.waiting() - (state.size() - usable));
            round = new Round();
        } else if (++round.samples == SAMPLES_PER_ROUND) {
            long fitting = round.calls * round.room / Math.max(1, round.connections) / SAMPLES_PER_ROUND;
            limit = round.callWaited ? Math.max(limit, (int) Math.min(UNLIMITED - 1, fitting)) : UNLIMITED;
            round = new Round();
        }
        wasExhausted = exhausted;
    }
}
