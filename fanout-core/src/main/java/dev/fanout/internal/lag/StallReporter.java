// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.lag;

import dev.fanout.Status.Problem;
import dev.fanout.internal.runtime.SanitizingLogger;
import dev.fanout.internal.store.Lag;
import dev.fanout.internal.store.Platform;
import dev.fanout.internal.store.Storage;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reports a stall that leaves no trace in the database, such as a call that does not return. It polls on its own timer,
 * because the stalled worker cannot. A report expires unless it is repeated, so it ends with the stall or with the
 * process. Thread-safe.
 */
public final class StallReporter {
    private static final SanitizingLogger LOG = SanitizingLogger.of(StallReporter.class);
    private static final Duration INTERVAL = Duration.ofSeconds(5);

    /** How long a repeated report outlasts the process that made it. */
    public static final Duration VALIDITY = Duration.ofSeconds(25);

    private final Lag distances;
    private final Platform platform;
    private final Supplier<List<Problem>> stall;
    private Platform.@Nullable Timer timer;
    private boolean stopped;

    /** Creates a reporter. {@code stall} returns the current problem, and must not block. */
    public StallReporter(Storage<?> store, Supplier<Optional<Problem>> stall) {
        this(store.lag(), store.platform(), () -> stall.get().stream().toList());
    }

    StallReporter(Lag distances, Platform platform, Supplier<List<Problem>> stall) {
        this.distances = distances;
        this.platform = platform;
        this.stall = stall;
    }

    /** Starts polling, unless it has started. */
    public synchronized void start() {
        if (timer == null) {
            schedule();
        }
    }

    /** Stops polling for good. */
    public synchronized void stop() {
        stopped = true;
        if (timer != null) {
            timer.cancel();
        }
    }

    private synchronized void schedule() {
        try {
            if (!stopped) {
                timer = platform.schedule(INTERVAL, this::poll);
            }
        } catch (RejectedExecutionException closed) {
            stopped = true;
        }
    }

    private void poll() {
        try {
            List<Problem> problems = stall.get();
            if (problems.isEmpty()) {
                schedule();
            } else {
                platform.execute(() -> {
                    problems.forEach(this::report);
                    schedule();
                });
            }
        } catch (RejectedExecutionException closed) {
            stop();
        }
    }

    private void report(Problem problem) {
        try {
            distances.report(problem, VALIDITY);
        } catch (RuntimeException failure) {
            // Other workers report an unreachable database.
            LOG.debug("could not store problem={} subject={}", problem.kind(), problem.subject(), failure);
        }
    }
}
