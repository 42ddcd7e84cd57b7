// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.rebuild;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.ChildSpec;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.HistoryPolicy;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.StartRefusedException;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Follows what the status and the refusals advise for a read model that lacks events. An id that starts with c is a customer's. */
@FanoutTest
@Tag("long")
class ReadModelRemediesTest {

    private final TestDatabase database;
    private final HikariDataSource pool;
    private final List<Fanout<Connection>> engines = new ArrayList<>();

    /** Fails on an order until it has a customer. */
    private static final class Revenue implements Projection {
        final List<String> ids = new CopyOnWriteArrayList<>();
        volatile boolean failed;

        @Override
        public Outcome apply(Event event) {
            if (ids.isEmpty() && event.entity().type().equals("order")) {
                failed = true;
                throw new IllegalStateException("unknown customer");
            }
            ids.add(event.entity().id());
            return Outcome.applied();
        }

        @Override
        public void reset() {
            ids.clear();
        }
    }

    ReadModelRemediesTest(TestDatabase database) {
        database.reset();
        this.database = database;
        this.pool = database.pool(12);
    }

    @AfterEach
    void close() {
        engines.forEach(Fanout::close);
        pool.close();
    }

    @Test
    void a_new_child_gets_everything_that_a_stuck_strict_child_cannot() throws Exception {
        Fanout<Connection> first = start(shop());
        append(first, "c1");
        first.close();
        Revenue stuck = new Revenue();
        Fanout<Connection> second = start(shop().stream("sales", stream -> stream.entities("order", "customer"))
                .child("revenue", child -> child.of("sales").strictOrder().projection(stuck)));
        append(second, "o1", "c2");
        await().atMost(Engines.PATIENCE).until(() -> stuck.failed);
        second.close();
        Fanout<Connection> third = start(includingShop()
                .child("revenue", child -> child.of("sales").strictOrder().projection(stuck)));
        append(third, "o2");

        assertThatThrownBy(() -> third.rebuilds().start("revenue"))
                .isInstanceOf(StartRefusedException.class)
                .hasMessageContainingAll("order/o1 version 1", "parked discard revenue", "fanout rebuild revenue");

        third.close();
        Revenue renewed = new Revenue();
        Fanout<Connection> fourth = start(includingShop()
                .child(
                        "revenue2",
                        child -> child.of("sales").fromHistory().strictOrder().projection(renewed)));
        append(fourth, "o3");
        await().atMost(Engines.PATIENCE).until(() -> renewed.ids.contains("o3"));
        fourth.children().detach("revenue");
        append(fourth, "o4");
        Drained.await(fourth, Engines.PATIENCE);

        assertThat(renewed.ids).containsExactly("c1", "o1", "c2", "o2", "o3", "o4");
        assertThat(stuck.ids).isEmpty();
        assertThat(fourth.status().problems()).isEmpty();
    }

    @Test
    void resolving_accepts_the_reported_entity_type_for_the_present_children() throws Exception {
        Fanout<Connection> billing = reportUnroutedCustomer();
        billing.resolve("events_not_routed", "billing");
        billing.rebuilds().start("view");
        Drained.await(billing, Engines.PATIENCE);

        assertThat(accepts("customer")).isTrue();
        assertThat(accepts("order")).isFalse();

        billing.children()
                .attach(ChildSpec.<Connection>named("new").of("billing").projection(new Revenue()));
        assertThat(accepts("customer")).isFalse();
        append(start(shop()), "c2");
        await().atMost(Engines.PATIENCE).until(() -> problems(billing).contains("events_not_routed"));
    }

    @Test
    void a_role_that_cannot_store_the_acceptance_still_removes_the_report() throws Exception {
        Fanout<Connection> billing = reportUnroutedCustomer();
        String role = "appender_" + UUID.randomUUID().toString().replace("-", "");
        database.execute("create role " + role + "; grant usage on schema fanout to " + role
                + "; grant select on all tables in schema fanout to " + role + "; grant delete on fanout.problem to "
                + role + "; grant insert, update on fanout.entity, fanout.event, fanout.outbox to " + role
                + "; grant usage on all sequences in schema fanout to " + role);
        HikariConfig config = new HikariConfig();
        config.setDataSource(database.dataSource());
        config.setMaximumPoolSize(2);
        config.setConnectionInitSql("set role " + role);
        try (HikariDataSource limited = new HikariDataSource(config);
                Fanout<Connection> appender =
                        Fanout.builder(PostgresStore.of(limited)).build()) {
            appender.resolve("events_not_routed", "billing");
        } finally {
            database.execute("drop owned by " + role + "; drop role " + role);
        }

        assertThat(problems(billing)).doesNotContain("events_not_routed");
        assertThat(accepts("customer")).isFalse();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void what_latest_has_pruned_from_a_source_matters_only_to_a_join(boolean joins) throws Exception {
        Fanout<Connection> first = start(shop());
        append(first, "c1", "o1");
        first.rebuilds().setHistoryPolicy("customers", HistoryPolicy.latest());
        database.execute(
                "insert into fanout.compacted (stream, before) select no, now() from fanout.stream where name = 'customers'");

        Fanout<Connection> fanout = start(shop().stream("sales", stream -> stream.including("orders", "customers"))
                .child(
                        "revenue",
                        child -> child.of("sales")
                                .fromHistory()
                                .joins(joins)
                                .transactional((event, tx) -> Outcome.applied())));
        Drained.await(fanout, Engines.PATIENCE);

        assertThat(problems(fanout).contains("rebuild_incomplete")).isEqualTo(joins);
    }

    private Fanout<Connection> reportUnroutedCustomer() throws Exception {
        start(shop()).close();
        // Without a node that has added the route, only the appending process reports it, and only once.
        start(billing()).close();
        Fanout<Connection> restarted = start(billing());
        append(start(shop()), "c1");
        await().atMost(Engines.PATIENCE).until(() -> problems(restarted).contains("events_not_routed"));
        return restarted;
    }

    private boolean accepts(String entityType) {
        int stream = (int) database.number("select no from fanout.stream where name = 'billing'");
        PostgresStore store = PostgresStore.of(pool);
        try (Fanout<Connection> opened = Fanout.builder(store).build()) {
            assertThat(opened.children().list()).isNotEmpty();
            return Storage.of(store).lag().acceptsUnrouted(stream, entityType);
        }
    }

    private FanoutBuilder<Connection> shop() {
        return Fanout.builder(PostgresStore.of(pool)).settings(Engines.BRISK).stream(
                "orders", stream -> stream.entities("order"))
                .stream("customers", stream -> stream.entities("customer"));
    }

    private FanoutBuilder<Connection> billing() {
        return Fanout.builder(PostgresStore.of(pool)).settings(Engines.BRISK).stream(
                        "billing", stream -> stream.entities("order", "customer"))
                .child("view", child -> child.of("billing").projection(new Revenue()));
    }

    private FanoutBuilder<Connection> includingShop() {
        return shop().stream(
                "sales", stream -> stream.entities("order", "customer").including("orders", "customers"));
    }

    private Fanout<Connection> start(FanoutBuilder<Connection> builder) {
        Fanout<Connection> fanout = builder.build();
        engines.add(fanout);
        fanout.start();
        return fanout;
    }

    private static void append(Fanout<Connection> fanout, String... ids) throws Exception {
        for (String id : ids) {
            String type = id.startsWith("c") ? "customer" : "order";
            fanout.inTransaction(tx -> fanout.append(tx, Append.to(type, id).event(type + ".saved", null)));
        }
    }

    private static String problems(Fanout<Connection> fanout) {
        return fanout.status().problems().toString();
    }
}
