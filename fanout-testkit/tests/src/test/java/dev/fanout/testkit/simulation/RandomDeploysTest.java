// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.testkit.simulation.RandomDeploys.Result;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** {@code -Dfanout.seeds=N} runs more seeds. */
class RandomDeploysTest {

    private static final int SEEDS = Math.max(300, Integer.getInteger("fanout.seeds", 0));

    @Test
    void each_handler_gets_its_events_and_no_other_reader_gets_more() {
        assertThat(run(10).stream().mapToInt(Result::deploys).sum()).isGreaterThan(60);
    }

    @Test
    @Tag("long")
    void the_same_holds_for_thousands_of_deploys_with_rollbacks_refusals_and_moves() {
        List<Result> results = run(SEEDS);

        assertThat(results.stream().mapToInt(Result::deploys).sum()).isGreaterThan(SEEDS * 6);
        assertThat(results.stream().mapToInt(Result::delivered).sum()).isGreaterThan(SEEDS * 50);
        assertThat(results.stream().mapToInt(Result::rollbacks).sum()).isGreaterThan(SEEDS);
        assertThat(results.stream().mapToInt(Result::moves).sum()).isGreaterThan(SEEDS / 2);
        assertThat(results.stream().mapToInt(Result::refusals).sum()).isGreaterThan(SEEDS / 10);
    }

    private static List<Result> run(int seeds) {
        return LongStream.range(0, seeds)
                .mapToObj(seed -> {
                    Result result = RandomDeploys.run(seed);
                    assertThat(result.violated())
                            .as("seed %d%n%s", seed, result.trace())
                            .isEmpty();
                    return result;
                })
                .toList();
    }
}
