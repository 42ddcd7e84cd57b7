// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import dev.fanout.StoreUnavailableException;
import java.time.Duration;
import java.util.function.Supplier;

/** Repeats a step until standard output is closed or the thread is interrupted. Continues through a database outage. */
final class Polling {

    private static final Duration RETRY = Duration.ofSeconds(1);

    private Polling() {}

    /** Runs the step, which returns the time to wait before its next run. */
    static Exit repeat(Output output, Supplier<Duration> step) {
        boolean down = false;
        Duration wait;
        do {
            try {
                wait = step.get();
                if (down) {
                    output.note("fanout: the database is available again");
                }
                down = false;
            } catch (RuntimeException e) {
                if (Thread.currentThread().isInterrupted()) {
                    break;
                }
                if (!(e instanceof StoreUnavailableException)) {
                    throw e;
                }
                if (!down) {
                    output.note("fanout: the database is unreachable, retrying: " + e.getMessage());
                }
                down = true;
                wait = RETRY;
            }
        } while (!output.isClosed() && Durations.pause(wait));
        return Exit.OK;
    }
}
