// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.queues;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.ConsumerSpec;
import dev.fanout.Fanout;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Queue;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.net.ConnectException;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Items that keep failing or that kill their process, beside healthy ones. */
@FanoutTest
@Tag("long")
public class FailingItemsTest {

    private static final String QUEUE = "hooks";

    private final Set<String> handled = ConcurrentHashMap.newKeySet();

    private static Fanout<Connection> engine(HikariDataSource pool) {
        return Fanout.builder(PostgresStore.of(pool)).stream(
                        "assets", s -> s.entities("asset").partitions(1))
                .child(QUEUE, child -> child.of("assets").queue())
                .build();
    }

    private static void append(Fanout<Connection> fanout, List<String> ids) throws Exception {
        fanout.inTransaction(
                tx -> fanout.append(tx, ids.stream().map(Engines::renamed).toList()));
    }

    @Test
    void items_for_dead_hosts_do_not_saturate_an_instance(TestDatabase database) throws Exception {
        database.reset();
        checkDeadHosts(database);
    }

    /** Leaves 40 items that wait for a retry. */
    public void checkDeadHosts(TestDatabase database) throws Exception {
        try (HikariDataSource pool = database.pool(8);
                Fanout<Connection> fanout = engine(pool)) {
            fanout.start();
            Queue queue = fanout.queue(QUEUE);
            queue.register(InstanceSpec.of("worker").depthLimit(20));
            queue.consume(ConsumerSpec.of(item -> {
                String id = item.event().entity().id();
                if (id.startsWith("dead")) {
                    throw new ConnectException("refused");
                }
                handled.add(id);
                return Outcome.applied();
            }));
            for (int round = 0; round < 20; round++) {
                int first = 8 * round;
                append(
                        fanout,
                        IntStream.range(first, first + 8)
                                .mapToObj(i -> (i % 4 == 0 ? "dead" : "good") + i)
                                .toList());
                int expected = 6 * (round + 1);
                await().atMost(Engines.PATIENCE)
                        .pollInterval(Duration.ofMillis(10))
                        .until(() -> handled.size() == expected);
                assertThat(queue.instances(1).get(0).state()).isNotEqualTo(Queue.State.SATURATED);
            }

            assertThat(queue.dead("worker", 1)).isEmpty();
            await().atMost(Engines.PATIENCE).until(() -> queue.depths(1).get(0).items() == 40);
        }
    }

    @Test
    @Tag("core")
    void an_item_that_kills_the_process_takes_no_other_along(TestDatabase database) throws Exception {
        database.reset();
        checkKiller(database);
    }

    /** Leaves one dead item. */
    public void checkKiller(TestDatabase database) throws Exception {
        try (HikariDataSource pool = database.pool(4);
                Fanout<Connection> fanout = engine(pool)) {
            fanout.start();
            Queue queue = fanout.queue(QUEUE);
            queue.register(InstanceSpec.of("worker").inFlight(8));
            append(
                    fanout,
                    IntStream.range(0, 40)
                            .mapToObj(i -> i == 0 ? "killer" : "good" + i)
                            .toList());
            await().atMost(Engines.PATIENCE).until(() -> queue.depths(1).get(0).items() == 40);
            while (queue.depths(1).get(0).items() > 0) {
                consumeUntilKilled(database, queue);
            }

            assertThat(queue.dead("worker", 40))
                    .extracting(dead -> dead.item().event().entity().id())
                    .containsExactly("killer");
            assertThat(handled).hasSize(39);
        }
    }

    /** The culprit closes its engine's pool, so that the engine can settle nothing more, as after a kill. */
    private void consumeUntilKilled(TestDatabase database, Queue observed) throws Exception {
        HikariDataSource pool = database.pool(4);
        Fanout<Connection> process = engine(pool);
        CountDownLatch killed = new CountDownLatch(1);
        try {
            process.queue(QUEUE)
                    .consume(ConsumerSpec.of(item -> {
                                String id = item.event().entity().id();
                                if (id.equals("killer")) {
                                    pool.close();
                                    killed.countDown();
                                } else if (!killed.await(100, TimeUnit.MILLISECONDS)) {
                                    handled.add(id);
                                }
                                return Outcome.applied();
                            })
                            .concurrency(8)
                            .lease(Duration.ofSeconds(1)));
            await().atMost(Engines.PATIENCE)
                    .until(() ->
                            killed.getCount() == 0 || observed.depths(1).get(0).items() == 0);
        } finally {
            process.close(Duration.ZERO);
            pool.close();
        }
    }
}
