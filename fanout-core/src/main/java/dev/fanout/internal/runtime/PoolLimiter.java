// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.runtime;

import dev.fanout.internal.store.Platform;
import dev.fanout.internal.store.PoolUsage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Keeps handlers from emptying the pool that they share with requests. It decides from the pool's present state alone.
 * Thread-safe.
 *
 * <p>A call that holds no connection waits here, where no request queues behind it, while its borrow would take one of the
 * spare connections. A call that holds a connection never waits here, and gets its second one from the spare ones.
 *
 * <p>A handler that holds no connection at all borrows like a request, so that neither requests nor a hanging handler
 * stop it. But calls leave one connection: if each of them needed a second one, none could continue otherwise.
 *
 * <p>A partition or consumer starts no further call while one of its calls {@linkplain Caller#isWaiting waits}.
 */
public final class PoolLimiter {

    /** The pool does not report when a request returns its connection. */
    private static final long POLL_NANOS = Duration.ofMillis(20).toNanos();

    /** After this long without a borrow, one call of a handler passes anyway. The holders may wait for its result. */
    private static final long MAX_STALL_NANOS = Duration.ofSeconds(30).toNanos();

    private static final Comparator<Call> NEXT_TURN = Comparator.<Call>comparingInt(call -> call.handler.holders)
            .thenComparing((one, other) -> Long.signum(one.handler.progressAt - other.handler.progressAt));

    private final @Nullable PoolUsage pool;
    private final Platform platform;
    private final Map<String, Handler> handlers = new HashMap<>();

    /** The calls that wait for their turn, oldest first. */
    private final List<Call> waiting = new ArrayList<>();

    /** The calls that hold a connection, or have had their turn. */
    private int holders;

    /** The holders whose threads have not woken yet, so that the pool does not count them. */
    private int waking;

    private static final class Handler {
        int holders;
        int waiting;

        /** When the first of the waiting calls arrived, or one of them had its turn. */
        long progressAt;

        long waitedNanos;
    }

    /** Creates a limiter, which delays no call if {@code pool} is null. */
    public PoolLimiter(@Nullable PoolUsage pool, Platform platform) {
        this.pool = pool;
        this.platform = platform;
    }

    /** Adds a partition or consumer of a handler. {@code signal} tells it that its calls no longer wait. */
    public synchronized Caller caller(String handler, Runnable signal) {
        return new Caller(handlers.computeIfAbsent(handler, name -> new Handler()), signal);
    }

    /** Returns the total time during which a call of the handler was waiting. */
    public synchronized long waitedNanos(String name) {
        Handler handler = handlers.getOrDefault(name, new Handler());
        return handler.waitedNanos + (handler.waiting > 0 ? platform.nanoTime() - handler.progressAt : 0);
    }

    /** Lists the connections in use, such as "8 by export, 1 by other code, of 10". Requires a pool. */
    public synchronized String describeHolders() {
        PoolUsage.State state = Objects.requireNonNull(pool).state();
        return handlers.entrySet().stream()
                        .filter(entry -> entry.getValue().holders > 0)
                        .sorted(Comparator.comparingInt(entry -> -entry.getValue().holders))
                        .map(entry -> entry.getValue().holders + " by " + entry.getKey() + ", ")
                        .collect(Collectors.joining())
                + Math.max(0, state.active() - holders) + " by other code, of " + state.size();
    }

    /** One partition or consumer. */
    public final class Caller {
        private final Handler handler;
        private final Runnable signal;
        private volatile int waitingCalls;

        private Caller(Handler handler, Runnable signal) {
            this.handler = handler;
            this.signal = signal;
        }

        /** Attributes the current thread's connections to a new call, until the thread closes it. */
        public Call begin() {
            return new Call(this);
        }

        /** Returns whether one of the calls waits, so that no other should start. */
        public boolean isWaiting() {
            return waitingCalls > 0;
        }

        /** Returns whether another call would have to wait for a connection. */
        public boolean isLimited() {
            synchronized (PoolLimiter.this) {
                return handler.waiting > 0 || (handler.holders > 0 && !fits(handler));
            }
        }
    }

    /** One call of a handler, on one thread. */
    public final class Call implements AutoCloseable {
        private final Caller caller;
        private final Handler handler;
        private final Runnable stopWatching;
        private int connections;
        private CompletableFuture<Boolean> turn = new CompletableFuture<>();
        private volatile long origin = platform.nanoTime();

        /** The elapsed time while the call waits, and otherwise negative. */
        private volatile long stoppedAt = -1;

        private Call(Caller caller) {
            this.caller = caller;
            this.handler = caller.handler;
            this.stopWatching = pool == null ? () -> {} : pool.watch(this::beforeBorrow, () -> afterReturn(1));
        }

        /** Returns the time since the call began, without its waits in the limiter. */
        public long elapsedNanos() {
            long stopped = stoppedAt;
            return stopped < 0 ? platform.nanoTime() - origin : stopped;
        }

        private void beforeBorrow() {
            if (connections++ > 0) {
                return;
            }
            synchronized (PoolLimiter.this) {
                turn = new CompletableFuture<>();
                stoppedAt = elapsedNanos();
                handler.progressAt = handler.waiting++ == 0 ? platform.nanoTime() : handler.progressAt;
                waiting.add(this);
                passThoseThatFit();
                if (turn.isDone()) {
                    resume();
                    return;
                }
                caller.waitingCalls++;
            }
            boolean wasLast = awaitTurn();
            if (wasLast) {
                caller.signal.run();
            }
        }

        /** Returns whether no other call of the caller waits. */
        private boolean awaitTurn() {
            while (true) {
                boolean interrupted = !platform.await(turn, POLL_NANOS)
                        && Thread.currentThread().isInterrupted();
                synchronized (PoolLimiter.this) {
                    passThoseThatFit();
                    boolean overdue = platform.nanoTime() - handler.progressAt >= MAX_STALL_NANOS;
                    if (!turn.isDone() && (interrupted || overdue)) {
                        pass();
                    }
                    if (turn.isDone()) {
                        resume();
                        return --caller.waitingCalls == 0;
                    }
                }
            }
        }

        private void pass() {
            long now = platform.nanoTime();
            waiting.remove(this);
            handler.waiting--;
            handler.waitedNanos += now - handler.progressAt;
            handler.progressAt = now;
            handler.holders++;
            holders++;
            waking++;
            turn.complete(true);
        }

        private void resume() {
            origin = platform.nanoTime() - stoppedAt;
            stoppedAt = -1;
            waking--;
        }

        private void afterReturn(int returned) {
            if (connections > 0 && (connections -= returned) == 0) {
                synchronized (PoolLimiter.this) {
                    handler.holders--;
                    holders--;
                    passThoseThatFit();
                }
            }
        }

        @Override
        public void close() {
            stopWatching.run();
            afterReturn(connections);
        }
    }

    /**
     * The handler that holds the fewest connections goes first. If its call does not fit, no other does. Equal handlers take turns,
     * or one would wait behind all calls of the others, look stalled, and take the last connection.
     */
    private void passThoseThatFit() {
        while (!waiting.isEmpty()) {
            Call next = Collections.min(waiting, NEXT_TURN);
            if (!fits(next.handler)) {
                return;
            }
            next.pass();
        }
    }

    /** Two connections are spare, but at most half of those that requests do not use. */
    private boolean fits(Handler handler) {
        PoolUsage.State state = Objects.requireNonNull(pool).state();
        if (handler.holders == 0) {
            return holders < Math.max(1, state.size() - 1);
        }
        int free = state.size() - Math.max(holders, state.active() + state.waiting() + waking);
        return free > Math.clamp((free + holders) / 2, 0, 2);
    }
}
