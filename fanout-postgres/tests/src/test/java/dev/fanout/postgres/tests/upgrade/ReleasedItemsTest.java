// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.upgrade;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.ConsumerSpec;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Outcome;
import dev.fanout.Queue;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.queues.FailingItemsTest;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.PostgresServer;
import dev.fanout.testkit.TestDatabase;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.util.Scanner;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs the cases of {@link FailingItemsTest} beside a released node, which then takes over the remaining items. */
@FanoutTest
@Tag("long")
@Tag("released")
@EnabledIfSystemProperty(named = ReleasedNodeTest.JARS, matches = ".+")
class ReleasedItemsTest {

    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    @TempDir
    private Path folder;

    /** Declares the queue only once the other node has come and left. */
    static final class Node {

        private Node() {}

        public static void main(String[] arguments) {
            try (HikariDataSource pool = new HikariDataSource()) {
                pool.setJdbcUrl(arguments[0]);
                pool.setUsername(arguments[1]);
                pool.setPassword(arguments[2]);
                try (Fanout<Connection> sharing = builder(pool).build();
                        Fanout<Connection> successor = builder(pool)
                                .child("hooks", child -> child.of("assets").queue())
                                .build()) {
                    sharing.start();
                    System.out.println("started");
                    await().atMost(Duration.ofMinutes(3))
                            .until(() -> sharing.inspect().nodes().size() > 1);
                    await().atMost(Duration.ofMinutes(3))
                            .until(() -> sharing.inspect().nodes().size() == 1);
                    successor.start();
                    Queue queue = successor.queue("hooks");
                    queue.requeue("worker");
                    queue.consume(ConsumerSpec.of(item -> {
                        System.out.println("handled " + item.event().entity().id());
                        return Outcome.applied();
                    }));
                    await().atMost(Duration.ofMinutes(3))
                            .until(() -> queue.depths(1).get(0).items() == 0);
                    System.out.println("done");
                    new Scanner(System.in, UTF_8).forEachRemaining(System.out::println);
                }
            }
        }

        private static FanoutBuilder<Connection> builder(HikariDataSource pool) {
            return Fanout.builder(PostgresStore.of(pool)).stream(
                    "assets", stream -> stream.entities("asset").partitions(1));
        }
    }

    @ParameterizedTest
    @CsvSource({"dead, 40", "killer, 1"})
    void healthy_items_flow_and_the_released_node_handles_the_rest_once(String failing, int left, PostgresServer server)
            throws Exception {
        try (TestDatabase database = server.createDatabase();
                Subprocess released = ReleasedNodeTest.start(folder, database, Node.class)) {
            released.awaitOutput("started");
            await().atMost(TIMEOUT).until(() -> database.number("select count(*) from fanout.node") == 1);
            if (failing.equals("dead")) {
                new FailingItemsTest().checkDeadHosts(database);
            } else {
                new FailingItemsTest().checkKiller(database);
            }
            released.awaitOutput("done");
            released.awaitSuccess();

            assertThat(released.output().lines().filter(line -> line.startsWith("handled ")))
                    .hasSize(left)
                    .doesNotHaveDuplicates()
                    .allMatch(line -> line.startsWith("handled " + failing));
        }
    }
}
