// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** {@code -Dfanout.seeds=1000} runs more seeds. */
@Tag("long")
class AttemptLimitPhaseTest {

    static LongStream seeds() {
        // In the last three, a process crashes after a discard and before its cursor has passed the event.
        return LongStream.concat(LongStream.range(0, Long.getLong("fanout.seeds", 50)), LongStream.of(209, 241, 868));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void no_call_follows_the_last_attempt_and_each_event_is_settled(long seed) {
        List<String> violations = new ArrayList<>();
        new AttemptLimitPhase(seed, (invariant, observation) -> violations.add(observation)).run();
        assertThat(violations).isEmpty();
    }
}
