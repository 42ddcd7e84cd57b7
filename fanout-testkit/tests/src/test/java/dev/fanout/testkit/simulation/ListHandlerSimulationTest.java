// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs the cluster and each phase with list handlers, and requires that they draw lists, failed lists and searches for a poison
 * event. {@code -Dfanout.seeds=1000} runs more seeds.
 */
@Tag("long")
class ListHandlerSimulationTest {

    private final List<String> violations = new ArrayList<>();

    @Test
    void a_cluster_keeps_every_invariant() {
        assertFindsCulprits(run(20, (seed, lists) -> Simulation.seeded(seed).runWith(lists)));
    }

    @Test
    void exactly_the_named_event_is_given_up() {
        assertFindsCulprits(run(30, (seed, lists) -> new DiscardPhase(seed, reporter(seed), lists).run()));
    }

    @Test
    void a_joining_child_equals_the_model_or_has_a_warning() {
        assertFindsCulprits(run(30, (seed, lists) -> new JoinPhase(seed, reporter(seed), lists).run()));
    }

    @Test
    void slow_lists_keep_their_timeout_and_start_no_late_call() {
        assertFindsCulprits(
                run(30, (seed, lists) -> new SlowHandlerPhase(seed, reporter(seed), new Trace(), lists).run()));
    }

    @Test
    void only_the_event_that_kills_its_process_is_parked() {
        assertThat(run(6, (seed, lists) -> new CrashPhase(seed, reporter(seed), lists).run()))
                .anyMatch(lists -> lists.lists > 0);
    }

    private ViolationReporter reporter(long seed) {
        return (invariant, observation) -> violations.add("seed " + seed + " breaks " + invariant + ": " + observation);
    }

    private List<ListCalls> run(long seeds, BiConsumer<Long, ListCalls> phase) {
        List<ListCalls> runs = new ArrayList<>();
        for (long seed = 0; seed < Long.getLong("fanout.seeds", seeds); seed++) {
            ListCalls lists = new ListCalls(seed);
            phase.accept(seed, lists);
            runs.add(lists);
        }
        assertThat(violations).isEmpty();
        return runs;
    }

    private static void assertFindsCulprits(List<ListCalls> runs) {
        assertThat(runs)
                .as("runs with a list that succeeds, a list that fails, and an event of it that then fails alone")
                .anyMatch(lists -> lists.lists > lists.failedLists && lists.failedLists > 0 && lists.culprits > 0);
    }
}
