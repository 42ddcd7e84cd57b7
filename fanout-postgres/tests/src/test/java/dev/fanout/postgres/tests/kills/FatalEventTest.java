// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.kills;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Fanout;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.postgres.tests.kit.OwnProcess;
import dev.fanout.testkit.ChildJvm;
import dev.fanout.testkit.EmbeddedPostgres;
import dev.fanout.testkit.TestDatabase;
import java.io.IOException;
import java.sql.Connection;
import java.time.Duration;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A transactional projection runs out of memory on one event, and its JVM exits. */
@Tag("long")
@Tag("core")
class FatalEventTest {

    public static void main(String[] arguments) throws IOException {
        OwnProcess.run(arguments, 4, FatalEventTest::engine);
    }

    private static Fanout<Connection> engine(HikariDataSource pool) {
        Applied table = new Applied(event -> {
            if (event.entity().id().equals("asset-15")) {
                System.out.println(new long[100_000_000].length);
            }
        });
        return Engines.on(pool, 1)
                .settings(Engines.BRISK)
                .child(
                        "applied",
                        child -> child.of(Engines.STREAM).fromBeginning().transactional(table))
                .build();
    }

    @Test
    void the_event_is_parked_after_five_deaths_and_the_others_apply_once() throws Exception {
        try (EmbeddedPostgres server = EmbeddedPostgres.builder().start();
                TestDatabase database = server.createDatabase();
                HikariDataSource pool = database.pool(2);
                Fanout<Connection> host = engine(pool)) {
            database.execute(Applied.TABLE);
            host.inTransaction(tx -> host.append(
                    tx,
                    IntStream.rangeClosed(0, 100)
                            .mapToObj(n -> Engines.renamed("asset-" + n))
                            .toList()));
            for (int deaths = 0; deaths < 5; deaths++) {
                try (ChildJvm replica = start(database)) {
                    assertThat(replica.awaitExit(Duration.ofMinutes(1)))
                            .as("the exit code after an OutOfMemoryError")
                            .isEqualTo(3);
                }
            }
            try (ChildJvm replica = start(database)) {
                Awaitility.await()
                        .atMost(Duration.ofMinutes(1))
                        .until(() -> !replica.isAlive()
                                || (database.number("select count(*) from applied") >= 100
                                        && database.number(
                                                        "select deaths from fanout.lease where resource = 'child/applied/0'")
                                                == 0));
                assertThat(replica.isAlive()).isTrue();
                assertThat(database.number("select count(*) from applied")).isEqualTo(100);
                assertThat(database.number("select count(distinct asset) from applied"))
                        .isEqualTo(100);
                assertThat(host.children().parked("applied"))
                        .singleElement()
                        .satisfies(parked -> assertThat(parked.cause()).contains("the process died", "asset-15"));
                Awaitility.await()
                        .untilAsserted(
                                () -> assertThat(host.status().toString()).contains("the process died", "asset-15"));
            }
        }
    }

    private static ChildJvm start(TestDatabase database) {
        return ChildJvm.running(FatalEventTest.class)
                .options("-Xmx64m", "-XX:+UseSerialGC", "-XX:+ExitOnOutOfMemoryError")
                .arguments(database.jdbcUrl(), database.user())
                .start();
    }
}
