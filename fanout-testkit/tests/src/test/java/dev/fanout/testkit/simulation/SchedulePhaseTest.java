// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.testkit.simulation.SchedulePhase.Drawn;
import dev.fanout.testkit.simulation.SchedulePhase.Step;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** {@code -Dfanout.seeds=N} runs more seeds. */
@Tag("long")
class SchedulePhaseTest {

    private static final int SEEDS = Math.max(60, Integer.getInteger("fanout.seeds", 0));

    @Test
    void the_rules_hold_in_a_campaign_with_every_fault() {
        List<String> violations = new ArrayList<>();

        List<Drawn> runs = LongStream.range(0, SEEDS)
                .mapToObj(seed ->
                        new SchedulePhase(seed, (_, seen) -> violations.add("seed " + seed + ": " + seen)).run())
                .toList();

        assertThat(violations).isEmpty();
        assertThat(Step.values())
                .allSatisfy(step -> assertThat(runs)
                        .filteredOn(run -> run.steps().containsKey(step))
                        .hasSizeGreaterThan(SEEDS / 2));
        assertThat(runs).filteredOn(run -> run.runs() > 10).hasSizeGreaterThan(SEEDS * 3 / 4);
        assertThat(runs).filteredOn(run -> run.repeats() > 0).hasSizeGreaterThan(SEEDS / 10);
    }
}
