// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.platform;

import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Runs tasks in parallel and waits for all of them. The calling thread runs tasks too, so they complete even if the
 * executor is shut down or the system cannot create threads.
 */
final class ParallelTasks {

    private final List<Runnable> tasks;
    private final AtomicInteger next = new AtomicInteger();
    private final CountDownLatch remaining;

    ParallelTasks(List<Runnable> tasks) {
        this.tasks = List.copyOf(tasks);
        this.remaining = new CountDownLatch(tasks.size());
    }

    void run(Executor helpers, int atOnce) {
        int wanted = Math.min(atOnce, tasks.size()) - 1;
        for (int i = 0; i < wanted && remaining.getCount() > 0; i++) {
            if (!tryStartHelper(helpers)) {
                break;
            }
        }
        work();
        awaitOthers();
    }

    private boolean tryStartHelper(Executor helpers) {
        try {
            helpers.execute(this::work);
            return true;
        } catch (RejectedExecutionException | OutOfMemoryError none) {
            return false;
        }
    }

    private void work() {
        for (int i = next.getAndIncrement(); i < tasks.size(); i = next.getAndIncrement()) {
            try {
                tasks.get(i).run();
            } finally {
                remaining.countDown();
            }
        }
    }

    /** MUST keep waiting after an interrupt, because the caller assumes that no task is still running. */
    private void awaitOthers() {
        boolean interrupted = false;
        while (true) {
            try {
                remaining.await();
                break;
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
