// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.rebuild;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Filter;
import dev.fanout.Outcome;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@FanoutTest
@Tag("long")
class ChangedReadModelTest extends ChangedReadModelScenarios<Connection> {

    private final TestDatabase database;
    private final HikariDataSource pool;

    ChangedReadModelTest(TestDatabase database) {
        database.reset();
        this.database = database;
        this.pool = database.pool(12);
    }

    @Override
    Storage<Connection> connect() {
        return Storage.of(PostgresStore.of(pool));
    }

    @Test
    void the_check_reaches_the_end_of_a_history_of_several_batches() throws Exception {
        deploy(ORDERS, placed);
        append("order.placed:1");
        stop();
        int events = 110_000;
        database.execute("""
                insert into fanout.event (entity_no, version, id, size, deleted, type, streams, payload)
                select e.entity_no, n + 1, gen_random_uuid(), e.size, false,
                       case when n = %d then 'order.cancelled' else 'order.noted' end, e.streams, e.payload
                  from fanout.event e, generate_series(1, %d) n order by n""".formatted(events, events));

        build(shop(ORDERS), cancelled).start();

        assertThat(reports(cancelled)).singleElement().asString().contains("[order.cancelled]");
    }

    @Test
    void an_event_that_was_ahead_at_the_change_is_not_reported_after_retention_has_removed_its_record()
            throws Exception {
        deploy(ORDERS, placed);
        stop();
        build(shop(ORDERS));
        appendOnly("order.cancelled:1", "order.placed:2");
        deploy(ORDERS, plain.filter(Filter.type("order.placed", "order.cancelled")));
        stop();
        database.execute("delete from fanout.log where position = 0");

        deploy(ORDERS, cancelled);

        assertThat(reports(cancelled)).isEmpty();
    }

    @Test
    void two_starts_that_change_the_same_children_in_different_orders_both_succeed() throws Exception {
        // The children's numbers descend while their names ascend.
        twoChildren(List.of("second"), "order.placed", "order").build().close();
        build(twoChildren(List.of("second", "first"), "order.placed", "order"));
        appendOnly("order.placed:1");
        FanoutBuilder<Connection> filters = twoChildren(List.of("first", "second"), "order.paid", "order");
        FanoutBuilder<Connection> types = twoChildren(List.of("first", "second"), "order.paid", "order", "refund");

        List<CompletableFuture<Void>> starts = new ArrayList<>();
        try (Connection blocker = pool.getConnection();
                Statement lock = blocker.createStatement()) {
            blocker.setAutoCommit(false);
            lock.execute("select from fanout.attachment where child = 'second' for no key update");
            for (FanoutBuilder<Connection> builder : List.of(types, filters)) {
                starts.add(CompletableFuture.runAsync(() -> builder.build().close(), task -> new Thread(task).start()));
                await().atMost(Engines.PATIENCE).until(() -> waiting() == starts.size());
            }
            blocker.commit();
        }

        assertThat(starts).allSatisfy(start -> assertThat(start).succeedsWithin(Engines.PATIENCE));
    }

    private long waiting() throws SQLException {
        try (Connection connection = pool.getConnection();
                Statement query = connection.createStatement();
                ResultSet row = query.executeQuery(
                        "select count(*) from pg_stat_activity where datname = current_database() and wait_event_type = 'Lock'")) {
            row.next();
            return row.getLong(1);
        }
    }

    private FanoutBuilder<Connection> twoChildren(List<String> names, String type, String... entityTypes) {
        FanoutBuilder<Connection> builder =
                Fanout.builder(connect().asStore()).stream("orders", stream -> stream.entities(entityTypes));
        names.forEach(name -> builder.child(
                name, child -> child.of("orders").filter(Filter.type(type)).projection(event -> Outcome.applied())));
        return builder;
    }

    @AfterEach
    void closePool() {
        stop();
        pool.close();
    }
}
