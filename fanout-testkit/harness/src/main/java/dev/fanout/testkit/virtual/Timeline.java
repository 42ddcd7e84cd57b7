// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.virtual;

import dev.fanout.internal.store.Platform.Timer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** The clock and task queue shared by several virtual processes. */
final class Timeline {

    private record Task(long no, VirtualPlatform process, long due, Runnable work) implements Comparable<Task> {

        @Override
        public int compareTo(Task other) {
            return due != other.due ? Long.compare(due, other.due) : Long.compare(no, other.no);
        }
    }

    private static final Comparator<Task> INSERTION_ORDER = Comparator.comparingLong(Task::no);

    private final Random random;

    /** Sorted with the earliest task last. Every step scans the due tasks, which is slow in a tree. */
    private final List<Task> tasks = new ArrayList<>();

    private long now;
    private long count;

    Timeline(Random random) {
        this.random = random;
    }

    long now() {
        return now;
    }

    Timer add(VirtualPlatform process, Duration delay, Runnable work) {
        Task task = new Task(count++, process, now + Math.max(0, delay.toNanos()), work);
        tasks.add(-indexOf(task) - 1, task);
        return () -> remove(task);
    }

    private int indexOf(Task task) {
        return Collections.binarySearch(tasks, task, Comparator.reverseOrder());
    }

    private void remove(Task task) {
        int index = indexOf(task);
        if (index >= 0) {
            tasks.remove(index);
        }
    }

    void removeTasks(VirtualPlatform process) {
        tasks.removeIf(task -> task.process() == process);
    }

    /**
     * Runs tasks until the condition holds or the end time is reached, and returns whether it held. Reentrant: a task
     * may advance time.
     */
    boolean runUntil(long end, BooleanSupplier condition) {
        for (Task task = next(end); task != null; task = next(end)) {
            remove(task);
            now = Math.max(now, task.due());
            task.work().run();
            if (condition.getAsBoolean()) {
                return true;
            }
        }
        now = Math.max(now, end);
        return false;
    }

    /** Picks at random among the earliest due tasks. */
    private @Nullable Task next(long end) {
        List<Task> due = new ArrayList<>();
        long until = end;
        for (int i = tasks.size() - 1; i >= 0; i--) {
            Task task = tasks.get(i);
            if (task.due() > until) {
                break;
            }
            if (task.process().isRunnable()) {
                until = due.isEmpty() ? Math.max(now, task.due()) : until;
                due.add(task);
            }
        }
        due.sort(INSERTION_ORDER);
        return due.isEmpty() ? null : due.get(random.nextInt(due.size()));
    }
}
