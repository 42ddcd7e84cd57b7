// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.upgrade;

import static dev.fanout.postgres.tests.flow.FlowApplication.CHILD;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Outcome;
import dev.fanout.Status;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.flow.FlowApplication;
import dev.fanout.postgres.tests.flow.FlowScenario;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.PostgresServer;
import dev.fanout.testkit.TestDatabase;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Scanner;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Runs the {@link FlowScenario}s beside a released node, which then takes over the events that are failing or waiting.
 * {@link ReleasedNodeTest} describes the property.
 */
@FanoutTest
@Tag("long")
@Tag("released")
@Tag("timing")
@EnabledIfSystemProperty(named = ReleasedNodeTest.JARS, matches = ".+")
class ReleasedFlowTest {

    private static final Duration TIMEOUT = Duration.ofMinutes(3);
    private static final String DELIVERED = "delivered ";

    @TempDir
    private Path folder;

    /** Declares the child only once the other node has left, because the bounds of a scenario do not hold for a released node. */
    static final class Node {

        private Node() {}

        public static void main(String[] arguments) {
            try (HikariDataSource pool = new HikariDataSource()) {
                pool.setJdbcUrl(arguments[0]);
                pool.setUsername(arguments[1]);
                pool.setPassword(arguments[2]);
                try (Fanout<Connection> sharing = builder(pool).build();
                        Fanout<Connection> successor = builder(pool)
                                .child(
                                        CHILD,
                                        child -> child.of("orders").projection(event -> {
                                            System.out.println(
                                                    DELIVERED + event.entity().id() + " " + event.version());
                                            return Outcome.applied();
                                        }))
                                .build()) {
                    sharing.start();
                    System.out.println("started");
                    await().atMost(Duration.ofMinutes(3))
                            .pollInterval(Duration.ofMillis(500))
                            .until(() -> sharing.inspect().nodes().size() == 1);
                    successor.start();
                    await().atMost(Duration.ofMinutes(3))
                            .pollInterval(Duration.ofMillis(500))
                            .until(() -> isDone(successor.status()));
                    System.out.println("done");
                    new Scanner(System.in, UTF_8).forEachRemaining(System.out::println);
                }
            }
        }

        private static FanoutBuilder<Connection> builder(HikariDataSource pool) {
            return Fanout.builder(PostgresStore.of(pool)).stream("orders", stream -> stream.entities("order"));
        }

        private static boolean isDone(Status status) {
            return status.isDrained() && status.children().stream().allMatch(child -> child.parked() == 0);
        }
    }

    @ParameterizedTest
    @EnumSource
    void work_flows_and_the_released_node_delivers_the_rest_once_and_in_order(
            FlowScenario scenario, PostgresServer server) throws Exception {
        try (TestDatabase database = server.createDatabase();
                FlowApplication current = new FlowApplication(database, scenario);
                Subprocess released = ReleasedNodeTest.start(folder, database, Node.class)) {
            released.awaitOutput("started");
            await().atMost(TIMEOUT).until(() -> database.number("select count(*) from fanout.node") == 2);
            scenario.check(current);
            await().atMost(TIMEOUT).until(() -> database.number("select count(*) from fanout.outbox") == 0);
            current.stop();
            released.awaitOutput("done");
            released.awaitSuccess();

            Map<String, Long> versions = new HashMap<>();
            Stream<String> rest = released.output()
                    .lines()
                    .filter(line -> line.startsWith(DELIVERED))
                    .map(line -> line.substring(DELIVERED.length()));
            Stream.concat(current.delivered().stream(), rest).forEachOrdered(delivery -> {
                String entity = delivery.substring(0, delivery.indexOf(' '));
                assertThat(delivery).isEqualTo(entity + " " + versions.merge(entity, 1L, Long::sum));
            });
            assertThat(versions.values().stream().mapToLong(Long::longValue).sum())
                    .isEqualTo(database.number("select sum(version) from fanout.entity"));
            assertThat(released.output()).contains(DELIVERED).doesNotContain("deadlock");
        }
    }
}
