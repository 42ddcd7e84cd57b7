// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.children;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Applied;
import dev.fanout.Outcome;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.time.Duration;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Guards against this failure: one saturated key starved all others, and the fix was quadratic. 20,000 events wait behind the blocked one by default;
 * the profile {@code volume} says 100,000.
 *
 * <p>Cost is what PostgreSQL counts, not time: the looks at pages and rows of what is parked. Where each event costs more the more
 * wait with it, one half of them costs three times the other.
 */
@FanoutTest
@Tag("long")
class BlockedEntityTest {

    private static final int HALF = Integer.getInteger("fanout.blocked", 20_000) / 2;

    private final TestDatabase database;
    private final Unruly table = new Unruly();

    BlockedEntityTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void fresh() {
        database.reset();
    }

    @Test
    void one_blocked_entity_with_many_events_behind_it_slows_no_other_and_costs_the_same_for_each() {
        parksVersion(1);
        long first = looksFor(yard -> queueUp(yard, HALF));
        long second = looksFor(yard -> queueUp(yard, HALF));
        assertAlike("queueing up", first, second);

        try (Yard yard = Yard.with(database, child -> child.projection(table))) {
            assertThat(yard.status().parked()).isEqualTo(2 * HALF);
            for (int i = 0; i < 20; i++) {
                assertThat(yard.fanout.awaitApplied(Engines.CHILD, yard.append("good"), Duration.ofSeconds(5)))
                        .isEqualTo(Applied.APPLIED);
            }
        }

        assertThat(looksFor(this::requeueUntilItFailsAgain))
                .as("looks for a retry that fails at the first event")
                .isLessThan(HALF / 2);

        parksVersion(HALF + 1);
        first = looksFor(yard -> requeueUntilWaiting(yard, HALF));
        parksVersion(0);
        second = looksFor(yard -> requeueUntilWaiting(yard, 0));
        assertAlike("the requeue", first, second);
        assertThat(table.versions("bad")).hasSize(2 * HALF);
        table.assertTakenOnceInOrder();
    }

    private void parksVersion(long version) {
        table.behaves(event -> event.entity().id().equals("bad") && event.version() == version
                ? Outcome.park("this one")
                : Outcome.applied());
    }

    /** Ends when the child has set all of it aside. */
    private static void queueUp(Yard yard, int events) {
        yard.appendMany("bad", events);
        assertThat(yard.fanout.awaitApplied(Engines.CHILD, yard.append("good"), Engines.PATIENCE))
                .isEqualTo(Applied.APPLIED);
    }

    private static void requeueUntilWaiting(Yard yard, long events) {
        yard.requeue();
        await().atMost(Engines.PATIENCE).until(() -> yard.status().parked() == events);
    }

    private void requeueUntilItFailsAgain(Yard yard) {
        String attempts = "select attempts from fanout.parked_entity";
        long before = database.number(attempts);
        yard.requeue();
        await().atMost(Engines.PATIENCE).until(() -> database.number(attempts) > before);
    }

    /** A session counts for others when it ends, at the latest. */
    private long looksFor(Consumer<Yard> work) {
        long before = looks();
        try (Yard yard = Yard.with(database, child -> child.projection(table))) {
            work.accept(yard);
        }
        await().atMost(Engines.PATIENCE)
                .until(() -> database.number("select count(*) from pg_stat_activity"
                                + " where datname = current_database() and backend_type = 'client backend'")
                        == 1);
        return looks() - before;
    }

    private long looks() {
        return database.number("""
                select coalesce(sum(heap_blks_hit + heap_blks_read + idx_blks_hit + idx_blks_read + seq_tup_read + idx_tup_fetch), 0)::bigint
                  from pg_statio_user_tables join pg_stat_user_tables using (relid, schemaname, relname)
                 where schemaname = 'fanout' and relname like 'parked%'""");
    }

    private static void assertAlike(String what, long first, long second) {
        assertThat(Math.max(first, second))
                .as("looks for %s: %s for the first half, %s for the second", what, first, second)
                .isLessThan(3 * Math.min(first, second) / 2);
    }
}
