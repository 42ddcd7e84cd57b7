// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/**
 * Seeds that showed a fault, and still draw the options that they drew then; older ones are in {@link RegressionsTest}. What happens
 * under those options changes with the engine: {@code MendedFault} lists the seeds that still reproduce their fault.
 */
class DrawnRegressionsTest {

    @Test
    void what_a_rebuild_has_set_aside_comes_again_as_a_replay() {
        run(5241);
    }

    @Test
    void a_rebuild_ends_when_its_child_is_detached() {
        run(277);
    }

    @Test
    void who_waits_rests_while_the_database_is_away() {
        run(95);
    }

    @Test
    void a_queue_that_begins_anew_gives_no_event_twice() {
        run(4383);
    }

    @Test
    void a_rebuild_goes_on_when_a_crash_has_undone_its_end() {
        run(13377);
        run(58199);
    }

    @Test
    void an_item_is_not_taken_for_one_that_had_its_number_before_a_crash() {
        run(2005225);
    }

    @Test
    void the_rest_of_a_slab_is_not_delivered_under_the_next_lease() {
        run(36595);
    }

    @Test
    void a_store_that_a_stale_owner_has_emptied_is_filled_again() {
        run(1421);
        run(3186);
    }

    @Test
    void a_store_that_was_emptied_while_the_database_was_away_is_filled_again() {
        run(31610);
    }

    @Test
    void who_waits_below_a_detached_parent_is_told_the_truth() {
        run(4367);
    }

    @Test
    void the_end_of_a_slab_is_not_left_out_when_the_next_is_smaller() {
        run(110178);
    }

    @Test
    void what_a_crash_had_published_again_is_not_due_by_its_first_time() {
        run(110);
    }

    @Test
    void a_node_that_stood_still_while_its_listener_came_back_is_not_deaf() {
        run(1767);
    }

    @Test
    void a_rebuild_leaves_out_nothing_that_waits_for_another_stream() {
        run(3666);
        run(958);
    }

    @Test
    void a_rebuild_does_not_overtake_what_it_left_to_the_cursor_when_retention_removes_that() {
        run(29169);
    }

    @Test
    void what_a_queue_has_parked_after_it_began_anew_comes_to_no_instance_twice() {
        run(6539);
    }

    /** The simulation was wrong, not the engine. */
    @Test
    void a_slab_that_fails_may_come_again_although_a_crash_has_undone_its_records() {
        run(22694);
    }

    /** Without the use that came later. */
    private static void run(long seed) {
        Options drawn = Options.drawn(seed);
        Set<Use> uses = drawn.uses().stream().filter(use -> use != Use.LEASES).collect(Collectors.toSet());
        Simulation.of(new Options(
                        seed,
                        drawn.nodes(),
                        drawn.partitions(),
                        drawn.lanes(),
                        drawn.entities(),
                        drawn.twoStreams(),
                        drawn.children(),
                        drawn.faults(),
                        drawn.chaos(),
                        drawn.pace(),
                        drawn.lease(),
                        drawn.slab(),
                        drawn.wakeMode(),
                        drawn.patient(),
                        uses))
                .run();
    }
}
