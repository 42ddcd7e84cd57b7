// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.order;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.ChildSpec;
import dev.fanout.Children;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.Rebuild;
import dev.fanout.Status;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.postgres.tests.kit.RevenueTable;
import dev.fanout.postgres.tests.kit.Sales;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.Statement;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs a transactional projection that joins entities, on one partition and with default settings. */
@FanoutTest
@Tag("long")
@Tag("core")
class JoinedProjectionTest {

    private static final String CHILD = "revenue";

    private final Sales sales = new Sales(EntityRef.DEFAULT_TENANT);
    private final List<EntityRef> failures = new CopyOnWriteArrayList<>();
    private final TestDatabase database;
    private final HikariDataSource pool;
    private Fanout<Connection> fanout;

    /** A statement that the handler of a price also runs. */
    private volatile String failingQuery = "";

    JoinedProjectionTest(TestDatabase database) {
        database.reset();
        RevenueTable.create(database);
        this.database = database;
        this.pool = database.pool(6);
    }

    @AfterEach
    void close() {
        try (pool) {
            fanout.close();
        }
    }

    @Test
    @Tag("sample")
    void a_rebuild_counts_an_invoice_for_the_country_that_its_customer_had() throws Exception {
        build(child -> child).start();
        commitEach(sales.customer(1, "BR"), sales.invoice(1, 1, 100), sales.customer(1, "PT"));
        commitEach(sales.customer(2, "DE"), sales.invoice(2, 2, 200), sales.deleteCustomer(2));

        assertLiveAndRebuilt("BR=100", "DE=200");
    }

    @Test
    void a_rebuild_values_an_order_at_the_price_that_its_product_had() throws Exception {
        build(child -> child).start();
        commitEach(sales.customer(1, "BR"));
        for (int step = 1; step <= 3; step++) {
            commitEach(sales.price(1, step * 1_000L));
            for (int id = step * 10; id < step * 10 + 10; id++) {
                commitEach(sales.order(id, 1), sales.line(id, id, 1));
            }
        }

        assertLiveAndRebuilt("BR=60000");
    }

    @Test
    void a_failed_invoice_follows_the_customer_that_was_rolled_back_with_it() throws Exception {
        build(child -> child);

        assertBacklogSurvivesFailureOf(EntityRef.of("invoice", "3"), 1);
    }

    @Test
    void a_batch_delivers_an_order_before_its_line() throws Exception {
        build(child -> child).start();
        commitEach(sales.customer(1, "BR"), sales.price(1, 1));
        for (int id = 0; id < 150; id++) {
            List<Append> batch = List.of(sales.order(id, 1), sales.line(id, id, 1));
            fanout.inTransaction(tx -> fanout.append(tx, batch));
        }

        assertLiveAndRebuilt("BR=150");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void an_invoice_waits_for_its_failed_customer_in_a_strict_order(int times) throws Exception {
        build(child -> child.strictOrder());

        assertBacklogSurvivesFailureOf(EntityRef.of("buyer", "3"), times);
        assertThat(RevenueTable.lateEvents(database)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_migration_that_renames_the_table_changes_no_result(boolean inRebuild) throws Exception {
        build(child -> child).start();
        commitEach(sales.customer(1, "BR"));
        rows();
        if (!inRebuild) {
            database.execute("alter table sales_value rename to sales_moved");
        }
        for (int id = 1; id <= 10; id++) {
            commitEach(sales.price(1, id * 1_000L), sales.order(id, 1), sales.line(id, id, 1));
        }
        if (inRebuild) {
            rows();
            database.execute("alter table sales_late rename to sales_unused");
            failingQuery = "select from sales_late";
            fanout.rebuilds().start(CHILD);
        }

        assertThat(awaitFailure().summary()).contains("product/1 version 1");
        database.execute(
                inRebuild
                        ? "alter table sales_unused rename to sales_late"
                        : "alter table sales_moved rename to sales_value");

        await().atMost(Engines.PATIENCE)
                .until(() -> fanout.rebuilds().latest(CHILD).stream()
                        .allMatch(last -> last.state().isOver()));
        assertThat(rows()).containsExactly("BR=55000");
        assertThat(RevenueTable.lateEvents(database)).isEmpty();
        assertThat(fanout.status().problems()).isEmpty();
    }

    @Test
    void an_event_that_holds_the_partition_can_be_given_up() throws Exception {
        failingQuery = "select from mistyped";
        build(child -> child).start();
        commitEach(sales.price(1, 5), sales.customer(1, "BR"), sales.invoice(1, 1, 100));
        awaitFailure();

        assertThat(fanout.children().discardEvent(CHILD, EntityRef.of("product", "1"), 1, Engines.PATIENCE))
                .isEqualTo(Children.DiscardResult.DISCARDED);
        assertThat(rows()).containsExactly("BR=100");
    }

    @Test
    void a_passed_price_leaves_a_warning_until_a_rebuild() throws Exception {
        build(child -> child.noRetryOn(IllegalStateException.class)).start();
        commitEach(sales.customer(1, "BR"), sales.price(1, 1));
        rows();
        failures.addAll(Collections.nCopies(10, EntityRef.of("product", "1")));
        commitEach(sales.price(1, 2), sales.order(1, 1), sales.line(1, 1, 1));
        await().atMost(Engines.PATIENCE)
                .until(() -> !RevenueTable.rows(database, CHILD, sales.tenant()).isEmpty());
        failures.clear();
        fanout.children().requeue(CHILD);
        await().atMost(Engines.PATIENCE)
                .until(() -> fanout.children().parked(CHILD).isEmpty());

        assertThat(rows()).containsExactly("BR=1");
        assertThat(fanout.status().problems()).singleElement().satisfies(problem -> {
            assertThat(problem.kind()).isEqualTo("order_broken");
            assertThat(problem.cause()).contains("purchase/1 version 1", "product/1 version 2");
        });

        rebuild();
        assertThat(rows()).containsExactly("BR=2");
        assertThat(fanout.status().problems()).isEmpty();
    }

    @Test
    void a_rebuild_that_cannot_keep_the_order_leaves_the_warning() throws Exception {
        build(child -> child).start();
        commitEach(sales.customer(1, "BR"));
        rows();
        database.execute("alter table fanout.event alter seq restart with 100");
        commitEach(sales.price(1, 1));
        database.execute("alter table fanout.event alter seq restart with 50");
        commitEach(sales.price(1, 2).historyOnly(), sales.price(1, 3));
        database.execute("alter table fanout.event alter seq restart with 200");
        rows();

        rebuild();
        assertThat(fanout.status().problems()).singleElement().asString().contains("order_broken", "entity by entity");
    }

    @Test
    void the_warning_is_stored_although_the_handler_sets_another_role() throws Exception {
        fanout = Fanout.builder(PostgresStore.of(pool)).stream(Sales.STREAM, Sales::entities)
                .child(
                        CHILD,
                        child -> child.of(Sales.STREAM).transactional((event, tx) -> {
                            try (Statement statement = tx.createStatement()) {
                                statement.execute("set local role pg_monitor");
                            }
                            return event.entity().type().equals("product")
                                    ? Outcome.park("rejected")
                                    : Outcome.applied();
                        }))
                .build();
        fanout.start();
        commitEach(sales.price(1, 1), sales.customer(1, "BR"));

        await().atMost(Engines.PATIENCE)
                .until(() -> fanout.status().problems().toString().contains("order_broken"));
    }

    private Status.Problem awaitFailure() {
        return await().atMost(Engines.PATIENCE)
                .until(
                        () -> fanout.inspect().problems(fanout.status()).stream()
                                .filter(problem -> problem.cause().contains("does not exist")
                                        && problem.summary().contains("version"))
                                .findFirst(),
                        Optional::isPresent)
                .orElseThrow();
    }

    private Fanout<Connection> build(UnaryOperator<ChildSpec<Connection>> options) {
        RevenueTable table = new RevenueTable(pool, CHILD, event -> {
            if (event.entity().type().equals("product") && !failingQuery.isEmpty()) {
                database.execute(failingQuery);
            }
            if (failures.remove(event.entity())) {
                throw new IllegalStateException("a planned failure");
            }
        });
        fanout = Fanout.builder(PostgresStore.of(pool)).stream(Sales.STREAM, Sales::entities)
                .child(
                        CHILD,
                        child -> options.apply(
                                child.of(Sales.STREAM).transactional(table).fromBeginning()))
                .build();
        return fanout;
    }

    private void commitEach(Append... appends) throws Exception {
        for (Append append : appends) {
            fanout.inTransaction(tx -> fanout.append(tx, append));
        }
    }

    private void assertBacklogSurvivesFailureOf(EntityRef entity, int times) throws Exception {
        for (int id = 1; id <= 10; id++) {
            commitEach(sales.customer(id, "BR"), sales.invoice(id, id, 100));
        }
        failures.addAll(Collections.nCopies(times, entity));
        fanout.start();
        assertThat(rows()).as("from the backlog").containsExactly("BR=1000");
        assertThat(failures).isEmpty();

        failures.addAll(Collections.nCopies(times, entity));
        rebuild();
        assertThat(rows()).as("rebuilt").containsExactly("BR=1000");
        assertThat(failures).isEmpty();
    }

    private void assertLiveAndRebuilt(String... expected) {
        assertThat(rows()).as("live").containsExactly(expected);
        rebuild();
        assertThat(rows()).as("rebuilt").containsExactly(expected);
        assertThat(RevenueTable.lateEvents(database)).isEmpty();
    }

    private void rebuild() {
        fanout.rebuilds().start(CHILD);
        assertThat(fanout.rebuilds().await(CHILD, Engines.PATIENCE, progress -> {}))
                .map(Rebuild::state)
                .contains(Rebuild.State.DONE);
    }

    private List<String> rows() {
        Drained.await(fanout, Engines.PATIENCE);
        return RevenueTable.rows(database, CHILD, sales.tenant());
    }
}
