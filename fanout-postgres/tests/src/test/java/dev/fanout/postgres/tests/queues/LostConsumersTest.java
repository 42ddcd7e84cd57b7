// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.queues;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Fanout;
import dev.fanout.InstanceSpec;
import dev.fanout.Queue;
import dev.fanout.Queue.Item;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.ChildJvm;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** One is killed with items in its hands, or stopped beyond its lease and goes on. */
@FanoutTest
@Tag("long")
@Tag("core")
class LostConsumersTest {

    private static final String TENANT = "default";
    private static final Duration LIMIT = Engines.PATIENCE;
    private static final Duration LEASE = Duration.ofMinutes(1);

    private final TestDatabase database;
    private HikariDataSource pool;
    private Fanout<Connection> fanout;
    private Queue queue;
    private ChildJvm consumer;

    LostConsumersTest(TestDatabase database) {
        this.database = database;
    }

    /** Two actors, and one that may have many items in flight, with three events each: five items can be claimed at once. */
    @BeforeEach
    void claimElsewhere() {
        database.reset();
        pool = database.pool(6);
        fanout = ConsumerProcess.engine(pool);
        fanout.start();
        queue = fanout.queue(ConsumerProcess.QUEUE);
        queue.register(List.of(
                InstanceSpec.of("x"), InstanceSpec.of("y"), InstanceSpec.of("z").inFlight(10)));
        List.of("a", "b", "c").forEach(asset -> Engines.append(fanout, asset));
        await().atMost(LIMIT).until(() -> queue.depths(TENANT, 10).stream().allMatch(depth -> depth.items() == 3));
        consumer = ChildJvm.running(ConsumerProcess.class)
                .options("-Xmx64m", "-XX:+UseSerialGC")
                .arguments(database.jdbcUrl(), database.user())
                .start();
        consumer.awaitLine("claimed 5", LIMIT);
    }

    @AfterEach
    void stop() {
        consumer.close();
        fanout.close();
        pool.close();
    }

    @Test
    void what_a_killed_consumer_had_claimed_comes_again_and_everything_is_done_once() {
        consumer.kill();
        List<Item> done = drain();
        assertThat(done).hasSize(9);
        assertThat(done).filteredOn(item -> item.attempt() == 2).hasSize(5);
        assertThat(done.stream()
                        .map(item -> item.instance() + item.event().entity().id()))
                .doesNotHaveDuplicates();
    }

    @Test
    void a_consumer_that_was_stopped_beyond_its_lease_is_told_that_it_has_lost() {
        consumer.pause();
        assertThat(drain()).hasSize(9);
        consumer.resume();
        consumer.send("go on");
        consumer.awaitLine("lost 5", LIMIT);
    }

    private List<Item> drain() {
        List<Item> done = new ArrayList<>();
        await().atMost(LIMIT).until(() -> {
            List<Item> some = queue.claim(100, LEASE);
            assertThat(queue.acknowledge(some).complete()).isTrue();
            done.addAll(some);
            return done.size() >= 9;
        });
        return done;
    }
}
