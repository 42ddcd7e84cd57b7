// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import org.junit.jupiter.api.Test;

/**
 * Seeds that showed a fault, and still draw the options that they drew then; older ones are in {@link RegressionsTest}. What happens
 * under those options changes with the engine: {@code docs/reliability.md} says which of them still meet their fault.
 */
class DrawnRegressionsTest {

    @Test
    void what_a_rebuild_has_set_aside_comes_again_as_a_replay() {
        Simulation.seeded(5241).run();
    }

    @Test
    void a_rebuild_ends_when_its_child_is_detached() {
        Simulation.seeded(277).run();
    }

    @Test
    void who_waits_rests_while_the_database_is_away() {
        Simulation.seeded(95).run();
    }

    @Test
    void a_queue_that_begins_anew_gives_no_event_twice() {
        Simulation.seeded(4383).run();
    }

    @Test
    void a_rebuild_goes_on_when_a_crash_has_undone_its_end() {
        Simulation.seeded(13377).run();
        Simulation.seeded(58199).run();
    }

    @Test
    void an_item_is_not_taken_for_one_that_had_its_number_before_a_crash() {
        Simulation.seeded(2005225).run();
    }

    @Test
    void the_rest_of_a_slab_is_not_delivered_under_the_next_lease() {
        Simulation.seeded(36595).run();
    }

    @Test
    void a_store_that_a_stale_owner_has_emptied_is_filled_again() {
        Simulation.seeded(1421).run();
        Simulation.seeded(3186).run();
    }

    @Test
    void a_store_that_was_emptied_while_the_database_was_away_is_filled_again() {
        Simulation.seeded(31610).run();
    }

    @Test
    void who_waits_below_a_detached_parent_is_told_the_truth() {
        Simulation.seeded(4367).run();
    }

    @Test
    void the_end_of_a_slab_is_not_left_out_when_the_next_is_smaller() {
        Simulation.seeded(110178).run();
    }

    @Test
    void what_a_crash_had_published_again_is_not_due_by_its_first_time() {
        Simulation.seeded(110).run();
    }

    @Test
    void a_node_that_stood_still_while_its_listener_came_back_is_not_deaf() {
        Simulation.seeded(1767).run();
    }

    @Test
    void a_rebuild_leaves_out_nothing_that_waits_for_another_stream() {
        Simulation.seeded(3666).run();
        Simulation.seeded(958).run();
    }

    @Test
    void a_rebuild_does_not_overtake_what_it_left_to_the_cursor_when_retention_removes_that() {
        Simulation.seeded(29169).run();
    }

    @Test
    void what_a_queue_has_parked_after_it_began_anew_comes_to_no_instance_twice() {
        Simulation.seeded(6539).run();
    }

    /** The simulation was wrong, not the engine. */
    @Test
    void a_slab_that_fails_may_come_again_although_a_crash_has_undone_its_records() {
        Simulation.seeded(22694).run();
    }
}
