// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.dualwrite;

import dev.fanout.Settings;
import java.time.Duration;
import java.util.Collections;
import java.util.List;

/**
 * The size of an experiment. After the warm-up, each cycle has one phase per failure, so that the time at which a
 * divergence starts identifies its cause. All times are in milliseconds.
 *
 * @param seed determines the writes and the faults
 * @param storeCounts the numbers of stores to compare, each with its own table
 * @param lease fanout's lease length, for which delivery stops after a kill
 * @param phases the phases of one cycle; each must be long enough for the approaches to recover
 * @param tail the shortest time without writes at the end
 */
record Plan(
        long seed,
        List<Approach> approaches,
        List<Integer> storeCounts,
        int lease,
        int warmUp,
        int cycles,
        List<Phase> phases,
        int tail) {

    /** A store may differ from its table for this long before that counts as a divergence. */
    static final Duration TOLERANCE = Duration.ofSeconds(1);

    /** The pause between the passes of the sweep, and of the audit. */
    static final Duration CHECK_INTERVAL = Duration.ofSeconds(5);

    /** The sweep and the audit allow a write this long, which covers all its retries. */
    static final Duration GRACE = Duration.ofSeconds(3);

    /** The first pause after a failed store write. It doubles with each further failure. */
    static final Duration BACKOFF = Duration.ofMillis(100);

    /** How often the application reads fanout's status and findings. */
    static final Duration POLL_INTERVAL = Duration.ofMillis(500);

    /** Faults occur in the first {@code faults} milliseconds. */
    record Phase(Failure failure, int faults, int length) {}

    static Plan full(long seed) {
        return new Plan(
                seed,
                List.of(Approach.values()),
                List.of(1, 2, 3),
                (int) Settings.defaults().leaseLength().toMillis(),
                10_000,
                3,
                List.of(
                        new Phase(Failure.KILL, 0, 17_000),
                        new Phase(Failure.INVERSION, 4_000, 5_000),
                        new Phase(Failure.DROPPED_REPLY, 5_000, 12_000),
                        new Phase(Failure.CUT, 8_000, 14_000)),
                8_000);
    }

    int stores() {
        return Collections.max(storeCounts);
    }
}
