// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.children;

import static dev.fanout.postgres.tests.kit.Engines.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.ChildSpec;
import dev.fanout.CodecException;
import dev.fanout.EntityRef;
import dev.fanout.EventType;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Filter;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Rebuild;
import dev.fanout.StartRefusedException;
import dev.fanout.Status;
import dev.fanout.Upcaster;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.postgres.tests.kit.Warnings;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Typed handlers, and the mistakes in declarations and appends that use strings. */
@FanoutTest
@Tag("long")
class TypedEventsTest {

    record Placed(String email) {}

    record Shipped(String parcel) {}

    record Unreadable(Runnable action) {}

    private static final EventType<Placed> PLACED = EventType.of("order.placed", Placed.class);
    private static final EventType<Shipped> SHIPPED = EventType.of("order.shipped", Shipped.class);
    private static final EventType<Placed> CANCELLED = EventType.deletion("order.cancelled", Placed.class);
    private static final EventType<Void> DELETED = EventType.deletionOf("order");

    private final TestDatabase database;
    private final HikariDataSource pool;
    private final List<String> seen = new CopyOnWriteArrayList<>();
    private final List<Fanout<Connection>> nodes = new ArrayList<>();

    TypedEventsTest(TestDatabase database) {
        this.database = database;
        database.reset();
        this.pool = database.pool(12);
    }

    @AfterEach
    void close() {
        nodes.forEach(Fanout::close);
        pool.close();
    }

    @Test
    void a_deletion_of_no_entity_type_of_the_stream_causes_a_warning() {
        try (Warnings warnings = new Warnings()) {
            Fanout.builder(PostgresStore.of(pool)).stream("orders", s -> s.entities("order"))
                    .child(
                            "view",
                            c -> c.of("orders")
                                    .on(DELETED, (none, event) -> {})
                                    .on(EventType.deletion("basket.deleted", Void.class), (none, event) -> {})
                                    .on(EventType.deletionOf("order.deleted"), (none, event) -> {}))
                    .build()
                    .close();

            assertThat(warnings.lines())
                    .filteredOn(line -> line.contains("deletionOf"))
                    .singleElement()
                    .asString()
                    .contains("deletionOf(\"order.deleted\")", "[order]");
        }
    }

    @Test
    @Tag("sample")
    void events_and_tombstones_reach_the_handler_of_their_type() throws Exception {
        var fanout = start(mail(c -> both(c).on(CANCELLED, (order, event) -> seen.add(order.email() + event.deleted()))
                .on(DELETED, (none, event) -> seen.add("erased " + event.erased()))));

        append(
                fanout,
                placed("a")
                        .event("order.paid", 1)
                        .event(SHIPPED, new Shipped("p"))
                        .event(CANCELLED, new Placed("c")));
        append(fanout, placed("b").deleted());
        awaitSeen("a", "p", "ctrue", "b", "erased false");

        seen.clear();
        fanout.erase(EntityRef.of("order", "a"));
        awaitSeen("erased true");
        assertThatThrownBy(() -> fanout.rebuilds().start("mail")).hasMessageContaining("onReset(..)");
    }

    @Test
    void a_transactional_handler_is_rolled_back_and_rebuilt() throws Exception {
        database.execute("create table mails (email text)");
        AtomicBoolean fails = new AtomicBoolean(true);
        var fanout = start(mail(c -> c.onReset(TypedEventsTest::deleteMails)
                .transactionPerEvent()
                .on(PLACED, (placed, event, tx) -> {
                    try (PreparedStatement insert = tx.prepareStatement("insert into mails values (?)")) {
                        insert.setString(1, placed.email() + " " + event.replayed());
                        insert.execute();
                    }
                    if (fails.getAndSet(false)) {
                        throw new SQLException("the first attempt fails");
                    }
                })));

        append(fanout, placed("a"));
        await().atMost(PATIENCE).until(() -> database.column("select email from mails"), List.of("a false")::equals);
        rebuild(fanout);

        assertThat(database.column("select email from mails")).containsExactly("a true");
    }

    @Test
    void an_erasure_without_a_handler_shows_until_a_rebuild_with_one() throws Exception {
        var old = start(mail(this::onPlaced));
        old.children()
                .attach(ChildSpec.<Connection>named("late")
                        .on(PLACED, (placed, event, tx) -> {})
                        .of("orders"));
        old.awaitApplied(old.inTransaction(tx -> old.append(tx, placed("a"))), PATIENCE);
        append(old, placed("b"));
        awaitSeen("a", "b");
        old.erase(EntityRef.of("order", "a"));
        await().atMost(PATIENCE)
                .until(() -> unhandled(old), List.of("late:order.deleted", "mail:order.deleted")::equals);
        old.close();

        var next = start(mail(c -> onPlaced(c).on(DELETED, (none, event) -> {}).onReset(seen::clear)));
        assertThat(unhandled(next)).contains("mail:order.deleted");
        rebuild(next);

        assertThat(seen).containsExactly("b");
        await().atMost(PATIENCE).until(() -> unhandled(next), List.of("late:order.deleted")::equals);
    }

    @Test
    void a_rolling_deploy_that_adds_a_type_loses_nothing() throws Exception {
        append(start(mail(this::onPlaced)), placed("a"));
        awaitSeen("a");

        var next = build(mail(this::both));
        append(next, placed("b").event(SHIPPED, new Shipped("p")));
        next.start();

        awaitSeen("a", "b", "p");
    }

    @Test
    void a_child_that_moves_to_handlers_keeps_its_position() throws Exception {
        var old = start(mail(c -> c.fromBeginning().projection(event -> {
            if (PLACED.matches(event)) {
                seen.add(PLACED.decode(event).email());
            }
            return Outcome.applied();
        })));
        append(old, placed("a"));
        awaitSeen("a");

        var next = start(mail(c -> onPlaced(c).fromBeginning()));
        append(next, placed("b").event(SHIPPED, new Shipped("p")));
        old.close();
        append(next, placed("c").event(SHIPPED, new Shipped("q")).event(PLACED, new Placed("d")));

        awaitSeen("a", "b", "c", "d");
        assertThat(next.children().list()).noneMatch(child -> child.needsRebuild());
    }

    @Test
    void handlers_combine_with_upcasters_filters_and_latest_only() throws Exception {
        var fanout = start(mail(c -> onPlaced(
                                c.filter(Filter.anyType().where("payload.email").in("a", "b", "c")))
                        .filter("not-c")
                        .latestOnly())
                .filter("not-c", event -> !PLACED.decode(event).email().equals("c"))
                .upcaster(Upcaster.ofMap(PLACED.name(), 1, json -> json.put("email", json.remove("to")))));

        append(
                fanout,
                placed("a").event(PLACED, new Placed("c"), new Placed("d")).event(SHIPPED, new Shipped("p")));
        awaitSeen("a");
        append(
                fanout,
                Append.to("order", "b").event(PLACED.name(), Map.of("to", "b")).revision(1));

        awaitSeen("a", "b");
    }

    @Test
    void build_and_attach_refuse_handlers_that_cannot_work() {
        Map<String, UnaryOperator<ChildSpec<Connection>>> mistakes = Map.of(
                "two handlers of 'order.placed'",
                        c -> onPlaced(c).on(EventType.of("order.placed", Shipped.class), (value, event) -> {}),
                "cannot read 'order.odd'",
                        c -> c.on(EventType.of("order.odd", Unreadable.class), (value, event, tx) -> {}),
                "Filter.anyType()", c -> onPlaced(c).filter(Filter.of(SHIPPED)),
                "but no handler", c -> c.onReset(seen::clear));
        var fanout = build(builder());

        mistakes.forEach((message, spec) -> {
            assertThatThrownBy(mail(spec)::build)
                    .isInstanceOf(StartRefusedException.class)
                    .hasMessageContaining(message);
            ChildSpec<Connection> child = spec.apply(ChildSpec.named("mail")).of("orders");
            assertThatThrownBy(() -> fanout.children().attach(child)).hasMessageContaining(message);
        });
        assertThat(fanout.children().list()).isEmpty();
    }

    @Test
    void an_event_type_in_place_of_a_filter_function_names_the_remedy() {
        var fanout = build(mail(ChildSpec::queue));

        for (String type : List.of("order.placed", "order.*")) {
            assertThatThrownBy(() -> mail(c -> c.queue().filter(type)).build()).hasMessageContaining("Filter.type(");
            assertThatThrownBy(() -> fanout.queue("mail")
                            .register(InstanceSpec.of("acme", "a").filter(type)))
                    .hasMessageContaining("Filter.type(");
        }
    }

    @Test
    void json_text_in_place_of_an_object_names_the_remedy() throws Exception {
        var fanout = start(mail(c -> onPlaced(c).noRetryOn(CodecException.class)));

        append(fanout, Append.to("order", "a").event("order.placed", "\n {\"email\": \"a\"}"));

        await().atMost(PATIENCE).until(() -> !fanout.children().parked("mail").isEmpty());
        assertThat(fanout.children().parked("mail").get(0).cause()).contains("eventJson");
    }

    private ChildSpec<Connection> onPlaced(ChildSpec<Connection> child) {
        return child.on(PLACED, (placed, event) -> seen.add(placed.email()));
    }

    private ChildSpec<Connection> both(ChildSpec<Connection> child) {
        return onPlaced(child).on(SHIPPED, (shipped, event) -> seen.add(shipped.parcel()));
    }

    private FanoutBuilder<Connection> builder() {
        return Fanout.builder(PostgresStore.of(pool)).settings(Engines.BRISK.leaseLength(PATIENCE.dividedBy(3))).stream(
                "orders", s -> s.entities("order"));
    }

    private FanoutBuilder<Connection> mail(UnaryOperator<ChildSpec<Connection>> spec) {
        return builder().child("mail", c -> spec.apply(c.of("orders")));
    }

    private Fanout<Connection> build(FanoutBuilder<Connection> builder) {
        Fanout<Connection> fanout = builder.build();
        nodes.add(fanout);
        return fanout;
    }

    private Fanout<Connection> start(FanoutBuilder<Connection> builder) {
        Fanout<Connection> fanout = build(builder);
        fanout.start();
        return fanout;
    }

    private void awaitSeen(String... values) {
        await().atMost(PATIENCE).untilAsserted(() -> assertThat(seen).containsExactly(values));
    }

    private static Append placed(String id) {
        return Append.to("order", id).event(PLACED, new Placed(id));
    }

    private static void append(Fanout<Connection> fanout, Append append) throws Exception {
        fanout.inTransaction(tx -> fanout.append(tx, append));
    }

    private static void deleteMails(Connection tx) throws SQLException {
        try (Statement statement = tx.createStatement()) {
            statement.execute("delete from mails");
        }
    }

    private static void rebuild(Fanout<Connection> fanout) {
        fanout.rebuilds().start("mail");
        assertThat(fanout.rebuilds().await("mail", PATIENCE, progress -> {}))
                .map(Rebuild::state)
                .contains(Rebuild.State.DONE);
    }

    private static List<String> unhandled(Fanout<Connection> fanout) {
        return fanout.status().problems().stream()
                .filter(problem -> problem.kind().equals("erasure_unhandled"))
                .map(Status.Problem::subject)
                .sorted()
                .toList();
    }
}
