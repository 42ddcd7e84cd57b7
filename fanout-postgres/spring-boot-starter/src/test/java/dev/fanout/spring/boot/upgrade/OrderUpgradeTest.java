// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.upgrade;

import static dev.fanout.spring.boot.upgrade.OrderApplication.TIMEOUT;
import static dev.fanout.spring.boot.upgrade.OrderApplication.deliveries;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Fanout;
import dev.fanout.spring.boot.upgrade.OrderApplication.CustomerChanged;
import dev.fanout.spring.boot.upgrade.OrderApplication.Ordered;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.PostgresServer;
import dev.fanout.testkit.TestDatabase;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Properties;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Opens a dump of schema V39 that release 0.6 wrote. {@code .ci/upgrade-dumps/OrderDumpGenerator.java} describes it. */
@FanoutTest
@Tag("long")
class OrderUpgradeTest {

    private static final String DUMPS = "fanout-postgres/tests/src/test/resources/dev/fanout/postgres/tests/upgrade";
    private static final Pattern TIMESTAMP = Pattern.compile("(20\\d\\d-\\d\\d-\\d\\d) (\\d\\d:\\d\\d:[\\d.]+)\\+00");
    private static final String STREAMS =
            "select concat_ws(' ', name, entity_types, history) from fanout.stream order by name";

    @Test
    void handlers_keep_their_default_streams_positions_and_failures(PostgresServer server) throws Exception {
        try (TestDatabase database = server.createDatabase()) {
            loadDump(database);
            List<String> streams = database.column(STREAMS);

            OrderApplication.runner(database.pool(12), false).run(context -> {
                Fanout<?> fanout = context.getBean(Fanout.class);
                OrderApplication.publish(context, new Ordered("healthy", 4), new CustomerChanged("customer", 4));
                await().atMost(TIMEOUT)
                        .untilAsserted(() -> assertThat(deliveries(database))
                                .contains("reserve broken 1,2", "confirm healthy 1,2,3,4"));
                assertThat(fanout.children().parked("confirm"))
                        .singleElement()
                        .satisfies(parked -> assertThat(parked.cause()).contains("unknown address"));

                assertThat(fanout.children().requeue("confirm")).isEqualTo(1);
                await().atMost(TIMEOUT).until(() -> deliveries(database).contains("confirm rejected 1,2"));
                Drained.await(fanout, TIMEOUT);
            });

            assertThat(database.column(STREAMS)).isEqualTo(streams);
            assertThat(deliveries(database))
                    .containsExactlyInAnyOrder(
                            "confirm healthy 1,2,3,4",
                            "confirm broken 1,2",
                            "confirm rejected 1,2",
                            "reserve healthy 1,2,3,4",
                            "reserve broken 1,2",
                            "reserve rejected 1,2",
                            "audit healthy 1,2,3,4",
                            "audit broken 1,2",
                            "audit rejected 1,2",
                            "audit customer 1,2,3,4",
                            "greet customer 1,2,3,4");
        }
    }

    /** Moves all timestamps, so that the dump is an hour old on whatever date the test runs. */
    private static void loadDump(TestDatabase database) throws Exception {
        // The tests on Spring Boot 4 run in a subdirectory of this module.
        Path dumps = Stream.iterate(Path.of("").toAbsolutePath(), Objects::nonNull, Path::getParent)
                .map(directory -> directory.resolve(DUMPS))
                .filter(Files::isDirectory)
                .findFirst()
                .orElseThrow();
        Properties properties = new Properties();
        properties.load(new StringReader(Files.readString(dumps.resolve("orders.properties"))));
        long shift = Duration.between(Instant.parse(properties.getProperty("dumpedAt")), Instant.now())
                .minusHours(1)
                .toSeconds();
        String script = TIMESTAMP
                .matcher(Files.readString(dumps.resolve("orders.sql")))
                .replaceAll(time -> Instant.parse(time.group(1) + "T" + time.group(2) + "Z")
                        .plusSeconds(shift)
                        .toString());
        try (Connection connection = database.connect();
                Statement statement = connection.createStatement()) {
            statement.setEscapeProcessing(false);
            statement.execute(script);
        }
    }
}
