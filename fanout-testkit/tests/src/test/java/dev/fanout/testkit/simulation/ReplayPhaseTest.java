// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("long")
class ReplayPhaseTest {

    @Test
    void rebuilds_neither_repeat_nor_lose_an_append() {
        List<String> violations = new ArrayList<>();
        for (int i = 1; i <= Integer.getInteger("fanout.seeds", 20); i++) {
            int seed = i;
            new ReplayPhase(seed, (invariant, detail) -> violations.add("seed " + seed + ": " + detail)).run();
        }
        assertThat(violations).isEmpty();
    }
}
