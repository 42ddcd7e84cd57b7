// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.time.Duration;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;

/**
 * The progress of a long-running operation.
 *
 * @param what a human-readable label
 * @param done the units of work completed
 * @param total the units of work at the start; never less than {@code done}
 * @param elapsed the time since the start
 * @param over whether the operation has ended, successfully or not
 */
public record Progress(String what, long done, long total, Duration elapsed, boolean over) {

    /** Checks that nothing is null, and raises {@code total} to at least {@code done}. */
    public Progress {
        Objects.requireNonNull(what, "what");
        Objects.requireNonNull(elapsed, "elapsed");
        total = Math.max(total, done);
    }

    /** {@return the completed fraction from 0 to 1; 1 if there is no work} */
    public double share() {
        return total == 0 ? 1 : (double) done / total;
    }

    /** {@return the average units of work per second since the start} */
    public double rate() {
        return elapsed.isZero() ? 0 : done * 1e9 / elapsed.toNanos();
    }

    /**
     * Estimates the remaining time at the average rate.
     *
     * @return the estimate; zero once the operation has ended, and empty before any work is done
     */
    public Optional<Duration> remaining() {
        if (over || done == total) {
            return Optional.of(Duration.ZERO);
        }
        return rate() == 0 ? Optional.empty() : Optional.of(Duration.ofMillis((long) ((total - done) * 1e3 / rate())));
    }

    /** Returns a one-line summary with the counts, the rate and the remaining time. */
    @Override
    public String toString() {
        String left = remaining()
                .map(time -> time.isZero() ? "" : ", " + Math.max(1, time.toSeconds()) + " s left")
                .orElse("");
        return String.format(Locale.ROOT, "%s: %,d of %,d, %,.0f/s%s", what, done, total, rate(), left);
    }
}
