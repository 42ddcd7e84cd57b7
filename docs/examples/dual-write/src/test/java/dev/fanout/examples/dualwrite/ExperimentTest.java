// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.dualwrite;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs one short cycle. It asserts only on the final state, which a slow machine does not change. */
@Tag("long")
class ExperimentTest {

    @Test
    void only_the_audits_leave_no_wrong_entry_undetected(@TempDir Path directory) throws Exception {
        assumeTrue(RedisServer.isInstalled() || "true".equals(System.getenv("CI")), RedisServer.MISSING);
        Plan plan = new Plan(
                1,
                List.of(Approach.RETRIES, Approach.SHADOW, Approach.PLAIN, Approach.GATED),
                List.of(2),
                2_000,
                1_000,
                1,
                List.of(
                        new Plan.Phase(Failure.KILL, 0, 1_000),
                        new Plan.Phase(Failure.INVERSION, 1_000, 1_000),
                        new Plan.Phase(Failure.CUT, 2_000, 2_000),
                        new Plan.Phase(Failure.DROPPED_REPLY, 3_000, 3_000)),
                0);

        List<Result> results = Experiment.run(plan, directory);

        String report = Report.of(plan, results);
        System.out.println(report);
        assertThat(stillWrong(results, Approach.RETRIES)).as(report).anyMatch(wrong -> wrong.failure() == Failure.KILL);
        assertThat(stillWrong(results, Approach.RETRIES))
                .as(report)
                .anyMatch(wrong -> wrong.detected().isEmpty());
        assertThat(stillWrong(results, Approach.SHADOW))
                .as(report)
                .isNotEmpty()
                .allMatch(wrong -> wrong.detected().isPresent());
        assertThat(stillWrong(results, Approach.PLAIN))
                .as("a plain projection counts twice, and loses nothing\n" + report)
                .isNotEmpty()
                .allMatch(wrong -> wrong.id().startsWith("c"));
        assertThat(stillWrong(results, Approach.GATED)).as(report).isEmpty();
        assertThat(Chart.of(plan, results)).contains(Approach.GATED.label).doesNotContain("NaN");
    }

    private static List<Divergence> stillWrong(List<Result> results, Approach approach) {
        return Report.of(approach, results).get(0).divergences().stream()
                .filter(Divergence::stillWrong)
                .toList();
    }
}
