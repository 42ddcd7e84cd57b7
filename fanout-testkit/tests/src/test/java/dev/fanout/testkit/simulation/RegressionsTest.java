// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.WakeMode;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Seeds that once broke an invariant, under the options that they had drawn then. Each is named after the fault that it found. */
class RegressionsTest {

    /** A step that only passed filtered records was not held against the log: the cursor went beyond a crashed log's head. */
    @Test
    void a_filtering_child_does_not_pass_records_whose_publication_a_crash_undid() {
        run(
                351,
                options(2, 3, 2, true, "table", "copier", "picky", "later"),
                EnumSet.of(
                        Fault.ROLLBACKS,
                        Fault.KILLS,
                        Fault.STALLS,
                        Fault.REPEATED_WAKES,
                        Fault.OUTAGES,
                        Fault.UNKNOWN_OUTCOMES,
                        Fault.CRASHES,
                        Fault.CLOCK_JUMPS,
                        Fault.FAILING_CHILDREN,
                        Fault.REQUEUES,
                        Fault.ATTACHMENTS,
                        Fault.DEPLOYMENTS),
                new Times(24_000, 240, 4),
                1,
                WakeMode.ALWAYS);
    }

    /** What was parked ahead of the cursor and discarded there was counted as parked for ever when the cursor passed it. */
    @Test
    void what_is_discarded_ahead_of_the_cursor_is_counted_as_discarded() {
        run(
                798,
                options(3, 3, 6, true, "search", "cache"),
                EnumSet.of(
                        Fault.ROLLBACKS,
                        Fault.KILLS,
                        Fault.DISCONNECTIONS,
                        Fault.SLOW_CHILDREN,
                        Fault.FAILING_CHILDREN,
                        Fault.ANSWERS,
                        Fault.POISON,
                        Fault.FOREIGN_OUTAGES,
                        Fault.REQUEUES,
                        Fault.ATTACHMENTS),
                new Times(8_000, 73, 8),
                64,
                WakeMode.ALWAYS);
    }

    /** Events parked ahead of the cursor were counted as lost when retention removed their records before the cursor came. */
    @Test
    void what_is_parked_is_not_counted_as_lost_when_the_log_forgets_it() {
        run(
                240,
                options(4, 3, 8, false, "table", "copier", "mirror", "wide"),
                EnumSet.of(
                        Fault.ROLLBACKS,
                        Fault.KILLS,
                        Fault.LOST_WAKES,
                        Fault.REPEATED_WAKES,
                        Fault.DISCONNECTIONS,
                        Fault.OUTAGES,
                        Fault.UNKNOWN_OUTCOMES,
                        Fault.CRASHES,
                        Fault.CLOCK_JUMPS,
                        Fault.SLOW_CHILDREN,
                        Fault.FAILING_CHILDREN,
                        Fault.ANSWERS,
                        Fault.POISON,
                        Fault.DEPLOYMENTS,
                        Fault.RETENTION),
                new Times(18_000, 322, 6),
                8,
                WakeMode.ALWAYS);
    }

    /** A requeue of a transactional child blamed the first event of a page for what a later one had done. */
    @Test
    void a_requeue_blames_the_event_that_failed() {
        run(
                265,
                options(2, 3, 1, false, "table", "cache", "picky", "wide", "newest"),
                EnumSet.of(
                        Fault.STALLS,
                        Fault.LOST_WAKES,
                        Fault.DISCONNECTIONS,
                        Fault.OUTAGES,
                        Fault.UNKNOWN_OUTCOMES,
                        Fault.CRASHES,
                        Fault.FAILING_CHILDREN,
                        Fault.ANSWERS,
                        Fault.FOREIGN_OUTAGES,
                        Fault.REQUEUES,
                        Fault.ATTACHMENTS,
                        Fault.STANDSTILLS),
                new Times(9_000, 176, 8),
                8,
                WakeMode.ALWAYS);
    }

    /** An entity beyond the slab was due, the one in the cursor's way was not: the cursor turned in circles until it was. */
    @Test
    void a_cursor_rests_while_the_entity_in_its_way_waits() {
        run(
                1307,
                new Shape(3, 2, 2, 2, false, List.of("search", "copier", "mirror", "cache", "newest")),
                EnumSet.of(
                        Fault.ROLLBACKS,
                        Fault.REPEATED_WAKES,
                        Fault.DISCONNECTIONS,
                        Fault.CRASHES,
                        Fault.SLOW_CHILDREN,
                        Fault.FAILING_CHILDREN,
                        Fault.FOREIGN_OUTAGES,
                        Fault.STANDSTILLS,
                        Fault.RETENTION),
                new Times(18_000, 97, 8),
                3,
                WakeMode.NEVER);
    }

    /** What waited in the outbox for a child stream was taken for not delivered, and a rebuild of its parent's other child left it out. */
    @Test
    void a_rebuild_leaves_out_nothing_that_waits_for_another_stream() {
        run(
                149,
                options(3, 3, 7, false, "copier", "reader", "wide", "newest"),
                EnumSet.of(
                        Fault.KILLS,
                        Fault.STALLS,
                        Fault.LOST_WAKES,
                        Fault.UNKNOWN_OUTCOMES,
                        Fault.FAILING_CHILDREN,
                        Fault.ANSWERS,
                        Fault.REQUEUES,
                        Fault.ATTACHMENTS,
                        Fault.STANDSTILLS),
                new Times(10_000, 142, 5),
                64,
                WakeMode.NEVER,
                Use.REBUILDS);
    }

    /** A child that was attached at the tail, and rebuilt within its delay, got from the history what was not due. */
    @Test
    void a_rebuild_brings_nothing_early() {
        run(
                8,
                options(3, 2, 1, false, "later", "latertable", "search"),
                EnumSet.of(
                        Fault.ROLLBACKS,
                        Fault.STALLS,
                        Fault.ANSWERS,
                        Fault.POISON,
                        Fault.FOREIGN_OUTAGES,
                        Fault.REQUEUES,
                        Fault.ATTACHMENTS,
                        Fault.STANDSTILLS,
                        Fault.HOLES),
                new Times(10_000, 229, 7),
                2,
                WakeMode.NEVER,
                Use.REBUILDS);
    }

    /** The owner of a partition had gone on from the log when a crash undid what it had filled: later versions closed the gate to it. */
    @Test
    void a_crash_undoes_nothing_that_a_rebuild_has_left_behind() {
        run(
                101767,
                options(4, 3, 4, false, "search", "cache", "pickytable", "newest"),
                EnumSet.of(
                        Fault.LONG_TRANSACTIONS,
                        Fault.KILLS,
                        Fault.PAUSES,
                        Fault.LOST_WAKES,
                        Fault.REPEATED_WAKES,
                        Fault.OUTAGES,
                        Fault.CRASHES,
                        Fault.CLOCK_JUMPS,
                        Fault.SLOW_CHILDREN,
                        Fault.FAILING_CHILDREN,
                        Fault.ANSWERS,
                        Fault.POISON,
                        Fault.FOREIGN_OUTAGES,
                        Fault.REQUEUES,
                        Fault.RETENTION),
                new Times(22_000, 339, 4),
                2,
                WakeMode.ADAPTIVE,
                Use.REBUILDS);
    }

    /** The crash fell between a look at the ledger and the place that was stored behind it: that was stored, and its events were missing. */
    @Test
    void no_place_of_a_rebuild_outlives_what_it_is_behind() {
        run(
                26246,
                options(4, 1, 6, false, "table", "pickytable"),
                EnumSet.of(
                        Fault.LONG_TRANSACTIONS,
                        Fault.PAUSES,
                        Fault.STALLS,
                        Fault.DISCONNECTIONS,
                        Fault.CRASHES,
                        Fault.FAILING_CHILDREN,
                        Fault.ANSWERS,
                        Fault.POISON,
                        Fault.FOREIGN_OUTAGES,
                        Fault.REQUEUES,
                        Fault.DEPLOYMENTS),
                new Times(22_000, 425, 7),
                1,
                WakeMode.NEVER,
                Use.REBUILDS);
    }

    /** Another owner took a partition over that was through with a rebuild, and discarded events by where that stood. */
    @Test
    void what_is_discarded_behind_a_rebuild_is_counted_by_the_cursor() {
        run(
                31886,
                options(2, 3, 6, false, "copier", "mirror", "picky", "latertable", "lines"),
                EnumSet.of(
                        Fault.LONG_TRANSACTIONS,
                        Fault.KILLS,
                        Fault.PAUSES,
                        Fault.REPEATED_WAKES,
                        Fault.DISCONNECTIONS,
                        Fault.UNKNOWN_OUTCOMES,
                        Fault.CRASHES,
                        Fault.SLOW_CHILDREN,
                        Fault.FAILING_CHILDREN,
                        Fault.ANSWERS,
                        Fault.FOREIGN_OUTAGES,
                        Fault.REQUEUES,
                        Fault.ATTACHMENTS,
                        Fault.STANDSTILLS,
                        Fault.DEPLOYMENTS),
                new Times(22_000, 89, 6),
                1,
                WakeMode.NEVER,
                Use.REBUILDS,
                Use.QUEUES);
    }

    /** It was set aside in one rebuild and again in the next, beside, whose copy took it for new to the child. */
    @Test
    void what_a_child_had_before_is_a_replay_in_the_second_rebuild_too() {
        run(
                2454,
                new Shape(1, 2, 2, 8, false, List.of("search", "newest", "later")),
                EnumSet.of(
                        Fault.LONG_TRANSACTIONS,
                        Fault.KILLS,
                        Fault.LOST_WAKES,
                        Fault.REPEATED_WAKES,
                        Fault.DISCONNECTIONS,
                        Fault.OUTAGES,
                        Fault.UNKNOWN_OUTCOMES,
                        Fault.CLOCK_JUMPS,
                        Fault.FAILING_CHILDREN,
                        Fault.ANSWERS,
                        Fault.POISON,
                        Fault.FOREIGN_OUTAGES,
                        Fault.REQUEUES,
                        Fault.HOLES),
                new Times(13_000, 124, 4),
                64,
                WakeMode.NEVER,
                Use.REBUILDS);
    }

    /** The same in place: nobody filled the partition again, and the rebuild never ended. */
    @Test
    void a_rebuild_ends_although_the_database_crashed() {
        run(
                117,
                options(3, 2, 6, false, "later", "latertable", "search"),
                EnumSet.of(
                        Fault.STALLS,
                        Fault.LOST_WAKES,
                        Fault.REPEATED_WAKES,
                        Fault.CRASHES,
                        Fault.SLOW_CHILDREN,
                        Fault.POISON,
                        Fault.ATTACHMENTS,
                        Fault.STANDSTILLS,
                        Fault.HOLES),
                new Times(19_000, 390, 7),
                3,
                WakeMode.ALWAYS,
                Use.REBUILDS);
    }

    /** The history was read ahead like a log, and what came between was passed over as lost. */
    @Test
    void a_rebuild_with_several_hands_reads_the_history_in_order() {
        run(
                1125,
                options(1, 3, 4, false, "copier", "reader", "mirror", "cache", "pickytable", "wide", "newest"),
                EnumSet.of(
                        Fault.LONG_TRANSACTIONS,
                        Fault.ROLLBACKS,
                        Fault.KILLS,
                        Fault.PAUSES,
                        Fault.LOST_WAKES,
                        Fault.DISCONNECTIONS,
                        Fault.OUTAGES,
                        Fault.ANSWERS,
                        Fault.POISON,
                        Fault.REQUEUES,
                        Fault.ATTACHMENTS,
                        Fault.STANDSTILLS,
                        Fault.DEPLOYMENTS,
                        Fault.HOLES),
                new Times(7_000, 267, 3),
                1,
                WakeMode.ALWAYS,
                Use.TENANTS,
                Use.REBUILDS,
                Use.WAITS);
    }

    /** An instance had failed ahead of the cursor, which stood: the queue looked again and again whether the cursor was there. */
    @Test
    void a_queue_rests_while_an_instance_waits_for_the_cursor() {
        run(
                2087,
                options(4, 2, 5, false, "search", "lines"),
                EnumSet.of(
                        Fault.ROLLBACKS,
                        Fault.PAUSES,
                        Fault.STALLS,
                        Fault.DISCONNECTIONS,
                        Fault.CLOCK_JUMPS,
                        Fault.SLOW_CHILDREN,
                        Fault.FAILING_CHILDREN,
                        Fault.ANSWERS,
                        Fault.REQUEUES,
                        Fault.DEPLOYMENTS,
                        Fault.RETENTION,
                        Fault.HOLES),
                new Times(6_000, 415, 5),
                1,
                WakeMode.ALWAYS,
                Use.TENANTS,
                Use.QUEUES);
    }

    private record Shape(
            int nodes, int partitions, int lanes, int entities, boolean twoStreams, List<String> children) {}

    private record Times(long chaosMillis, long paceMillis, long leaseSeconds) {}

    private static Shape options(int nodes, int partitions, int entities, boolean twoStreams, String... children) {
        return new Shape(nodes, partitions, 1, entities, twoStreams, List.of(children));
    }

    private static void run(
            long seed, Shape shape, EnumSet<Fault> faults, Times times, int slab, WakeMode wakeMode, Use... uses) {
        Simulation.of(new Options(
                        seed,
                        shape.nodes(),
                        shape.partitions(),
                        shape.lanes(),
                        shape.entities(),
                        shape.twoStreams(),
                        shape.children(),
                        faults,
                        Duration.ofMillis(times.chaosMillis()),
                        Duration.ofMillis(times.paceMillis()),
                        Duration.ofSeconds(times.leaseSeconds()),
                        slab,
                        wakeMode,
                        false,
                        Set.of(uses)))
                .run();
    }
}
