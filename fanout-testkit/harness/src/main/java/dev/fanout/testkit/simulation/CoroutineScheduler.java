// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.internal.store.Platform.Timer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.NavigableSet;
import java.util.Random;
import java.util.TreeSet;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A deterministic scheduler in virtual time whose tasks can wait without delaying each other.
 *
 * <p>On a single thread, a task that waits runs the other tasks on its own stack, so waits end in reverse order of their
 * start. {@code close()} could then never see the end of a call that started before it. Here a waiting task keeps its
 * thread, and another thread takes over the queue. Only one thread runs at a time, and the seed alone decides which.
 *
 * <p>A task MUST NOT wait while it holds a monitor or a row lock that another task needs: both would block for ever.
 */
final class CoroutineScheduler implements AutoCloseable {

    private record Task(long due, int rank, long no, CoroutineProcess process, Runnable work) {}

    private record Wait(long end, BooleanSupplier condition, CoroutineProcess process, Thread thread) {}

    private static final Comparator<Task> DUE_ORDER =
            Comparator.comparingLong(Task::due).thenComparingInt(Task::rank).thenComparingLong(Task::no);

    private final Random random;
    private final NavigableSet<Task> tasks = new TreeSet<>(DUE_ORDER);
    private final List<Wait> waits = new ArrayList<>();
    private final Deque<Carrier> idle = new ArrayDeque<>();
    private final List<CoroutineProcess> processes = new ArrayList<>();
    private long now;
    private long count;
    private @Nullable Throwable failure;

    /** The thread that may run. Writing this field publishes all other state to it. */
    private volatile Thread running = Thread.currentThread();

    private volatile boolean closed;

    CoroutineScheduler(Random random) {
        this.random = random;
    }

    /** Returns the nanoseconds of virtual time since the start. */
    long now() {
        return now;
    }

    CoroutineProcess newProcess() {
        CoroutineProcess process = new CoroutineProcess(this, new Random(random.nextLong()));
        processes.add(process);
        return process;
    }

    Timer add(CoroutineProcess process, long delay, Runnable work) {
        Task task = new Task(after(delay), random.nextInt(), count++, process, work);
        tasks.add(task);
        return () -> tasks.remove(task);
    }

    void removeTasks(CoroutineProcess process) {
        tasks.removeIf(task -> task.process() == process);
    }

    /** Returns the first exception that a task has thrown. */
    @Nullable
    Throwable failure() {
        return failure;
    }

    /** Suspends the caller until a condition holds or the time has passed, and until its process is not stopped. */
    void await(CoroutineProcess process, long nanos, BooleanSupplier condition) {
        waits.add(new Wait(after(nanos), condition, process, Thread.currentThread()));
        Wait ended = takeEndedWait();
        if (ended == null && idle.isEmpty()) {
            idle.push(new Carrier());
            idle.getFirst().start();
        }
        switchTo(ended == null ? idle.pop() : ended.thread());
    }

    /** Suspends a task. Returns false if another task has interrupted its thread meanwhile. */
    boolean sleep(CoroutineProcess process, long nanos) {
        Carrier carrier = (Carrier) Thread.currentThread();
        carrier.wasInterrupted = false;
        await(process, nanos, () -> carrier.wasInterrupted);
        return !carrier.wasInterrupted;
    }

    private long after(long nanos) {
        return now + Math.min(Math.max(0, nanos), Long.MAX_VALUE - now);
    }

    /** Removes the wait that ends next, and advances the clock to its end. Returns null if a task is due earlier. */
    private @Nullable Wait takeEndedWait() {
        Wait first = null;
        for (Wait wait : waits) {
            if (wait.process().isStopped()) {
                continue;
            }
            if (wait.process().isKilled() || wait.condition().getAsBoolean()) {
                waits.remove(wait);
                return wait;
            }
            first = first == null || wait.end() < first.end() ? wait : first;
        }
        Task task = nextTask();
        if (first == null || (task != null && task.due() < first.end())) {
            return null;
        }
        now = Math.max(now, first.end());
        waits.remove(first);
        return first;
    }

    private @Nullable Task nextTask() {
        for (Task task : tasks) {
            if (!task.process().isStopped()) {
                return task;
            }
        }
        return null;
    }

    private void switchTo(Thread next) {
        if (next != Thread.currentThread()) {
            running = next;
            LockSupport.unpark(next);
            awaitTurn();
        }
    }

    private void awaitTurn() {
        while (running != Thread.currentThread() && !closed) {
            LockSupport.park(this);
        }
    }

    /** Kills all processes, lets their waiting tasks return, and ends the threads. */
    @Override
    public void close() {
        processes.forEach(CoroutineProcess::kill);
        await(newProcess(), 0, () -> false);
        closed = true;
        idle.forEach(LockSupport::unpark);
    }

    /** Runs tasks until a wait ends. The thread that created the scheduler runs none, so its wait can always end. */
    private final class Carrier extends Thread {
        private boolean wasInterrupted;

        Carrier() {
            super("simulated-thread");
            setDaemon(true);
        }

        /** Ends the current {@link #sleep}. A real interrupt would wake this thread while another one runs. */
        @Override
        public void interrupt() {
            wasInterrupted = true;
        }

        @Override
        public void run() {
            awaitTurn();
            while (!closed) {
                Wait ended = takeEndedWait();
                Task task = ended == null ? nextTask() : null;
                if (task != null) {
                    run(task);
                } else if (ended != null) {
                    idle.push(this);
                    switchTo(ended.thread());
                }
            }
        }

        private void run(Task task) {
            tasks.remove(task);
            now = Math.max(now, task.due());
            try {
                task.work().run();
            } catch (RuntimeException | Error thrown) {
                failure = failure == null ? thrown : failure;
            }
        }
    }
}
