// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.testkit.simulation.ClaimAheadPhase.Drawn;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** {@code -Dfanout.seeds=N} runs more seeds. */
@Tag("long")
class ClaimAheadPhaseTest {

    private static final int SEEDS = Math.max(40, Integer.getInteger("fanout.seeds", 0));

    @Test
    void the_rules_hold_in_a_campaign_whose_faults_hit_claims_ahead() {
        List<String> violations = new ArrayList<>();

        List<Drawn> runs = LongStream.range(0, SEEDS)
                .mapToObj(seed ->
                        new ClaimAheadPhase(seed, (_, seen) -> violations.add("seed " + seed + ": " + seen)).run())
                .toList();

        assertThat(violations).isEmpty();
        assertThat(runs).filteredOn(run -> run.claimsAhead() > 0).hasSizeGreaterThan(SEEDS * 3 / 4);
        assertThat(runs).filteredOn(run -> run.kills() > 1).hasSizeGreaterThan(SEEDS / 8);
        assertThat(runs).filteredOn(run -> run.lostResponses() > 0).hasSizeGreaterThan(SEEDS / 8);
        assertThat(runs).filteredOn(run -> run.givenBack() > 0).hasSizeGreaterThan(SEEDS / 4);
        assertThat(runs).filteredOn(run -> run.repeats() > 0).hasSizeGreaterThan(SEEDS / 4);
    }
}
