// SPDX-License-Identifier: Apache-2.0
package dev.fanout.docs;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.Appended;
import dev.fanout.Applied;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.Filter;
import dev.fanout.InstanceSpec;
import dev.fanout.Queue;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The snippets on queues. */
@FanoutTest
class QueuesTest {

    private final TestDatabase database;

    QueuesTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void fresh() {
        database.reset();
    }

    @Test
    void instances() throws Exception {
        try (HikariDataSource dataSource = database.pool(4)) {
            // snippet: queue
            var store = PostgresStore.of(dataSource);
            Fanout<Connection> fanout = Fanout.builder(store).stream("work", s -> s.entities("task"))
                    .child("reviews", c -> c.of("work").queue())
                    .build();
            fanout.start();
            Queue reviews = fanout.queue("reviews");
            reviews.register(InstanceSpec.of("acme", "reviewer-7")
                    .filter(Filter.type("task.assigned").where("payload.lang").equalTo("typescript"))
                    .depthLimit(1_000));
            // end
            try (fanout) {
                assign(fanout, "1", "typescript");
                assign(fanout, "2", "cobol");
            }
        }
        assertThat(waiting("reviewer-7")).isEqualTo(1);
    }

    private static void assign(Fanout<Connection> fanout, String task, String language) throws Exception {
        Appended assigned = fanout.inTransaction(tx -> fanout.append(
                tx, Append.to(new EntityRef("acme", "task", task)).event("task.assigned", Map.of("lang", language))));
        assertThat(fanout.awaitApplied("reviews", assigned, Duration.ofSeconds(30)))
                .isEqualTo(Applied.APPLIED);
    }

    private long waiting(String instance) {
        return database.number(
                "select count(*) from fanout.queue_item i join fanout.queue_instance q on q.no = i.instance where q.id = ?",
                instance);
    }
}
