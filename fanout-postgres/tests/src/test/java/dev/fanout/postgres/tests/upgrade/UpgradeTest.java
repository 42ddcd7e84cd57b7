// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Append;
import dev.fanout.Fanout;
import dev.fanout.Filter;
import dev.fanout.Outcome;
import dev.fanout.ParkedEntity;
import dev.fanout.Queue;
import dev.fanout.Reads;
import dev.fanout.Rebuild;
import dev.fanout.postgres.rollup.Total;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.PostgresServer;
import dev.fanout.testkit.TestDatabase;
import java.io.IOException;
import java.net.ConnectException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Opens a dump of schema V7 that the first release wrote. {@code DumpGenerator} describes its contents. */
@FanoutTest
@Tag("long")
class UpgradeTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    /** The age of the dump when it is opened: past every lease and the delay, and well within the retention. */
    private static final Duration AGE = StockApplication.DELAY.multipliedBy(2);

    private static final List<String> ALL_EVENTS = events(1);
    private static final List<String> NORTH_EVENTS = events(2);

    private final PostgresServer server;
    private Properties released;
    private TestDatabase database;

    UpgradeTest(PostgresServer server) {
        this.server = server;
    }

    @BeforeEach
    void loadDump() throws IOException, SQLException {
        database = server.createDatabase();
        released = Dump.load(database, "released", AGE);
    }

    @AfterEach
    void dropDatabase() {
        database.close();
    }

    @Test
    void unfinished_work_is_delivered_exactly_once() throws Exception {
        assertThat(database.number("select count(*) from fanout.outbox")).isEqualTo(8);
        assertThat(deliveries("delayed")).isEmpty();
        assertThat(deliveries("rebuilt")).hasSizeBetween(1, 15);

        try (Fanout<Connection> fanout = open(database)) {
            assertThat(fanout.rebuilds().latest("rebuilt").map(Rebuild::state)).contains(Rebuild.State.FILLING);
            assertThat(fanout.children().parked("parking"))
                    .extracting(ParkedEntity::cause)
                    .containsExactly("unknown supplier");
            Reads reads = Reads.of(fanout, "plain", Duration.ZERO);
            assertThat(readWithToken(reads)).isEqualTo("primary");

            fanout.start();
            assertThat(fanout.children().requeue("parking")).isEqualTo(1);
            assertQueueDeliversOnce(fanout.queue("orders"));
            assertStoredDelayHolds(fanout);
            assertThat(fanout.rebuilds()
                            .await("rebuilt", TIMEOUT, progress -> {})
                            .map(Rebuild::state))
                    .contains(Rebuild.State.DONE);
            Drained.await(fanout, TIMEOUT);

            assertThat(readWithToken(Reads.of(fanout, "plain", TIMEOUT))).isEqualTo("derived");
            assertThat(fanout.queue("orders").claim(100, TIMEOUT)).isEmpty();
        }

        for (String child : List.of("plain", "parking", "rebuilt", "delayed")) {
            assertThat(deliveries(child)).as(child).isEqualTo(ALL_EVENTS);
        }
        assertThat(deliveries("north")).isEqualTo(NORTH_EVENTS);
        assertThat(database.number(
                        "select count(*) from delivery where (payload::jsonb ->> 'pieces')::int <> 10 * version"))
                .as("deliveries with the payload of another version")
                .isZero();
        try (Connection connection = database.connect()) {
            for (String site : List.of("north", "south")) {
                Total total = StockApplication.STOCK.total(connection, site).orElseThrow();
                assertThat(total.count()).isEqualTo(4);
                assertThat(total.sum()).isEqualByComparingTo("120");
            }
        }
    }

    @Test
    void only_what_this_release_parks_for_a_network_error_is_retried() throws Exception {
        database.execute("update fanout.parked_entity set cause = 'java.net.ConnectException: refused'");
        database.execute(
                "update fanout.queue_held set cause = 'java.net.ConnectException: refused' where state = 'DEAD'");
        String parked = "select t.id from fanout.parked_entity b join fanout.entity t on t.no = b.entity_no order by 1";
        try (Fanout<Connection> fanout = StockApplication.build(
                database.pool(12),
                (child, event) -> child.equals("parking") && event.entity().id().matches("p[02]")
                        ? Outcome.failed(new ConnectException("refused"))
                        : Outcome.applied())) {
            fanout.start();
            await().atMost(TIMEOUT).untilAsserted(() -> {
                try (Connection connection = database.connect()) {
                    connection.setAutoCommit(false);
                    fanout.append(
                            connection,
                            Append.to("part", "other").event("part.counted", new StockApplication.Part("south", 1)));
                    connection.commit();
                }
                assertThat(database.column(parked)).containsExactly("p0", "p1", "p2");
            });
        }
        // A node of an earlier release records a failure of p2: it knows only these columns.
        database.execute("""
                update fanout.parked_entity b set attempts = attempts + 1, retryable_attempt = attempts + 1, wish = null
                  from fanout.entity t where t.no = b.entity_no and t.id = 'p2'""");
        database.execute("update fanout.parked_entity set last_tried_at = now() - interval '1 hour'");

        try (Fanout<Connection> fanout = open(database)) {
            fanout.start();

            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(database.column(parked)).containsExactly("p1", "p2"));
            assertThat(database.number("select count(*) from fanout.parked_entity where wish is not null"))
                    .isZero();
            assertThat(fanout.queue("orders").dead("all", 10)).hasSize(1);
        }
    }

    private void assertQueueDeliversOnce(Queue orders) {
        Filter stored = Filter.parse(released.getProperty("filter"));
        assertThat(stored).isEqualTo(StockApplication.NORTH);
        assertThat(orders.dead("all", 10)).extracting(Queue.Dead::cause).containsExactly("out of stock");
        assertThat(orders.requeue("all")).isEqualTo(1);

        // The application does not declare the instances, so "north" works with its stored filter alone.
        List<String> expected = new ArrayList<>();
        ALL_EVENTS.forEach(event -> expected.add("all " + event));
        NORTH_EVENTS.forEach(event -> expected.add("north " + event));
        expected.remove("all p0@1"); // acknowledged before the dump

        List<String> handled = new ArrayList<>();
        await().atMost(TIMEOUT).pollInSameThread().untilAsserted(() -> {
            List<Queue.Item> items = orders.claim(100, TIMEOUT);
            for (Queue.Item item : items) {
                handled.add(item.instance() + " " + item.event().entity().id() + "@"
                        + item.event().version());
            }
            orders.acknowledge(items);
            assertThat(handled).containsExactlyInAnyOrderElementsOf(expected);
        });
    }

    /** Versions 1 and 2 are due. Version 3 was published after the upgrade and waits until the delay is lifted. */
    private void assertStoredDelayHolds(Fanout<Connection> fanout) {
        List<String> due =
                ALL_EVENTS.stream().filter(event -> !event.endsWith("@3")).toList();
        await().atMost(TIMEOUT).untilAsserted(() -> {
            assertThat(deliveries("plain")).isEqualTo(ALL_EVENTS);
            assertThat(deliveries("delayed")).isEqualTo(due);
        });
        assertThat(fanout.children().delay("delayed", Duration.ZERO)).isTrue();
    }

    /** The token names version 3 of p7, which is in the outbox. An unreadable token always selects the primary. */
    private String readWithToken(Reads reads) throws Exception {
        return reads.fresh(released.getProperty("token"), () -> "derived", () -> "primary");
    }

    private static Fanout<Connection> open(TestDatabase database) {
        return StockApplication.build(database.pool(12), (child, event) -> Outcome.applied());
    }

    /** Lists a child's deliveries by part, and in delivery order within a part. */
    private List<String> deliveries(String child) {
        return database.column("select part || '@' || version from delivery where child = ? order by part, no", child);
    }

    /** Lists the three versions of every part (step 1) or of every second part (step 2). */
    private static List<String> events(int step) {
        return IntStream.iterate(0, part -> part < 8, part -> part + step)
                .boxed()
                .flatMap(part -> IntStream.rangeClosed(1, 3).mapToObj(version -> "p" + part + "@" + version))
                .toList();
    }
}
