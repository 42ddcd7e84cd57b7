// SPDX-License-Identifier: Apache-2.0
package dev.fanout.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Append;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.Status;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

@Tag("long")
@FanoutTest
class ConsoleScaleTest {

    private static final int CHILDREN = 100;
    private static final int PARKED = 100_000;
    private static final String SCAN = "select count(md5(cause)) from fanout.parked_entity";
    private static final int ROUNDS = 5;

    /** About three seconds on an idle machine. */
    private static final int MAX_SCANS = 45;

    @Test
    void pages_load_quickly_with_100_children_and_100000_parked_entities(TestDatabase database) throws Exception {
        var builder = Fanout.builder(PostgresStore.of(database.pool(6))).stream(
                        "orders", s -> s.entities("order").partitions(4))
                .child(
                        "search",
                        c -> c.of("orders")
                                .projection(event -> Outcome.park("cannot index order "
                                        + event.entity().id() + ": field "
                                        + (char) ('a' + event.entity().id().hashCode() % 5) + " is missing")));
        for (int i = 0; i < 10; i++) {
            String type = "type" + i;
            builder.stream(type, s -> s.entities(type).partitions(4));
        }
        for (int i = 1; i < CHILDREN; i++) {
            String stream = "type" + i % 10;
            boolean queue = i <= 10;
            builder.child(
                    "child" + i,
                    c -> queue ? c.of(stream).queue() : c.of(stream).projection(event -> Outcome.applied()));
        }
        try (Fanout<Connection> fanout = builder.build()) {
            for (int from = 0; from < PARKED; from += 1_000) {
                List<Append> batch = IntStream.range(from, from + 1_000)
                        .mapToObj(id -> Append.to("order", Integer.toString(id)).eventJson("placed", "{}"))
                        .toList();
                fanout.inTransaction(tx -> fanout.append(tx, batch));
            }
            fanout.start();
            await().atMost(Duration.ofMinutes(10))
                    .pollInterval(Duration.ofSeconds(1))
                    .until(() -> fanout.status().allChildren().stream()
                                    .mapToLong(Status.Child::parked)
                                    .sum()
                            == PARKED);

            Browser browser = new Browser(Console.builder(fanout).writable(true).build());
            Browser.Reply child = browser.get("/child?name=search");
            assertThat(child.html()).contains("100,000");
            for (String url : List.of(
                    "/",
                    "/child?name=search",
                    child.find("href=\"([^\"]+)\">Show<"),
                    child.find("rel=\"next\" href=\"([^\"]+)\""),
                    "/queues",
                    "/entity?type=order&id=99999")) {
                // The page and the scan alternate, so that other load on the machine slows both.
                long[] pages = new long[ROUNDS];
                long[] scans = new long[ROUNDS];
                for (int round = 0; round < ROUNDS; round++) {
                    long start = System.nanoTime();
                    browser.page(url);
                    long loaded = System.nanoTime();
                    database.number(SCAN);
                    scans[round] = System.nanoTime() - loaded;
                    pages[round] = loaded - start;
                }
                LoggerFactory.getLogger(ConsoleScaleTest.class)
                        .info("{}: {} ms, scan: {} ms", url, median(pages) / 1_000_000, median(scans) / 1_000_000);
                assertThat((double) median(pages) / median(scans)).as(url).isLessThan(MAX_SCANS);
            }
        }
    }

    private static long median(long[] nanos) {
        return Arrays.stream(nanos).sorted().toArray()[nanos.length / 2];
    }
}
