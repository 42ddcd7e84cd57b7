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
class DiscardPhaseTest {

    static LongStream seeds() {
        return LongStream.range(0, Long.getLong("fanout.seeds", 70));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void exactly_the_named_event_is_given_up(long seed) {
        List<String> violations = new ArrayList<>();
        new DiscardPhase(seed, (invariant, observation) -> violations.add(observation)).run();
        assertThat(violations).isEmpty();
    }
}
