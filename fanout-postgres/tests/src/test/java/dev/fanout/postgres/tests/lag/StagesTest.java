// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.lag;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Append;
import dev.fanout.Appended;
import dev.fanout.Applied;
import dev.fanout.Fanout;
import dev.fanout.FanoutListener;
import dev.fanout.Outcome;
import dev.fanout.Status;
import dev.fanout.Status.State;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.FaultyStore;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * P4, and its negation: the time from commit to effect is bounded by what is measured all the time. So each stage between them is stopped
 * in turn, and the number that belongs to it tells, by itself.
 */
@FanoutTest
class StagesTest {

    private final TestDatabase database;
    private final Map<String, State> told = new ConcurrentHashMap<>();
    private volatile boolean down;
    private Watched watched;
    private FaultyStore<Connection> store;
    private Fanout<Connection> fanout;

    StagesTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void start() {
        watched = new Watched(database);
        store = FaultyStore.around(watched.store());
        fanout = watched.keep(watched.engine(
                        Storage.of(store),
                        event -> down ? Outcome.failed(new IllegalStateException("down")) : Outcome.applied())
                .listener(new FanoutListener() {
                    @Override
                    public void lagChanged(String resource, Status.Lag lag) {
                        told.put(resource, lag.state());
                    }
                })
                .build());
        fanout.start();
        awaitApplied(append());
    }

    @AfterEach
    void close() {
        store.releaseRelay();
        watched.close();
    }

    @Test
    @Tag("long")
    @Tag("core")
    void while_all_stages_work_the_terms_add_up_to_the_time_from_append_to_effect() {
        long begun = System.nanoTime();
        awaitApplied(append());
        Duration took = Duration.ofNanos(System.nanoTime() - begun);

        Status status = fanout.status();
        Status.Lane lane = status.lanes().get(0);
        Duration apply = status.children().stream()
                .map(Status.Child::apply)
                .max(Duration::compareTo)
                .orElseThrow();
        assertThat(lane.asleep().plus(lane.relay()).plus(apply)).isPositive().isLessThanOrEqualTo(took);
        assertThat(lane.relay()).isPositive();
        assertThat(apply).isPositive();
    }

    /** With nothing to publish, only its silence tells. */
    @Test
    @Tag("long")
    @Tag("core")
    void a_stopped_relay_tells_in_its_lane_though_nothing_waits() throws Exception {
        store.stopRelay().await();
        awaitStuck("lane/0");

        assertThat(fanout.status().waiting()).isZero();
        // each tells by what it knows: the engine at once, the database with the next heartbeat
        await().atMost(Engines.PATIENCE).untilAsserted(() -> {
            assertThat(fanout.status().isHealthy()).isFalse();
            assertThat(watched.read("select silence > '0.5 s' from fanout.lag where resource = 'lane/0'"))
                    .containsExactly("t");
        });
    }

    @Test
    @Tag("long")
    @Tag("core")
    void a_stopped_relay_tells_how_much_waits() throws Exception {
        store.stopRelay().await();
        append();
        append();
        awaitStuck("lane/0");

        await().atMost(Engines.PATIENCE)
                .untilAsserted(() -> assertThat(
                                watched.read("select behind, late > '0.5 s' from fanout.lag where resource = 'lane/0'"))
                        .containsExactly("2 t"));
        assertThat(watched.read("select behind from fanout.lag where resource like 'child/search/%'"))
                .containsExactly("0", "0");
    }

    @Test
    @Tag("long")
    @Tag("core")
    void a_stopped_cursor_tells_in_its_partition() {
        fanout.children().pause("search");
        // a cursor that is on its way still takes what comes
        await().atMost(Engines.PATIENCE)
                .until(() ->
                        database.number("select count(node) from fanout.lease where resource like 'child/search/%'")
                                == 0);
        append();
        awaitStuck(place());

        assertThat(watched.read("select behind, last_error from fanout.lag where resource = '" + place() + "'"))
                .containsExactly("1 null");
        assertThat(fanout.status().waiting()).isZero();
    }

    @Test
    void a_stopped_projection_tells_in_its_partition_and_why() {
        down = true;
        append();
        awaitStuck(place());

        assertThat(watched.read("select behind, split_part(last_error, chr(10), 1) from fanout.lag where resource = '"
                        + place() + "'"))
                .containsExactly("1 java.lang.IllegalStateException: down");
        down = false;
        await().atMost(Engines.PATIENCE).until(() -> told.get(place()) == State.OK);
    }

    private void awaitStuck(String resource) {
        await().atMost(Engines.PATIENCE).until(() -> told.get(resource) == State.STUCK);
    }

    /** Where the one asset is. */
    private String place() {
        return fanout.status().children().stream()
                .filter(child -> child.child().equals("search") && child.head() > 0)
                .map(child -> "child/search/" + child.partition())
                .findFirst()
                .orElseThrow();
    }

    private void awaitApplied(Appended appended) {
        assertThat(fanout.awaitApplied("search", appended, Engines.PATIENCE)).isEqualTo(Applied.APPLIED);
    }

    private Appended append() {
        try {
            return fanout.inTransaction(
                    tx -> fanout.append(tx, Append.to("asset", "a").eventJson("asset.renamed", "{}")));
        } catch (Exception e) {
            throw new IllegalStateException(e);
        }
    }
}
