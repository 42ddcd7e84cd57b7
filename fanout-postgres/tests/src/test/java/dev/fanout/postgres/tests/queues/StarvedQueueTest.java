// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.queues;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.ConsumerSpec;
import dev.fanout.Fanout;
import dev.fanout.InstanceSpec;
import dev.fanout.InstanceSpec.Policy;
import dev.fanout.LagLimits;
import dev.fanout.Outcome;
import dev.fanout.Queue.Item;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.postgres.tests.kit.Warnings;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Poison items at the front of a queue, with default settings. */
@FanoutTest
@Tag("long")
class StarvedQueueTest {

    private static final String QUEUE = "reviews";

    private final AtomicInteger handled = new AtomicInteger();

    private Outcome handle(Item item) {
        if (item.event().entity().id().startsWith("poison")) {
            throw new IllegalStateException("refused");
        }
        handled.incrementAndGet();
        return Outcome.applied();
    }

    private static Fanout<Connection> engine(HikariDataSource pool) {
        return Fanout.builder(PostgresStore.of(pool)).stream("assets", s -> s.entities("asset"))
                .child(QUEUE, child -> child.of("assets").queue())
                .lagLimits(LagLimits.defaults().late(Duration.ofSeconds(2)))
                .build();
    }

    private static void append(Fanout<Connection> fanout, String prefix, int entities) throws Exception {
        List<Append> appends = IntStream.range(0, entities)
                .mapToObj(i -> Engines.renamed(prefix + i))
                .toList();
        fanout.inTransaction(tx -> fanout.append(tx, appends));
        await().atMost(Engines.PATIENCE).until(() -> fanout.status().isDrained());
    }

    @ParameterizedTest
    @CsvSource({"FIFO, 2, 1", "FIFO, 50, 3", "LIFO, 50, 1"})
    void good_items_flow(Policy policy, int poison, int instances, TestDatabase database) throws Exception {
        database.reset();
        try (HikariDataSource pool = database.pool(8);
                Fanout<Connection> fanout = engine(pool)) {
            fanout.start();
            for (int i = 0; i < instances; i++) {
                fanout.queue(QUEUE).register(InstanceSpec.of("x" + i).policy(policy));
            }
            append(fanout, policy == Policy.FIFO ? "poison" : "good", policy == Policy.FIFO ? poison : 50);
            append(fanout, policy == Policy.FIFO ? "good" : "poison", policy == Policy.FIFO ? 50 : poison);
            fanout.queue(QUEUE).consume(ConsumerSpec.of(this::handle));

            await().atMost(Engines.PATIENCE).until(() -> handled.get() == 50 * instances);
        }
    }

    @Test
    void a_starved_queue_logs_one_warning_and_is_unhealthy_until_an_item_succeeds(TestDatabase database)
            throws Exception {
        database.reset();
        try (HikariDataSource pool = database.pool(8);
                Warnings warnings = new Warnings();
                Fanout<Connection> fanout = engine(pool)) {
            fanout.start();
            fanout.queue(QUEUE).register(InstanceSpec.of("x"));
            append(fanout, "poison", 2);
            fanout.queue(QUEUE).consume(ConsumerSpec.of(this::handle));

            await().atMost(Engines.PATIENCE).until(() -> !fanout.status().isHealthy());
            assertThat(warnings.lines())
                    .filteredOn(line -> line.contains("queue=reviews is starved"))
                    .singleElement()
                    .asString()
                    .contains("refused");

            append(fanout, "good", 1);
            await().atMost(Engines.PATIENCE).until(() -> fanout.status().isHealthy());
            assertThat(handled).hasValue(1);
        }
    }
}
