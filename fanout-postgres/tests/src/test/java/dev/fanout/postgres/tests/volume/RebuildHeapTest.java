// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.volume;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Outcome;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.ChildJvm;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A history many times the heap is replayed. The profile {@code volume} says 1,000,000 events and 128 MB. */
@FanoutTest
@Tag("long")
class RebuildHeapTest {

    private static final long EVENTS = Long.getLong("fanout.backlog", 100_000);
    private static final String HEAP = System.getProperty("fanout.backlog.heap", "64m");

    @Test
    void a_history_many_times_the_heap_is_replayed(TestDatabase database) {
        replay(database, 2);
    }

    @Test
    void a_history_many_times_the_heap_is_replayed_in_append_order(TestDatabase database) {
        replay(database, 1);
    }

    private static void replay(TestDatabase database, int partitions) {
        database.reset();
        Engines.on(database.dataSource(), partitions)
                .child(Engines.CHILD, child -> child.of(Engines.STREAM).projection(event -> Outcome.applied()))
                .build()
                .close();
        fill(database);
        try (ChildJvm engine = ChildJvm.running(RebuildProcess.class)
                .options("-Xmx" + HEAP, "-XX:+ExitOnOutOfMemoryError", "-Dpartitions=" + partitions)
                .arguments(database.jdbcUrl(), database.user())
                .start()) {
            engine.awaitLine("DONE applied " + EVENTS, Duration.ofMinutes(10));
            assertThat(engine.awaitExit(Duration.ofMinutes(1))).isZero();
        }
        assertThat(database.number("select count(*) from fanout.gate"))
                .as("entities with a gate")
                .isEqualTo(1_000);
    }

    /** What as many appends to a thousand entities leave when all was published long ago, and removed by age. */
    private static void fill(TestDatabase database) {
        database.execute(
                "insert into fanout.entity (version, deleted, tenant, type, id)"
                        + " select ? / 1000, false, 'default', 'asset', 'asset-' || i from generate_series(1, 1000) i",
                EVENTS);
        database.execute(
                "insert into fanout.event (entity_no, version, id, size, deleted, type, streams, payload)"
                        + " select n.low + i % 1000, 1 + i / 1000, gen_random_uuid(), 512, false, 'asset.renamed',"
                        + " array[(select no from fanout.stream)], jsonb_build_object('name', repeat(md5(i::text), 15))"
                        + " from generate_series(0, ? - 1) i, (select min(no) as low from fanout.entity) n",
                EVENTS);
        database.execute("vacuum analyze");
    }
}
