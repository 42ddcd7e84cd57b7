// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.queues;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Append;
import dev.fanout.Fanout;
import dev.fanout.InstanceSpec;
import dev.fanout.Queue.Statistics;
import dev.fanout.Status.Problem;
import dev.fanout.internal.store.Claims;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that the scan of many instances finds what probing each one finds. */
@FanoutTest
@Tag("long")
class QueueStatisticsTest {
    /** Gives the instances of the queue {@code few} random states. All times differ by whole hours. */
    @SuppressWarnings("InlineFormatString")
    private static final String SHUFFLE = """
            do $$
            declare
                few  bigint[] := array(select i.no from fanout.queue_instance i join fanout.queue q on q.no = i.queue
                                        where q.name = 'few' order by i.no);
                base timestamptz := now() + interval '30 minutes';
                hour interval := '1 hour';
            begin
                perform setseed(%d / 1000.0);
                delete from fanout.queue_item where instance = any (few);
                delete from fanout.queue_held;
                delete from fanout.rate_schedule;
                update fanout.attachment set paused = random() < 0.1 where child = 'few';
                update fanout.queue_instance
                   set paused = random() < 0.2, lost = floor(random() * 1.5), removed_at = case when random() < 0.1 then now() end
                 where no = any (few);
                update fanout.queue_flight
                   set until = case when random() < 0.5 then '{}' else array[base - floor(random() * 30 - 3) * hour] end
                 where instance = any (few);
                insert into fanout.queue_item (instance, entity_no, version, tenant, enqueued_at)
                select i, e.no, n, e.tenant, base - (30 - 3 * n) * hour
                  from unnest(few) i, fanout.entity e, generate_series(1, 5) n
                 -- The product makes the planner draw a number for each row.
                 where (random() + 0 * i * n) < 0.2 order by n;
                insert into fanout.queue_held (instance, no, entity_no, version, enqueued_at, held_at, due_at, attempts, failures,
                                               state, tenant, cause)
                select i, n, e.no, n, base - ceil(random() * 30) * hour, base - ceil(random() * 30) * hour,
                       case when n %% 4 < 2 then base - floor(random() * 30 - 3) * hour end, 1, 1,
                       (array['WAITING', 'IN_FLIGHT', 'BEHIND', 'DEAD'])[n %% 4 + 1], e.tenant, 'failure ' || i || '/' || n
                  from unnest(few) i, fanout.entity e, generate_series(1, 8) n
                 where (random() + 0 * i * n) < 0.2;
                insert into fanout.rate_schedule
                select 'few', 'INSTANCE', i.tenant, i.id, now(), 0, 0, 1, base - floor(random() * 30 - 3) * hour
                  from fanout.queue_instance i where i.no = any (few) and random() < 0.3;
            end $$""";

    private final TestDatabase database;
    private final DataSource pool;

    QueueStatisticsTest(TestDatabase database) {
        database.reset();
        this.database = database;
        this.pool = database.pool(4);
    }

    @Test
    void a_scan_and_probes_give_the_same_statistics() throws Exception {
        enqueue(100, 4);
        Claims claims = Storage.of(PostgresStore.of(pool)).claims();
        for (int seed = 0; seed < 200; seed++) {
            database.execute(SHUFFLE.formatted(seed));
            int items = seed % 5 == 0 ? 4 : 1_000;

            // Below an instance limit of 100, the store always probes.
            Statistics probed = claims.statistics(99, items).get(0);

            assertThat(claims.statistics(1_000, items).get(0))
                    .as("seed %d", seed)
                    .usingRecursiveComparison()
                    .withComparatorForType(Comparator.comparingLong(Duration::toHours), Duration.class)
                    .isEqualTo(probed);
            assertThat(probed.lost())
                    .isEqualTo(
                            database.number(
                                    "select coalesce(sum(lost), 0)::bigint from fanout.queue_instance where removed_at is null"));
        }
    }

    @Test
    void an_unconsumed_instance_and_a_dead_item_are_reported_wherever_they_are() throws Exception {
        enqueue(3_000, 0);
        try (Fanout<Connection> fanout = engine()) {
            for (String id : List.of("i0", "i500", "i1000", "i2500", "i2999")) {
                String ofInstance = " where instance = (select no from fanout.queue_instance where id = '" + id + "')";
                database.execute(
                        "update fanout.queue_item set enqueued_at = now() - interval '301 seconds'" + ofInstance);
                assertThat(causes(fanout, "unconsumed_queue"))
                        .singleElement()
                        .asString()
                        .contains("instance " + id + " ");

                database.execute("with gone as (delete from fanout.queue_item" + ofInstance + " returning *)"
                        + " insert into fanout.queue_held (instance, no, entity_no, version, enqueued_at, attempts, failures, state, tenant)"
                        + " select instance, no, entity_no, version, enqueued_at, 1, 1, 'DEAD', tenant from gone");
                assertThat(causes(fanout, "unconsumed_queue")).isEmpty();
                assertThat(causes(fanout, "dead_queue_items"))
                        .singleElement()
                        .asString()
                        .contains("instance " + id + ")");
            }
            assertThat(fanout.inspect().queues().get(1))
                    .extracting(Statistics::items, Statistics::dead, Statistics::truncated)
                    .containsExactly(2_995L, 5L, false);
        }
    }

    private static List<String> causes(Fanout<?> fanout, String kind) {
        return fanout.inspect().problems(fanout.status()).stream()
                .filter(problem -> problem.kind().equals(kind))
                .map(Problem::cause)
                .toList();
    }

    /** Gives each instance of both queues one item. */
    private void enqueue(int many, int few) throws Exception {
        try (Fanout<Connection> fanout = engine()) {
            fanout.queue("many").register(instances(many));
            fanout.queue("few").register(instances(few));
            fanout.start();
            fanout.inTransaction(tx -> fanout.append(tx, Append.to("order", "1").eventJson("order.placed", "{}")));
            await().atMost(Duration.ofMinutes(1))
                    .until(() -> database.number("select count(*) from fanout.queue_item") == many + few);
        }
    }

    private static List<InstanceSpec> instances(int count) {
        return IntStream.range(0, count).mapToObj(i -> InstanceSpec.of("i" + i)).toList();
    }

    private Fanout<Connection> engine() {
        return Fanout.builder(PostgresStore.of(pool)).stream("orders", s -> s.entities("order"))
                .child("few", c -> c.of("orders").queue())
                .child("many", c -> c.of("orders").queue())
                .build();
    }
}
