// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.subscription;

import dev.fanout.internal.store.Platform;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Gives many subscribers their turns on few threads, and adds threads for those that block. Thread-safe.
 *
 * <p>Two threads serve a queue of turns. While turns wait, a timer looks for threads whose call of a subscriber has
 * exceeded {@link #SLOW}. Such a thread stays with its subscriber, and up to four others replace it for a short time,
 * so that many subscribers that stall at once are not found one by one. A subscriber whose last call was slow gets a
 * thread at once. No thread or timer exists while no subscriber has work.
 *
 * <p>MUST time only the calls. On a busy machine whole turns are slow because they wait for the feed's monitor, and
 * more threads would make them slower still.
 */
final class SubscriberDispatcher {

    private static final Duration SLOW = Duration.ofMillis(5);
    private static final int THREADS = 2;
    private static final int GROWTH = 4;

    private final Platform platform;
    private final Queue<Task> waiting = new ArrayDeque<>();

    /** The runners that serve the queue; one that blocks is removed. */
    private final Set<Runner> runners = new HashSet<>();

    /** The number of runners that were found blocked. It halves with each check. */
    private int recentlyBlocked;

    private boolean starting;
    private boolean checking;

    /** The turns of one subscriber. */
    final class Task {
        private final BooleanSupplier turn;
        private volatile long callBegunAt;
        private volatile boolean calling;
        private volatile boolean slow;

        private Task(BooleanSupplier turn) {
            this.turn = turn;
        }

        /** Queues a turn. MUST NOT be called again until a turn has decided to return false. */
        void dispatch() {
            submit(this);
        }

        void callBegins() {
            callBegunAt = platform.nanoTime();
            calling = true;
        }

        void callEnded() {
            slow = isBlocked();
            calling = false;
        }

        private boolean isBlocked() {
            return calling && platform.nanoTime() - callBegunAt >= SLOW.toNanos();
        }
    }

    private static final class Runner {
        private @Nullable Task task;
    }

    SubscriberDispatcher(Platform platform) {
        this.platform = platform;
    }

    /**
     * Registers a subscriber.
     *
     * @param turn runs one turn, and returns whether it needs another
     */
    Task register(BooleanSupplier turn) {
        return new Task(turn);
    }

    private void submit(Task task) {
        if (!task.slow || !start(() -> run(task))) {
            enqueue(task);
        }
    }

    private synchronized void enqueue(Task task) {
        waiting.add(task);
        addRunner();
    }

    /** Starts at most one runner, which starts the next. That keeps the timer's task short, and ends with the queue. */
    private void addRunner() {
        if (!starting && !waiting.isEmpty() && runners.size() < target()) {
            Runner runner = new Runner();
            starting = start(() -> serve(runner));
            if (starting) {
                runners.add(runner);
            }
        }
        if (!checking && !waiting.isEmpty()) {
            try {
                platform.schedule(SLOW, this::replaceBlockedRunners);
                checking = true;
            } catch (RejectedExecutionException closed) {
                waiting.clear();
            }
        }
    }

    /** Returns false if the engine is closed or the process can create no more threads. */
    private boolean start(Runnable work) {
        try {
            platform.execute(work);
            return true;
        } catch (RejectedExecutionException | OutOfMemoryError refused) {
            return false;
        }
    }

    private synchronized void replaceBlockedRunners() {
        checking = false;
        int before = runners.size();
        runners.removeIf(runner -> runner.task != null && runner.task.isBlocked());
        recentlyBlocked = waiting.isEmpty() ? 0 : recentlyBlocked / 2 + before - runners.size();
        addRunner();
    }

    private int target() {
        return Math.max(THREADS, GROWTH * recentlyBlocked);
    }

    private void serve(Runner runner) {
        for (Task task = next(runner); task != null; task = next(runner)) {
            run(task);
        }
    }

    private synchronized @Nullable Task next(Runner runner) {
        starting &= runner.task != null;
        if (!runners.contains(runner) || runners.size() > target() || waiting.isEmpty()) {
            runners.remove(runner);
            return null;
        }
        Task task = waiting.remove();
        runner.task = task;
        addRunner();
        return task;
    }

    private void run(Task task) {
        if (task.turn.getAsBoolean()) {
            submit(task);
        }
    }
}
