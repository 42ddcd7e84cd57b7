// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.internal.store.Platform;
import dev.fanout.testkit.virtual.VirtualPlatform;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;

/**
 * A simulated process: a virtual platform that can be paused or killed inside a call, and reports each task to the
 * simulation context.
 *
 * <p>While a call advances time, the rest of the simulation runs nested inside it, so overlapping calls return in
 * reverse order of their start. A killed process finishes the calls on its stack, but they have no external effect.
 */
final class VirtualProcess implements Platform {

    /** The maximum nesting depth at which calls advance time. */
    private static final int MAX_DEPTH = 3;

    private final String name;
    private final VirtualPlatform platform;
    private final SimulationContext context;
    private int stops;
    private int calls;
    private boolean terminated;
    private boolean killed;

    VirtualProcess(String name, VirtualPlatform platform, SimulationContext context) {
        this.name = name;
        this.platform = platform;
        this.context = context;
    }

    /** Kills the process, like SIGKILL. */
    void kill() {
        killed = true;
        terminated = true;
        platform.shutdown(Duration.ZERO);
    }

    boolean isKilled() {
        return killed;
    }

    boolean isTerminated() {
        return terminated;
    }

    /** Pauses the process. Each call needs a matching resume. */
    void stop() {
        stops++;
        platform.stop();
    }

    void resume() {
        if (--stops == 0) {
            platform.resume();
        }
    }

    boolean isStopped() {
        return stops > 0;
    }

    /** Whether a call of this process is on the stack. */
    boolean isInCall() {
        return calls > 0;
    }

    /** Advances time inside a call while the process's other threads continue. */
    void takeTime(Duration time) {
        if (context.depth() < MAX_DEPTH) {
            calls++;
            context.advance(time);
            calls--;
        }
    }

    /** Advances time inside a call while the whole process is paused. */
    void stall(Duration time) {
        if (context.depth() < MAX_DEPTH) {
            stop();
            takeTime(time);
            resume();
        }
    }

    @Override
    public long nanoTime() {
        context.checkProgress(name);
        return platform.nanoTime();
    }

    @Override
    public void execute(Runnable task) {
        if (terminated) {
            throw new RejectedExecutionException(name + " has terminated");
        }
        platform.execute(step(task));
    }

    @Override
    public void executeAll(List<Runnable> tasks, int atOnce) {
        platform.executeAll(tasks, atOnce);
    }

    @Override
    public Timer schedule(Duration delay, Runnable task) {
        return terminated ? () -> {} : platform.schedule(delay, step(task));
    }

    private Runnable step(Runnable task) {
        return () -> {
            if (!terminated) {
                task.run();
                context.taskFinished(name);
            }
        };
    }

    @Override
    public boolean await(Future<?> end, long nanos) {
        return platform.await(end, nanos);
    }

    @Override
    public long random() {
        return platform.random();
    }

    @Override
    public boolean shutdown(Duration timeout) {
        terminated = true;
        return platform.shutdown(timeout);
    }

    @Override
    public String toString() {
        return name;
    }
}
