// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("long")
class CrashPhaseTest {

    @ParameterizedTest
    @ValueSource(longs = {0, 1, 2, 3, 4, 5, 6, 7, 8, 9})
    void only_the_event_that_kills_its_process_is_parked(long seed) {
        List<String> violations = new ArrayList<>();
        new CrashPhase(seed, (invariant, observation) -> violations.add(observation)).run();
        assertThat(violations).isEmpty();
    }
}
