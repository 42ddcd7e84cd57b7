// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.queues;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.Consumer;
import dev.fanout.ConsumerSpec;
import dev.fanout.Fanout;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.kit.Warnings;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Closing the engine names the items whose calls it abandons. Stopping a consumer abandons none. */
@FanoutTest
@Tag("long")
@Tag("timing")
class AbandonedItemsTest {

    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final Duration TIMEOUT = Duration.ofSeconds(1);

    private final TestDatabase database;
    private final List<String> begun = new CopyOnWriteArrayList<>();
    private final CompletableFuture<Void> mayFinish = new CompletableFuture<>();
    private HikariDataSource pool;

    AbandonedItemsTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void open() {
        database.reset();
        pool = database.pool(6);
    }

    @AfterEach
    void close() {
        mayFinish.complete(null);
        pool.close();
    }

    @Test
    void closingNamesEachRunningItemWhichIsThenDeliveredAgain() throws Exception {
        try (Warnings log = new Warnings();
                Fanout<Connection> fanout = start()) {
            Consumer consumer = consume(fanout);
            append(fanout, "quick", "slow-1", "slow-2");
            await().atMost(PATIENCE).until(() -> begun.size() == 3 && items(fanout) == 2);

            long closing = System.nanoTime();
            assertThat(fanout.close(TIMEOUT)).isFalse();
            assertThat(consumer.stop(PATIENCE)).isFalse();

            assertThat(Duration.ofNanos(System.nanoTime() - closing)).isBetween(TIMEOUT, TIMEOUT.plusSeconds(3));
            assertThat(abandoned(log))
                    .containsExactlyInAnyOrder(
                            "queue=imports tenant=default instance=csv entity=file/slow-1",
                            "queue=imports tenant=default instance=csv entity=file/slow-2");
            assertThat(database.number("SELECT count(*) FROM fanout.lease WHERE node IS NOT NULL"))
                    .isZero();
        }

        mayFinish.complete(null);
        try (Fanout<Connection> next = start()) {
            consume(next);
            await().atMost(PATIENCE).until(() -> items(next) == 0);
        }
        assertThat(begun).containsExactlyInAnyOrder("quick", "slow-1", "slow-2", "slow-1", "slow-2");
    }

    @Test
    void aJobThatOutlastsOnlyTheStopOfItsConsumerIsAcknowledgedWithoutAWarning() throws Exception {
        try (Warnings log = new Warnings();
                Fanout<Connection> fanout = start()) {
            Consumer consumer = consume(fanout);
            append(fanout, "slow-1");
            await().atMost(PATIENCE).until(() -> begun.size() == 1);

            assertThat(consumer.stop(Duration.ofMillis(100))).isFalse();
            mayFinish.complete(null);
            assertThat(fanout.close(PATIENCE)).isTrue();

            assertThat(consumer.stop(Duration.ZERO)).isTrue();
            assertThat(abandoned(log)).isEmpty();
        }
        try (Fanout<Connection> next = start()) {
            assertThat(items(next)).isZero();
        }
    }

    private Fanout<Connection> start() {
        Fanout<Connection> fanout = Fanout.builder(PostgresStore.of(pool)).stream(
                        "files", stream -> stream.entities("file").partitions(1))
                .child("imports", child -> child.of("files").queue())
                .build();
        fanout.queue("imports").register(InstanceSpec.of("csv").inFlight(3));
        fanout.start();
        return fanout;
    }

    /** The slow jobs ignore their interrupt. */
    private Consumer consume(Fanout<Connection> fanout) {
        ConsumerSpec spec = ConsumerSpec.of(item -> {
            String id = item.event().entity().id();
            begun.add(id);
            if (id.startsWith("slow")) {
                mayFinish.join();
            }
            return Outcome.applied();
        });
        return fanout.queue("imports").consume(spec.concurrency(3).lease(Duration.ofSeconds(4)));
    }

    private static void append(Fanout<Connection> fanout, String... ids) throws Exception {
        for (String id : ids) {
            fanout.inTransaction(tx -> fanout.append(tx, Append.to("file", id).event("uploaded", "secret")));
        }
    }

    private static long items(Fanout<Connection> fanout) {
        return fanout.inspect().queues().get(0).items();
    }

    private static List<String> abandoned(Warnings log) {
        return log.lines().stream()
                .filter(line -> line.contains("outlasted the shutdown timeout"))
                .map(line -> line.substring(line.indexOf("queue=")))
                .toList();
    }
}
