// SPDX-License-Identifier: Apache-2.0
package dev.fanout.docs;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.Appended;
import dev.fanout.Applied;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Filter;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.StreamSpec;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** The snippets on tenants, and the SQL beside them. */
@FanoutTest
class TenantsTest {

    private static final Pattern SQL = Pattern.compile("```sql\n(.*?)\n```", Pattern.DOTALL);

    private final TestDatabase database;

    TenantsTest(TestDatabase database) {
        this.database = database;
    }

    /** Joins late. */
    private static final class Worker {
        private final List<Long> taken = new ArrayList<>();

        void take(Event event) {
            taken.add(event.tenantSequence());
        }
    }

    @Test
    void an_order_for_each_tenant() throws Exception {
        try (HikariDataSource dataSource = database.pool(4)) {
            Projection mail = event -> Outcome.applied();
            Map<String, Integer> order = Map.of("pumps", 7);
            // snippet: tenants
            UnaryOperator<StreamSpec> byTenant =
                    s -> s.entities("order").partitions(16).partitioner(StreamSpec.Partitioner.TENANT);
            var placements = Filter.type("order.placed");
            Fanout<Connection> fanout = Fanout.builder(PostgresStore.of(dataSource)).stream("orders", byTenant)
                    .child("mail", c -> c.of("orders").filter(placements).projection(mail))
                    .build();

            Appended placed = fanout.inTransaction(tx -> fanout.append(
                    tx, Append.to(new EntityRef("acme", "order", "42")).event("order.placed", order)));
            // end
            try (fanout) {
                fanout.start();
                assertThat(fanout.awaitApplied("mail", placed, Duration.ofSeconds(30)))
                        .isEqualTo(Applied.APPLIED);
                Worker worker = new Worker();
                long seen = 0; // the last sequence number that the worker has processed
                List<Event> page = fanout.readTenant("orders", "acme", seen);
                while (!page.isEmpty()) {
                    page.forEach(worker::take);
                    seen = page.get(page.size() - 1).tenantSequence();
                    page = fanout.readTenant("orders", "acme", seen);
                }
                assertThat(worker.taken).containsExactly(1L);
            }
            for (String sql : statements()) {
                database.execute(sql);
            }
        }
    }

    private static List<String> statements() throws IOException {
        String document = Files.readString(Path.of("..", "reference", "tenants.md"));
        List<String> statements = SQL.matcher(document)
                .results()
                .map((MatchResult found) -> found.group(1))
                .toList();
        assertThat(statements).hasSize(2);
        return statements;
    }
}
