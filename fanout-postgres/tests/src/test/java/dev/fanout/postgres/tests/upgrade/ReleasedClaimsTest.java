// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.upgrade;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.ConsumerSpec;
import dev.fanout.Fanout;
import dev.fanout.InstanceSpec;
import dev.fanout.Queue;
import dev.fanout.Settings;
import dev.fanout.Store;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.kit.CallLog;
import dev.fanout.postgres.tests.queues.ClaimCounter;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.PostgresServer;
import dev.fanout.testkit.TestDatabase;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.Scanner;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/** Runs a consumer that claims ahead beside one of a released node, within one in-flight limit. */
@FanoutTest
@Tag("long")
@Tag("released")
@EnabledIfSystemProperty(named = ReleasedNodeTest.JARS, matches = ".+")
class ReleasedClaimsTest {

    private static final Duration TIMEOUT = Duration.ofMinutes(3);
    private static final int THREADS = 4;
    private static final int IN_FLIGHT = 6;
    private static final int JOBS_PER_ROUND = 300;

    @TempDir
    private Path folder;

    /** Consumes until its input ends. */
    static final class Node {

        private Node() {}

        public static void main(String[] arguments) {
            try (HikariDataSource pool = new HikariDataSource()) {
                pool.setJdbcUrl(arguments[0]);
                pool.setUsername(arguments[1]);
                pool.setPassword(arguments[2]);
                try (Fanout<Connection> fanout = start(PostgresStore.of(pool))) {
                    fanout.queue("jobs").register(InstanceSpec.of("worker").inFlight(IN_FLIGHT));
                    consume(fanout, new CallLog.Recorder(pool, "released"));
                    System.out.println("started");
                    new Scanner(System.in, UTF_8).forEachRemaining(System.out::println);
                }
            }
        }

        static Fanout<Connection> start(Store<Connection> store) {
            Fanout<Connection> fanout =
                    Fanout.builder(store).settings(Settings.defaults().pollInterval(Duration.ofMillis(50))).stream(
                                    "assets", stream -> stream.entities("asset").partitions(1))
                            .child("jobs", child -> child.of("assets").queue())
                            .build();
            fanout.start();
            return fanout;
        }

        static void consume(Fanout<Connection> fanout, ConsumerSpec.Handler handler) {
            fanout.queue("jobs")
                    .consume(ConsumerSpec.of(handler).instance("worker").concurrency(THREADS));
        }
    }

    @Test
    void both_releases_keep_the_limit_and_each_entitys_order(PostgresServer server) throws Exception {
        try (TestDatabase database = server.createDatabase();
                Subprocess released = ReleasedNodeTest.start(folder, database, Node.class)) {
            CallLog log = CallLog.create(database);
            released.awaitOutput("started");
            ClaimCounter claims = new ClaimCounter();
            Random random = new Random(1);
            int jobs = 0;

            try (HikariDataSource pool = database.pool(10);
                    Fanout<Connection> fanout = Node.start(claims.store(pool).asStore())) {
                Node.consume(fanout, new CallLog.Recorder(pool, "current"));
                Queue queue = fanout.queue("jobs");
                // Either node can take a whole round.
                for (int round = 0; round < 40 && (round < 6 || !isShared(log, claims)); round++) {
                    int entities = round % 2 == 0 ? 100_000 : 100;
                    List<Append> appends = Stream.generate(() -> Append.to("asset", "e" + random.nextInt(entities))
                                    .eventJson("asset.changed", "1"))
                            .limit(JOBS_PER_ROUND)
                            .toList();
                    fanout.inTransaction(tx -> fanout.append(tx, appends));
                    jobs += JOBS_PER_ROUND;
                    int expected = jobs;
                    await().atMost(TIMEOUT).until(() -> log.calls() >= expected);
                }
                await().atMost(TIMEOUT).until(() -> queue.depths(1).getFirst().items() == 0);
            }
            released.awaitSuccess();

            assertThat(isShared(log, claims))
                    .as("both have run jobs, and one has claimed ahead")
                    .isTrue();
            assertThat(log.peak()).isLessThanOrEqualTo(IN_FLIGHT);
            assertThat(log.outOfOrder()).isEmpty();
            assertThat(log.calls()).isEqualTo(jobs);
        }
    }

    private static boolean isShared(CallLog log, ClaimCounter claims) {
        return log.callsOf("released") > 100 && log.callsOf("current") > 100 && claims.largest() > IN_FLIGHT;
    }
}
