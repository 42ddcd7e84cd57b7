// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.rebuild;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.Appended;
import dev.fanout.Applied;
import dev.fanout.Baseline;
import dev.fanout.ChildSpec;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Filter;
import dev.fanout.HistoryPolicy;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Rebuild;
import dev.fanout.Status;
import dev.fanout.StreamSpec;
import dev.fanout.internal.store.Gains;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Adds a read model to a shop that has the streams {@code orders} and {@code customers}. An id that starts with c is a customer's. */
@FanoutTest
@Tag("long")
class AddedReadModelTest {

    private static final String CHILD = "revenue";

    private final TestDatabase database;
    private final HikariDataSource pool;
    private final List<Fanout<Connection>> engines = new ArrayList<>();
    private final List<Event> received = new CopyOnWriteArrayList<>();
    private final Fanout<Connection> old;
    private volatile CountDownLatch proceed = new CountDownLatch(0);

    private final class Recorder implements Projection {
        @Override
        public Outcome apply(Event event) throws InterruptedException {
            proceed.await();
            received.add(event);
            return Outcome.applied();
        }

        @Override
        public void reset() {
            received.clear();
        }
    }

    AddedReadModelTest(TestDatabase database) {
        database.reset();
        this.database = database;
        this.pool = database.pool(12);
        this.old = start(shop());
    }

    @AfterEach
    void close() {
        proceed.countDown();
        engines.forEach(Fanout::close);
        pool.close();
    }

    @Test
    @Tag("sample")
    void a_new_child_gets_the_history_as_replays_and_then_the_events_of_an_old_replica() throws Exception {
        append(old, "c1", "o1", "c1", "o2");
        Drained.await(old, Engines.PATIENCE);
        Fanout<Connection> fanout = deploy(stream -> stream.including("orders", "customers"), ChildSpec::fromHistory);
        append(old, "c2", "o3");

        assertThat(drain(fanout)).containsExactly("c1", "o1", "c1", "o2", "c2", "o3");
        assertThat(received).extracting(Event::replayed).containsExactly(true, true, true, true, false, false);
        assertThat(fanout.inspect().problems(fanout.status())).isEmpty();
        assertThat(fanout.inspect().deliveries(EntityRef.of("order", "o1")))
                .singleElement()
                .asString()
                .contains(CHILD, "APPLIED");

        rebuild(fanout);
        assertThat(drain(fanout)).containsExactly("c1", "o1", "c1", "o2", "c2", "o3");
    }

    @Test
    void a_plain_attach_starts_at_the_tail_and_a_second_attachment_repeats_nothing() throws Exception {
        append(old, "c1");
        Drained.await(old, Engines.PATIENCE);
        Fanout<Connection> fanout = deploy(stream -> stream.including("orders", "customers"), child -> child);
        append(old, "o1");
        assertThat(drain(fanout)).containsExactly("o1");

        fanout.children().detach(CHILD);
        fanout.children()
                .attach(ChildSpec.<Connection>named(CHILD)
                        .of("sales")
                        .fromHistory()
                        .projection(new Recorder()));
        append(old, "o2");
        assertThat(drain(fanout)).containsExactly("o1", "o2");
    }

    @Test
    void waits_last_until_the_child_has_caught_up_and_the_status_shows_its_progress() throws Exception {
        Appended order = append(old, "o1");
        Drained.await(old, Engines.PATIENCE);
        proceed = new CountDownLatch(1);
        Fanout<Connection> fanout = build(
                shop().child(CHILD, child -> child.of("orders").fromHistory().projection(new Recorder())));
        assertThat(fanout.status().isDrained()).isFalse();
        assertThatThrownBy(() -> fanout.repartition("orders", 2)).hasMessageContaining("waits for its history");

        fanout.start();
        await().atMost(Engines.PATIENCE)
                .until(() ->
                        fanout.inspect().problems(fanout.status()).toString().contains("is being rebuilt"));
        assertThat(fanout.awaitApplied(CHILD, order, Duration.ofMillis(300))).isEqualTo(Applied.TIMED_OUT);
        assertThat(fanout.status().isDrained()).isFalse();
        assertThat(fanout.status().isHealthy()).isTrue();

        proceed.countDown();
        assertThat(fanout.awaitApplied(CHILD, order, Engines.PATIENCE)).isEqualTo(Applied.APPLIED);
    }

    @ParameterizedTest
    @ValueSource(strings = {"ENTITY", "TENANT"})
    void a_batch_is_copied_into_the_partitions_of_the_including_stream(StreamSpec.Partitioner partitioner)
            throws Exception {
        List<Append> batch = IntStream.range(0, 200)
                .mapToObj(n -> Append.to(new EntityRef("t" + n % 5, "order", "o" + n % 50))
                        .event("saved", n))
                .toList();
        old.inTransaction(tx -> old.append(tx, batch));
        Fanout<Connection> fanout = deploy(
                stream -> stream.including("orders").partitions(3).partitioner(partitioner), ChildSpec::fromHistory);
        old.inTransaction(tx -> old.append(tx, batch));
        drain(fanout);
        fanout.repartition("sales", 2);
        old.inTransaction(tx -> old.append(tx, batch));
        append(old, "o1");

        assertThat(drain(fanout)).hasSize(601);
        assertThat(received).extracting(Event::id).doesNotHaveDuplicates();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void only_pruned_events_cause_a_warning(boolean pruned) throws Exception {
        append(old, "o1", "o1", "o2");
        Drained.await(old, Engines.PATIENCE);
        build(Fanout.builder(PostgresStore.of(pool)).stream(
                "orders", stream -> stream.entities("order").history(HistoryPolicy.window(Duration.ofDays(7)))));
        if (pruned) {
            database.execute("delete from fanout.log where position < 2");
            database.execute("update fanout.event set occurred_at = occurred_at - interval '2 days'");
            assertThat(old.rebuilds().pruneHistory(Duration.ofDays(1), true)).isPositive();
        }
        Fanout<Connection> fanout = deploy(stream -> stream.including("orders"), ChildSpec::fromHistory);

        assertThat(drain(fanout)).hasSize(pruned ? 2 : 3);
        assertThat(problems(fanout).contains("rebuild_incomplete")).isEqualTo(pruned);
        assertThatThrownBy(() -> fanout.rebuilds().start(CHILD))
                .hasMessageContaining("fanout.streams.orders.history=all");
    }

    @Test
    void an_erasure_reaches_the_child() throws Exception {
        append(old, "c1");
        Fanout<Connection> fanout = deploy(stream -> stream.including("customers"), ChildSpec::fromHistory);
        drain(fanout);
        fanout.erase(EntityRef.of("customer", "c1"));

        assertThat(drain(fanout)).containsExactly("c1", "c1");
        assertThat(received.get(1).erased()).isTrue();
    }

    @Test
    void a_stream_of_both_types_names_the_inclusion_and_an_import_behind_the_orders_keeps_the_warning()
            throws Exception {
        append(old, "c1");
        old.close();
        Fanout<Connection> fanout = deploy(stream -> stream.entities("order", "customer"), child -> child);
        append(fanout, "o1");
        rebuild(fanout);
        assertThat(problems(fanout)).contains("rebuild_incomplete", "including(\"customers\"");

        importCustomer(fanout);
        rebuild(fanout);
        assertThat(drain(fanout)).containsExactly("o1", "c1");
        assertThat(problems(fanout)).contains("rebuild_incomplete");

        fanout.close();
        Fanout<Connection> next =
                deploy(stream -> stream.entities("order", "customer").including("orders", "customers"), child -> child);
        rebuild(next);
        assertThat(drain(next)).containsExactly("c1", "o1", "c1");
        assertThat(problems(next)).doesNotContain("rebuild_incomplete");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void an_import_ends_the_warning_if_it_precedes_the_orders_or_the_child_ignores_them(boolean ignoresOrders)
            throws Exception {
        append(old, "c1");
        old.close();
        Fanout<Connection> fanout = deploy(
                stream -> stream.entities("order", "customer"),
                child -> ignoresOrders ? child.filter(Filter.type("customer.*")) : child);
        if (ignoresOrders) {
            append(fanout, "o1");
        }
        importCustomer(fanout);
        append(fanout, "o2");

        rebuild(fanout);
        assertThat(problems(fanout)).doesNotContain("rebuild_incomplete");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void an_old_replica_that_appends_past_a_new_stream_is_reported(boolean startsLater) throws Exception {
        Fanout<Connection> fanout = deploy(stream -> stream.entities("order", "customer"), child -> child);
        if (startsLater) {
            fanout.close();
        }
        append(startsLater ? build(shop()) : old, "o1");

        await().atMost(Engines.PATIENCE)
                .untilAsserted(() -> assertThat(old.status().problems())
                        .extracting(Status.Problem::kind, Status.Problem::subject)
                        .contains(tuple("events_not_routed", "sales")));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_source_that_is_added_after_the_backfill_is_reported_if_it_has_events(boolean hasEvents) throws Exception {
        append(old, hasEvents ? "c1" : "o1", "o2");
        Drained.await(old, Engines.PATIENCE);
        Fanout<Connection> first = deploy(stream -> stream.including("orders"), ChildSpec::fromHistory);
        drain(first);
        first.close();

        Fanout<Connection> fanout = deploy(stream -> stream.including("orders", "customers"), ChildSpec::fromHistory);

        drain(fanout);
        Gains gains = Storage.of(PostgresStore.of(pool)).gains();
        await().atMost(Engines.PATIENCE).until(() -> gains.of(List.of(CHILD)).isEmpty());
        assertThat(problems(fanout).contains("rebuild_incomplete")).isEqualTo(hasEvents);
        rebuild(fanout);
        assertThat(problems(fanout)).doesNotContain("rebuild_incomplete");
    }

    @Test
    void an_import_with_several_events_per_row_does_not_precede_itself() throws Exception {
        append(old, "c1", "o1");
        old.close();
        Fanout<Connection> fanout = deploy(stream -> stream.entities("order", "customer"), child -> child);
        List<Baseline.Row> rows = List.of(
                new Baseline.Row("c1", saved("c1").event("customer.moved", null)),
                new Baseline.Row("o1", saved("o1").event("order.paid", null)));
        fanout.rebuilds()
                .importBaseline("shop", (tx, after, limit) -> after == null ? rows : List.of(), progress -> {});

        rebuild(fanout);
        assertThat(problems(fanout)).doesNotContain("rebuild_incomplete");
    }

    @Test
    void a_type_that_has_moved_to_a_newer_stream_is_not_reported() throws Exception {
        Fanout<Connection> before =
                start(shop().child(CHILD, child -> child.of("orders").projection(new Recorder())));
        before.close();
        Fanout<Connection> fanout = start(Fanout.builder(PostgresStore.of(pool)).settings(Engines.BRISK).stream(
                        "moved", stream -> stream.entities("order"))
                .child("other", child -> child.of("moved").projection(new Recorder())));

        fanout.awaitApplied("other", append(fanout, "o1"), Engines.PATIENCE);

        assertThat(problems(fanout)).doesNotContain("events_not_routed");
    }

    private FanoutBuilder<Connection> shop() {
        return Fanout.builder(PostgresStore.of(pool)).settings(Engines.BRISK).stream(
                "orders", stream -> stream.entities("order"))
                .stream("customers", stream -> stream.entities("customer"));
    }

    private Fanout<Connection> deploy(UnaryOperator<StreamSpec> sales, UnaryOperator<ChildSpec<Connection>> options) {
        return start(shop().stream("sales", sales)
                .child(CHILD, child -> options.apply(child.of("sales").projection(new Recorder()))));
    }

    private Fanout<Connection> build(FanoutBuilder<Connection> builder) {
        Fanout<Connection> fanout = builder.build();
        engines.add(fanout);
        return fanout;
    }

    private Fanout<Connection> start(FanoutBuilder<Connection> builder) {
        Fanout<Connection> fanout = build(builder);
        fanout.start();
        return fanout;
    }

    private static Appended append(Fanout<Connection> fanout, String... ids) throws Exception {
        Appended last = null;
        for (String id : ids) {
            last = fanout.inTransaction(tx -> fanout.append(tx, saved(id)));
        }
        return last;
    }

    private static Append saved(String id) {
        String type = id.startsWith("c") ? "customer" : "order";
        return Append.to(type, id).event(type + ".saved", null);
    }

    private static void importCustomer(Fanout<Connection> fanout) throws Exception {
        fanout.rebuilds()
                .importBaseline(
                        "customers",
                        (tx, after, limit) -> after == null ? List.of(new Baseline.Row("c1", saved("c1"))) : List.of(),
                        progress -> {});
    }

    private void rebuild(Fanout<Connection> fanout) {
        drain(fanout);
        fanout.rebuilds().start(CHILD);
        assertThat(fanout.rebuilds().await(CHILD, Engines.PATIENCE, progress -> {}))
                .map(Rebuild::state)
                .contains(Rebuild.State.DONE);
    }

    private List<String> drain(Fanout<Connection> fanout) {
        Drained.await(fanout, Engines.PATIENCE);
        return received.stream().map(event -> event.entity().id()).toList();
    }

    private static String problems(Fanout<Connection> fanout) {
        return fanout.status().problems().toString();
    }
}
