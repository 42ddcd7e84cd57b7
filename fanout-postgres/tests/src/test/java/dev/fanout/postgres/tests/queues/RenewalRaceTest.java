// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.queues;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.Fanout;
import dev.fanout.InstanceSpec;
import dev.fanout.Queue;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A call that times out after half its lease fails just when the consumer renews that lease for the first time. */
@FanoutTest
@Tag("long")
class RenewalRaceTest {

    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final Duration LEASE = Duration.ofMinutes(10);

    @Test
    void a_failure_is_stored_although_the_first_renewal_moves_its_item(TestDatabase database) throws Exception {
        try (HikariDataSource pool = database.pool(6);
                Fanout<Connection> fanout = Fanout.builder(PostgresStore.of(pool)).stream(
                                "orders", s -> s.entities("order"))
                        .child("jobs", c -> c.of("orders").queue())
                        .build();
                Connection renewal = database.connect();
                Statement statement = renewal.createStatement()) {
            fanout.start();
            Queue jobs = fanout.queue("jobs");
            jobs.register(InstanceSpec.of("worker"));
            fanout.inTransaction(tx -> fanout.append(tx, Append.to("order", "1").event("order.placed", 1)));
            List<Queue.Item> items =
                    await().atMost(PATIENCE).until(() -> jobs.claim("worker", 1, LEASE), claimed -> !claimed.isEmpty());

            renewal.setAutoCommit(false);
            statement.execute("""
                    select fanout.hold_items(array[instance], array[no], array[entity_no], array[1],
                               array[(extract(epoch from now()) * 1000000)::bigint], 'IN_FLIGHT', interval '10 minutes', 0, 5, null)
                      from fanout.queue_item
                    """);
            FutureTask<Queue.Settled> failure = new FutureTask<>(() -> jobs.fail(items, "timed out"));
            new Thread(failure).start();
            await().atMost(PATIENCE)
                    .until(() ->
                            database.number("select count(*) from pg_stat_activity where datname = current_database()"
                                            + " and wait_event_type = 'Lock' and query like '%hold_items%'")
                                    == 1);
            renewal.commit();

            assertThat(failure.get().done()).isEqualTo(items);
            assertThat(database.column("select state || ' ' || failures || ' ' || cause from fanout.queue_held"))
                    .containsExactly("WAITING 1 timed out");
        }
    }
}
