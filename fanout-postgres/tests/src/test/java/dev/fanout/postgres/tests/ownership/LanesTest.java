// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.ownership;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.kit.Books;
import dev.fanout.postgres.tests.kit.Diary;
import dev.fanout.postgres.tests.kit.Ears;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Several lanes: relays on different nodes at once. */
@FanoutTest
@Tag("long")
class LanesTest {

    private static final int LANES = 8;
    private static final int EVENTS = 60;

    private final TestDatabase database;
    private final Map<String, Diary> diaries = new LinkedHashMap<>();
    private final List<Ears> ears = List.of(new Ears(), new Ears());
    private final List<Fanout<Connection>> nodes = new ArrayList<>();
    private HikariDataSource pool;

    LanesTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void start() {
        database.reset();
        pool = database.pool(12);
        IntStream.range(0, LANES).forEach(lane -> diaries.put("child-" + lane, new Diary()));
        ears.forEach(each -> nodes.add(node(each)));
        nodes.forEach(Fanout::start);
        Awaitility.await()
                .atMost(Engines.PATIENCE)
                .until(() -> lanesOf().stream().noneMatch(List::isEmpty)
                        && lanesOf().stream().mapToInt(List::size).sum() == LANES);
    }

    @AfterEach
    void stop() {
        nodes.forEach(Fanout::close);
        pool.close();
    }

    private Fanout<Connection> node(Ears listener) {
        FanoutBuilder<Connection> builder =
                Fanout.builder(PostgresStore.of(pool)).settings(Engines.BRISK).listener(listener);
        for (int lane = 0; lane < LANES; lane++) {
            int number = lane;
            String child = "child-" + lane;
            builder.stream("stream-" + lane, stream -> stream.entities("asset").lane(number))
                    .child(
                            child,
                            spec -> spec.of("stream-" + number)
                                    .projection(diaries.get(child))
                                    .fromBeginning());
        }
        return builder.build();
    }

    /** The lanes that each node owns now, as stored. */
    private List<List<String>> lanesOf() {
        return database.column("select id::text from fanout.node order by id").stream()
                .map(node -> database.column(
                        "select resource from fanout.lease where resource like 'lane/%' and node = " + node))
                .toList();
    }

    @Test
    void every_stream_gets_every_event_in_order_through_relays_on_two_nodes() throws Exception {
        for (int i = 0; i < EVENTS; i++) {
            Engines.append(nodes.get(i % 2), "asset-" + i % 7);
        }
        for (Diary diary : diaries.values()) {
            diary.awaitSize(EVENTS);
            diary.assertToldOnceInOrder();
        }
        assertThat(lanesOf()).hasSize(2).noneMatch(List::isEmpty);
        assertThat(ears).noneMatch(each -> each.published.isEmpty());
        new Books(database).awaitDrained();
        new Books(database).assertBalanced();
    }

    @Test
    void a_lane_goes_on_while_somebody_holds_up_another() throws Exception {
        try (Connection blocker = database.connect()) {
            blocker.setAutoCommit(false);
            try (Statement statement = blocker.createStatement()) {
                statement.execute("select from fanout.lease where resource = 'lane/0' for update");
            }
            Fanout<Connection> any = nodes.get(0);
            any.inTransaction(tx -> any.append(tx, Append.to("asset", "x").eventJson("asset.renamed", "{}")));
            for (int lane = 1; lane < LANES; lane++) {
                diaries.get("child-" + lane).awaitSize(1);
            }
            assertThat(diaries.get("child-0").size()).isZero();
            assertThat(database.number("select count(*) from fanout.outbox where lane = 0"))
                    .isOne();
            blocker.rollback();
        }
        diaries.get("child-0").awaitSize(1);
    }

    @Test
    void a_node_that_stops_hands_its_lanes_to_the_other() {
        Engines.append(nodes.get(0), "x");
        diaries.values().forEach(diary -> diary.awaitSize(1));
        nodes.get(0).close();
        Engines.append(nodes.get(1), "x");
        diaries.values().forEach(diary -> diary.awaitSize(2));
        diaries.values().forEach(Diary::assertToldOnceInOrder);
        assertThat(lanesOf()).hasSize(1).allMatch(lanes -> lanes.size() == LANES);
    }
}
