// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.subscription;

import dev.fanout.spi.Platform;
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
 * <p>Two threads serve a queue of turns. While turns wait, a timer looks for threads whose turn has exceeded
 * {@link #SLOW}. Such a thread stays with its subscriber and is replaced. If every thread is blocked, their number grows
 * fourfold, so that a thousand subscribers that stall at once delay the others by five checks. A subscriber whose last
 * turn was slow gets a thread at once. No thread or timer exists while no subscriber has work.
 */
final class SubscriberDispatcher {

    private static final Duration SLOW = Duration.ofMillis(5);
    private static final int THREADS = 2;
    private static final int GROWTH = 4;

    private final Platform platform;
    private final Queue<Task> waiting = new ArrayDeque<>();

    /** The runners that serve the queue; one that blocks is removed. */
    private final Set<Runner> runners = new HashSet<>();

    private int target = THREADS;
    private boolean checking;

    private static final class Task {
        private final BooleanSupplier turn;
        private volatile boolean slow;

        Task(BooleanSupplier turn) {
            this.turn = turn;
        }
    }

    private static final class Runner {
        private boolean started;
        private long turnBegunAt;
    }

    SubscriberDispatcher(Platform platform) {
        this.platform = platform;
    }

    /**
     * Registers a subscriber.
     *
     * @param turn runs one turn, and returns whether it needs another
     * @return queues a turn; MUST NOT be called again until a turn has decided to return false
     */
    Runnable register(BooleanSupplier turn) {
        Task task = new Task(turn);
        return () -> submit(task);
    }

    private void submit(Task task) {
        if (!task.slow || !start(() -> run(task))) {
            enqueue(task);
        }
    }

    private synchronized void enqueue(Task task) {
        waiting.add(task);
        addRunners();
    }

    private void addRunners() {
        for (int missing = Math.min(target - runners.size(), waiting.size()); missing > 0; missing--) {
            Runner runner = new Runner();
            if (!start(() -> serve(runner))) {
                break;
            }
            runners.add(runner);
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
        long now = platform.nanoTime();
        runners.removeIf(runner -> runner.started && now - runner.turnBegunAt >= SLOW.toNanos());
        if (runners.isEmpty() && !waiting.isEmpty()) {
            target = Math.max(THREADS, GROWTH * before);
        } else if (runners.size() == before) {
            target = THREADS;
        }
        addRunners();
    }

    private void serve(Runner runner) {
        for (Task task = next(runner); task != null; task = next(runner)) {
            run(task);
        }
    }

    private synchronized @Nullable Task next(Runner runner) {
        if (!runners.contains(runner) || runners.size() > target || waiting.isEmpty()) {
            runners.remove(runner);
            return null;
        }
        runner.started = true;
        runner.turnBegunAt = platform.nanoTime();
        return waiting.remove();
    }

    private void run(Task task) {
        long begun = platform.nanoTime();
        boolean more = task.turn.getAsBoolean();
        task.slow = platform.nanoTime() - begun >= SLOW.toNanos();
        if (more) {
            submit(task);
        }
    }
}
