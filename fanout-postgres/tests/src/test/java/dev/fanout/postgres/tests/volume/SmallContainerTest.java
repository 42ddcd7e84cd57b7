// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.volume;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Outcome;
import dev.fanout.Settings;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.postgres.tests.kit.OwnProcess;
import dev.fanout.testkit.ChildJvm;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A JVM with the default heap of a container of 512 MiB starts behind a backlog of 160 MB in 32 partitions. */
@FanoutTest
@Tag("long")
class SmallContainerTest {

    private static final int STREAMS = 8;
    private static final int EVENTS = 8_000;

    @Test
    void the_default_budget_fits_the_heap(TestDatabase database) throws Exception {
        database.reset();
        try (HikariDataSource pool = database.pool(4);
                Fanout<Connection> fanout = engine(pool, new CountDownLatch(0))) {
            for (int first = 0; first < EVENTS; first += 500) {
                List<Append> batch = IntStream.range(first, first + 500)
                        .mapToObj(n -> Append.to("type" + n % STREAMS, "id" + n).event("saved", "x".repeat(20_000)))
                        .toList();
                fanout.inTransaction(tx -> fanout.append(tx, batch));
            }
        }
        try (ChildJvm node = ChildJvm.running(SmallContainerTest.class)
                .options("-Xmx128m", "-XX:+ExitOnOutOfMemoryError")
                .arguments(database.jdbcUrl(), database.user())
                .start()) {
            node.awaitLine("drained; an explicit value is " + (256 << 20), Duration.ofMinutes(3));
            assertThat(node.awaitExit(Engines.PATIENCE)).isZero();
        }
    }

    public static void main(String[] arguments) throws Exception {
        CountDownLatch left = new CountDownLatch(EVENTS);
        try (HikariDataSource pool = OwnProcess.pool(arguments, 10);
                Fanout<Connection> fanout = engine(pool, left)) {
            fanout.start();
            left.await();
        }
        System.out.println("drained; an explicit value is "
                + Settings.defaults().memoryBytes(256 << 20).memoryBytes());
    }

    private static Fanout<Connection> engine(DataSource pool, CountDownLatch left) {
        FanoutBuilder<Connection> builder = Fanout.builder(PostgresStore.of(pool));
        for (int n = 0; n < STREAMS; n++) {
            String name = "type" + n;
            builder.stream(name, s -> s.entities(name).partitions(4))
                    .child(
                            name + "-view",
                            c -> c.of(name).projection(event -> {
                                Thread.sleep(10); // simulated work
                                left.countDown();
                                return Outcome.applied();
                            }));
        }
        return builder.build();
    }
}
