// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.lag;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Rebuild;
import dev.fanout.Status;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.postgres.tests.kit.Warnings;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.util.concurrent.CountDownLatch;
import java.util.function.ToLongFunction;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What the status and the views say of a child that is rebuilt in place. */
@FanoutTest
@Tag("long")
class RebuildLagTest {

    private static final int EVENTS = 21;
    private static final String OF_SEARCH = " from fanout.lag where resource like 'child/search/%'";

    private final TestDatabase database;
    private final CountDownLatch emptied = new CountDownLatch(1);
    private volatile String refused = "";
    private Watched watched;
    private Fanout<Connection> fanout;

    RebuildLagTest(TestDatabase database) {
        this.database = database;
    }

    private final class Search implements Projection {

        @Override
        public Outcome apply(Event event) {
            return event.entity().id().equals(refused) ? Outcome.park("no good") : Outcome.applied();
        }

        @Override
        public void reset() throws InterruptedException {
            emptied.await();
        }
    }

    @BeforeEach
    void fill() throws Exception {
        watched = new Watched(database);
        fanout = watched.keep(
                watched.engine(Storage.of(watched.store()), new Search()).build());
        fanout.start();
        for (int i = 0; i < EVENTS; i++) {
            Engines.append(fanout, "a" + i % 7);
        }
        await().atMost(Engines.PATIENCE).until(() -> sum(Status.Child::applied) == EVENTS);
    }

    @AfterEach
    void close() {
        emptied.countDown();
        watched.close();
    }

    @Test
    void an_emptied_store_is_behind_by_its_history_until_it_is_filled() {
        fanout.rebuilds().start("search");

        assertThat(sum(child -> child.lag().events())).isEqualTo(EVENTS);
        assertThat(watched.read(
                        "select sum(behind), sum(unfilled), bool_and(late > '0'), bool_and(needs_rebuild)" + OF_SEARCH))
                .containsExactly("21 21 t t");
        assertThat(watched.read("select child, id, why from fanout.divergence"))
                .containsExactly("search null rebuilding");
        watched.assertNone("select * from fanout.audit where not balanced");

        finish();

        assertThat(sum(child -> child.lag().events())).isZero();
        watched.assertNone("select * from fanout.lag where behind > 0 or late > '0' or needs_rebuild");
        watched.assertNone("select * from fanout.divergence");
    }

    @Test
    void the_log_tells_how_far_a_rebuild_is_and_that_it_has_ended() {
        try (Warnings log = new Warnings()) {
            fanout.rebuilds().start("search");
            fanout.children().pause("search");
            emptied.countDown();
            await().atMost(Engines.PATIENCE)
                    .untilAsserted(() -> assertThat(log.ofAnyLevel()).containsPattern("rebuilding search.* 0 of 21"));
            fanout.children().resume("search");
            await().atMost(Engines.PATIENCE)
                    .untilAsserted(() -> assertThat(log.ofAnyLevel()).containsPattern("rebuilt search.* 21"));
        }
    }

    @Test
    void a_store_whose_rebuild_was_called_off_is_not_shown_as_whole() {
        fanout.rebuilds().start("search");
        fanout.rebuilds().cancel("search");

        assertThat(watched.read("select child, id, why from fanout.divergence"))
                .containsExactly("search null needs rebuild");
    }

    @Test
    void what_was_removed_before_a_paused_child_got_it_shows_before_the_child_goes_on() throws Exception {
        fanout.children().pause("search");
        await().atMost(Engines.PATIENCE)
                .until(() -> watched.read("select owner" + OF_SEARCH + " and owner is not null")
                        .isEmpty());
        Engines.append(fanout, "a0");
        Engines.append(fanout, "a0");
        await().atMost(Engines.PATIENCE).until(() -> sum(Status.Child::pending) == 2);
        database.execute("delete from " + watched.schema + ".log where event_seq <= " + (EVENTS + 1));

        assertThat(watched.read("select child, id, why from fanout.divergence where child = 'search'"))
                .containsExactlyInAnyOrder("search a0 pending", "search null needs rebuild");
    }

    @Test
    void what_a_rebuild_sets_aside_is_counted_as_parked_until_it_is_requeued() throws Exception {
        refused = "a3";
        fanout.rebuilds().start("search");
        finish();
        assertParked(3);

        Engines.append(fanout, "a3");
        await().atMost(Engines.PATIENCE).untilAsserted(() -> assertParked(4));

        refused = "";
        fanout.children().requeue("search", EntityRef.of("asset", "a3"));
        await().atMost(Engines.PATIENCE).untilAsserted(() -> assertParked(0));
    }

    private void assertParked(int events) {
        assertThat(sum(Status.Child::parked)).isEqualTo(events);
        assertThat(watched.read("select sum(parked)" + OF_SEARCH)).containsExactly(Integer.toString(events));
        assertThat(watched.read("select * from fanout.divergence where why = 'parked'"))
                .hasSize(events);
        watched.assertNone("select * from fanout.audit where not balanced");
    }

    private void finish() {
        emptied.countDown();
        assertThat(fanout.rebuilds().await("search", Engines.PATIENCE, progress -> {}))
                .map(Rebuild::state)
                .contains(Rebuild.State.DONE);
    }

    private long sum(ToLongFunction<Status.Child> number) {
        return fanout.status().children().stream()
                .filter(child -> child.child().equals("search"))
                .mapToLong(number)
                .sum();
    }
}
