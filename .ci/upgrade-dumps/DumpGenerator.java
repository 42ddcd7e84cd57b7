// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.Appended;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Queue;
import dev.fanout.postgres.tests.upgrade.StockApplication.Part;
import dev.fanout.testkit.PostgresServer;
import dev.fanout.testkit.TestDatabase;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import javax.sql.DataSource;

/**
 * Writes the resources of {@link UpgradeTest}: a dump of a database with unfinished work of every kind, and the facts
 * about it that the test needs. {@code .ci/write-upgrade-dump} runs it on the released jars.
 *
 * <p>Eight parts, p0 to p7, get three versions each. Versions 1 and 2 are published; version 3 stays in the outbox.
 * Even parts are at the site "north", odd parts at "south", and version n has 10 n pieces.
 */
final class DumpGenerator {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final int PARTS = 8;
    private static final int REPLAYS_BEFORE_STALL = 10;

    private DumpGenerator() {}

    /** Takes the output directory. Needs {@code pg_dump} of the server's major version on the path. */
    public static void main(String[] args) throws Exception {
        try (PostgresServer server = PostgresServer.start();
                TestDatabase database = server.createDatabase();
                HikariDataSource pool = database.pool(16)) {
            database.execute(StockApplication.CREATE_TABLE);
            runAndStopDuringRebuild(database, pool);
            Appended last;
            try (Fanout<Connection> appender = StockApplication.build(pool, (child, event) -> Outcome.applied())) {
                last = appendVersion(appender, 3);
            }
            Dump.write(
                    database,
                    Path.of(args[0]),
                    "released",
                    List.of("token=" + last.token(), "filter=" + StockApplication.NORTH.json()));
        }
        // The stalled rebuild still holds its threads.
        System.exit(0);
    }

    private static void runAndStopDuringRebuild(TestDatabase database, DataSource pool) throws Exception {
        AtomicInteger replays = new AtomicInteger();
        CountDownLatch never = new CountDownLatch(1);
        Fanout<Connection> fanout = StockApplication.build(pool, (child, event) -> {
            if (event.replayed() && replays.incrementAndGet() > REPLAYS_BEFORE_STALL) {
                never.await();
            }
            boolean broken = child.equals("parking") && event.entity().id().equals("p1");
            return broken ? Outcome.park("unknown supplier") : Outcome.applied();
        });
        Queue orders = fanout.queue("orders");
        orders.register(InstanceSpec.of("all").inFlight(100));
        orders.register(InstanceSpec.of("north").inFlight(100).filter(StockApplication.NORTH));
        fanout.start();
        appendVersion(fanout, 1);
        appendVersion(fanout, 2);

        await().atMost(TIMEOUT).untilAsserted(() -> {
            assertThat(database.column("select child || ' ' || count(*) from public.delivery group by child"))
                    .containsExactlyInAnyOrder("plain 16", "parking 14", "rebuilt 16", "north 8");
            assertThat(database.number("select coalesce(sum(amount), 0) from fanout.rollup_total"))
                    .isEqualTo(PARTS * 20);
            assertThat(fanout.children().parked("parking")).hasSize(1);
            assertThat(orders.depths(EntityRef.DEFAULT_TENANT, 10))
                    .extracting(Queue.Depth::items)
                    .containsExactlyInAnyOrder(16L, 8L);
        });
        settleItems(orders);

        fanout.rebuilds().start("rebuilt");
        await().atMost(TIMEOUT).until(() -> replays.get() > REPLAYS_BEFORE_STALL);
        fanout.close(Duration.ofSeconds(2));
    }

    /** Leaves version 1 of p0 acknowledged, of p1 dead and of p2 claimed in the instance "all". */
    private static void settleItems(Queue orders) {
        for (Queue.Item item : claim(orders)) {
            switch (item.event().entity().id() + "@" + item.event().version()) {
                case "p0@1" -> orders.acknowledge(List.of(item));
                case "p1@1" -> orders.fail(List.of(item), "out of stock");
                case "p2@1" -> {}
                default -> orders.release(List.of(item), Duration.ZERO);
            }
        }
        await().atMost(TIMEOUT).until(() -> {
            for (Queue.Item item : claim(orders)) {
                if (item.event().entity().id().equals("p1") && item.event().version() == 1) {
                    orders.fail(List.of(item), "out of stock");
                } else {
                    orders.release(List.of(item), Duration.ZERO);
                }
            }
            return !orders.dead("all", 10).isEmpty();
        });
    }

    private static List<Queue.Item> claim(Queue orders) {
        return orders.claim(EntityRef.DEFAULT_TENANT, "all", 100, Duration.ofMinutes(10));
    }

    /** Appends one version of every part and returns the last append. */
    private static Appended appendVersion(Fanout<Connection> fanout, int version) throws Exception {
        List<Append> batch = IntStream.range(0, PARTS)
                .mapToObj(part -> Append.to("part", "p" + part)
                        .event("part.counted", new Part(part % 2 == 0 ? "north" : "south", 10 * version)))
                .toList();
        return fanout.inTransaction(tx -> fanout.append(tx, batch)).get(PARTS - 1);
    }
}
