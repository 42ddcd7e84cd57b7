// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.children;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.ChildSpec;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Queue;
import dev.fanout.internal.store.EventOutcome;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.Statement;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@FanoutTest
@Tag("long")
class EventOutcomeTest extends EventOutcomeScenarios<Connection> {

    private final TestDatabase database;
    private final HikariDataSource pool;

    EventOutcomeTest(TestDatabase database) {
        this.database = database;
        database.reset();
        this.pool = database.pool(12);
    }

    @AfterEach
    void closePool() {
        stop();
        pool.close();
    }

    @Override
    Storage<Connection> newStore() {
        return Storage.of(PostgresStore.of(pool));
    }

    @Test
    void an_item_stays_done_after_the_logs_retention_and_a_success_stores_no_row() throws Exception {
        handler = event -> Outcome.applied();
        customizer =
                builder -> builder.child("mail", child -> child.of("orders").projection(handler));
        start(ChildSpec.<Connection>named(CHILD).of("orders").queue());
        Queue queue = node.queue(CHILD);
        queue.register(InstanceSpec.of("billing").fromBeginning());
        append("7");
        await().until(() ->
                !queue.acknowledge(queue.claim(1, Duration.ofMinutes(1))).done().isEmpty());
        awaitSettled();

        database.execute("delete from fanout.queue_delivered");

        assertThat(trace().summary()).map(EventOutcome::label).contains("done");
        assertThat(database.number("select count(*) from fanout.event_outcome")).isZero();
    }

    @Test
    void a_fallback_beside_an_uncommitted_erasure_stores_no_cause() throws Exception {
        breakFallback();
        start(withFallback(true, 1).retrySchedule(NEVER));
        append("7");
        awaitParked("7", 2);

        try (Connection erasing = pool.getConnection();
                Statement statement = erasing.createStatement()) {
            erasing.setAutoCommit(false);
            statement.execute(
                    "select fanout.erase_entities('{default}', '{order}', '{7}', 10, array_fill('wake'::text, '{8}'))");
            fixFallback();
            requeue("7");
            awaitFallbacks("7/1");
            erasing.commit();
        }

        assertThat(trace().outcomes()).singleElement().matches(one -> one.cause() == null);
    }
}
