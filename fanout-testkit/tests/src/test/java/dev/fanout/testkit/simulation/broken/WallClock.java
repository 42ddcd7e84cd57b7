// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation.broken;

import dev.fanout.spi.Platform;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.function.Supplier;

/** A platform that tells the time of day where it should read a monotonic clock. The engine has no such thing to be broken with. */
public record WallClock(Platform platform, Supplier<Instant> timeOfDay) implements Platform {

    @Override
    public long nanoTime() {
        return Duration.between(Instant.EPOCH, timeOfDay.get()).toNanos();
    }

    @Override
    public void execute(Runnable task) {
        platform.execute(task);
    }

    @Override
    public void executeAll(List<Runnable> tasks, int atOnce) {
        platform.executeAll(tasks, atOnce);
    }

    @Override
    public Timer schedule(Duration delay, Runnable task) {
        return platform.schedule(delay, task);
    }

    @Override
    public long random() {
        return platform.random();
    }

    @Override
    public boolean shutdown(Duration timeout) {
        return platform.shutdown(timeout);
    }
}
