// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.opening;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Fanout;
import dev.fanout.postgres.tests.kit.Books;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.ChildJvm;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Concurrent starts with real processes, all told to go at once. */
@FanoutTest
@Tag("long")
class ProcessesStartTogetherTest {

    private static final Duration LIMIT = Duration.ofSeconds(60);
    private static final int PROCESSES = 8;

    @Test
    void eight_processes_that_start_at_once_on_an_empty_database_all_come_up_and_deliver_once(TestDatabase database) {
        database.execute("drop schema fanout cascade; create table told (version bigint)");
        List<ChildJvm> processes = new ArrayList<>();
        try {
            for (int i = 0; i < PROCESSES; i++) {
                processes.add(ChildJvm.running(StartingProcess.class)
                        .options("-Xmx64m", "-XX:+UseSerialGC")
                        .arguments(database.jdbcUrl(), database.user())
                        .start());
            }
            processes.forEach(process -> process.awaitLine("ready", LIMIT));
            processes.forEach(process -> process.send("go"));
            processes.forEach(process -> process.awaitLine("started", LIMIT));
            // a start does not wait for a database that is slow to answer
            await().atMost(LIMIT)
                    .ignoreExceptions()
                    .until(() -> database.number("select count(*) from fanout.node") >= PROCESSES);
            assertThat(database.number("select count(*) - count(distinct script) from fanout.flyway_schema_history"))
                    .as("migrations run once")
                    .isZero();

            appendTo(database);
            new Books(database).awaitDrained();
            assertThat(database.number("select count(*) from told")).isEqualTo(50);
        } finally {
            processes.forEach(ChildJvm::close);
        }
        new Books(database).assertBalanced();
    }

    private static void appendTo(TestDatabase database) {
        try (Fanout<Connection> appender = Engines.on(database.dataSource(), 4).build()) {
            for (int i = 0; i < 50; i++) {
                Engines.append(appender, "asset-" + i % 7);
            }
        }
    }
}
