// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.virtual;

import dev.fanout.internal.call.HandlerCall;
import dev.fanout.internal.store.Platform;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BooleanSupplier;

/**
 * A deterministic platform with virtual time. Tasks run sequentially on the test thread in order of due time, and the
 * clock jumps from one to the next. The seed orders tasks that are due together, so the same seed gives the same run on
 * any machine.
 *
 * <p>Each platform represents one process; {@link #another} adds a process to the same timeline. Their clocks advance
 * together but have different origins, like real monotonic clocks.
 *
 * <p>Not thread-safe. A call that waits for an engine's tasks ({@code build}, {@code awaitApplied}, {@code close})
 * advances time until the tasks finish or the wait times out.
 */
public final class VirtualPlatform implements Platform {

    private final Timeline timeline;
    private final Random random;
    private final long start;
    private boolean stopped;
    private boolean shutDown;

    private VirtualPlatform(Timeline timeline, long seed) {
        this.timeline = timeline;
        this.random = new Random(seed);
        this.start = random.nextLong();
    }

    /**
     * Creates a platform on a new timeline.
     *
     * @param seed the seed for all random choices
     * @return the platform
     */
    public static VirtualPlatform seeded(long seed) {
        return new VirtualPlatform(new Timeline(new Random(seed)), seed);
    }

    /**
     * Creates another process on the same timeline.
     *
     * @return the platform
     */
    public VirtualPlatform another() {
        return new VirtualPlatform(timeline, random.nextLong());
    }

    /**
     * Advances time and runs the tasks that become due, in every process on the timeline.
     *
     * @param time how far to advance
     */
    public void pass(Duration time) {
        timeline.runUntil(timeline.now() + time.toNanos(), () -> false);
    }

    /** Runs all tasks that are due now. */
    public void settle() {
        pass(Duration.ZERO);
    }

    /**
     * Advances time until a condition holds.
     *
     * @param condition the condition, checked after each task
     * @param atMost the maximum virtual time to wait
     * @return the elapsed time, or more than {@code atMost} if the condition never held
     */
    public Duration passUntil(BooleanSupplier condition, Duration atMost) {
        long begun = timeline.now();
        boolean held = condition.getAsBoolean() || timeline.runUntil(begun + atMost.toNanos(), condition);
        Duration took = Duration.ofNanos(timeline.now() - begun);
        return held ? took : took.plusNanos(1);
    }

    /** Suspends this process, like SIGSTOP or a long GC pause. Its clock advances, but its tasks do not run. */
    public void stop() {
        stopped = true;
    }

    /** Resumes a stopped process. Tasks that became due in the meantime can then run. */
    public void resume() {
        stopped = false;
    }

    boolean isRunnable() {
        return !stopped;
    }

    @Override
    public long nanoTime() {
        return start + timeline.now();
    }

    @Override
    public void execute(Runnable task) {
        add(Duration.ZERO, task);
    }

    /** Runs the tasks sequentially on the test thread. The seed orders those that could run concurrently. */
    @Override
    public void executeAll(List<Runnable> tasks, int atOnce) {
        List<Runnable> open = new ArrayList<>(tasks);
        while (!open.isEmpty()) {
            open.remove(random.nextInt(Math.min(atOnce, open.size()))).run();
        }
    }

    @Override
    public Timer schedule(Duration delay, Runnable task) {
        return add(delay, task);
    }

    private Timer add(Duration delay, Runnable task) {
        if (shutDown) {
            throw new RejectedExecutionException("this process has been shut down");
        }
        // All tasks share one thread, so another task's slow handler may be on the stack.
        return timeline.add(
                this,
                delay,
                () -> HandlerCall.outside(() -> {
                    task.run();
                    return true;
                }));
    }

    /** Advances time until the future completes or the timeout expires. */
    @Override
    public boolean await(Future<?> end, long nanos) {
        return end.isDone() || timeline.runUntil(timeline.now() + nanos, end::isDone);
    }

    @Override
    public long random() {
        return random.nextLong();
    }

    /** Discards all tasks and rejects new ones. Calling this without closing the engine simulates a crash. */
    @Override
    public boolean shutdown(Duration timeout) {
        shutDown = true;
        timeline.removeTasks(this);
        return true;
    }
}
