// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.spi.Platform;
import dev.fanout.testkit.spi.VirtualPlatform;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;

/**
 * A simulated process: a virtual platform that can be paused or killed inside a call, and reports each task to the
 * world.
 *
 * <p>While a call advances time, the rest of the simulation runs nested inside it, so overlapping calls return in
 * reverse order of their start. A killed process finishes the calls on its stack, but they have no external effect.
 */
final class VirtualProcess implements Platform {

    /** The maximum nesting depth at which calls advance time. */
    private static final int DEEPEST = 3;

    private final String name;
    private final VirtualPlatform platform;
    private final World world;
    private int stops;
    private int calls;
    private boolean over;
    private boolean killed;

    VirtualProcess(String name, VirtualPlatform platform, World world) {
        this.name = name;
        this.platform = platform;
        this.world = world;
    }

    /** Kills the process, like SIGKILL. */
    void kill() {
        killed = true;
        over = true;
        platform.shutdown(Duration.ZERO);
    }

    boolean isKilled() {
        return killed;
    }

    boolean isOver() {
        return over;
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
        if (world.depth() < DEEPEST) {
            calls++;
            world.pass(time);
            calls--;
        }
    }

    /** Advances time inside a call while the whole process is paused. */
    void standStill(Duration time) {
        if (world.depth() < DEEPEST) {
            stop();
            takeTime(time);
            resume();
        }
    }

    @Override
    public long nanoTime() {
        world.checkProgress(name);
        return platform.nanoTime();
    }

    @Override
    public void execute(Runnable task) {
        if (over) {
            throw new RejectedExecutionException(name + " is over");
        }
        platform.execute(step(task));
    }

    @Override
    public void executeAll(List<Runnable> tasks, int atOnce) {
        platform.executeAll(tasks, atOnce);
    }

    @Override
    public Timer schedule(Duration delay, Runnable task) {
        return over ? () -> {} : platform.schedule(delay, step(task));
    }

    private Runnable step(Runnable task) {
        return () -> {
            if (!over) {
                task.run();
                world.stepped(name);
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
        over = true;
        return platform.shutdown(timeout);
    }

    @Override
    public String toString() {
        return name;
    }
}
