// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.dualwrite;

import java.util.OptionalLong;

/**
 * A period in which one entry of one store differed from its row. Times are microseconds of the {@link Clock}.
 *
 * @param end the end of the observation if the entry was {@code stillWrong}
 * @param detected the first signal between the start and the end
 */
record Divergence(String id, Failure failure, long start, long end, boolean stillWrong, OptionalLong detected) {

    /** Returns when the entry stopped being wrong without a signal. */
    long undetectedUntil() {
        return detected.orElse(end);
    }
}
