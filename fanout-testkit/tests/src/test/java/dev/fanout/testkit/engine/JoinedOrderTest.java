// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.Append;
import dev.fanout.ChildSpec;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Filter;
import dev.fanout.HandlerTimeoutException;
import dev.fanout.Outcome;
import dev.fanout.Settings;
import dev.fanout.StartRefusedException;
import dev.fanout.Status;
import dev.fanout.StreamSpec;
import dev.fanout.TransactionalProjection;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.io.EOFException;
import java.net.SocketTimeoutException;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What makes a transactional child keep its order across entity types and tenants. An id that starts with p is a product's. */
@Tag("long")
class JoinedOrderTest extends VirtualScene {

    private static final String CHILD = "values";
    private static final String DEFAULT = EntityRef.DEFAULT_TENANT;

    private final List<String> sent = new ArrayList<>();
    private Function<Event, Exception> failure = event -> null;
    private Settings settings = Settings.defaults();
    private UnaryOperator<StreamSpec> sales = stream -> stream.entities("product", "order");
    private Fanout<MemoryTransaction> fanout;

    /** Stores the ids in the order of their commits. */
    private final class Values implements TransactionalProjection<MemoryTransaction> {
        @Override
        public Outcome apply(Event event, MemoryTransaction tx) throws Exception {
            Exception thrown = failure.apply(event);
            if (thrown != null) {
                throw thrown;
            }
            tx.put("seen", tx.get("seen").orElse("") + " " + event.entity().id());
            return Outcome.applied();
        }

        @Override
        public void reset(MemoryTransaction tx) {
            tx.put("seen", "");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"statement", "pool", "lostConnection", "http"})
    void any_timeout_holds_its_tenant(String kind) {
        start(child -> child);
        fail(
                "p1",
                switch (kind) {
                    case "statement" -> timedOut(new SQLException("I/O error", "08006", new SocketTimeoutException()));
                    case "pool" -> new RuntimeException(new SQLTransientConnectionException("request timed out"));
                    case "lostConnection" -> timedOut(new SQLException("I/O error", "08006", new EOFException()));
                    default -> timedOut(new SocketTimeoutException());
                });
        send("acme", "p1", "o1");
        time.pass(MINUTE);

        assertThat(seen()).isEmpty();
        assertThat(warnings()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"default, inferred", "catalogue, true"})
    void tenants_keep_their_order_with_a_shared_catalogue_after_a_migration(String catalogue, String joins) {
        start(declared(joins));

        catchUpAfterMigration(catalogue);

        assertThat(seen()).isEqualTo(sent);
        assertThat(warnings()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"noDefaultTenant", "declared", "oneEntityType", "defaultFiltered", "twoPartitions"})
    void tenants_take_turns_in_any_other_child(String kind) {
        if (kind.equals("twoPartitions")) {
            sales = stream ->
                    stream.entities("product", "order").partitions(2).partitioner(StreamSpec.Partitioner.TENANT);
        }
        start(child -> switch (kind) {
            case "declared" -> child.joins(false);
            case "defaultFiltered" -> child.filter(Filter.type("product.saved", "order.saved"));
            case "oneEntityType" -> child.filter(Filter.type("order.*"));
            default -> child;
        });
        fanout.children().pause(CHILD);
        time.pass(MINUTE);
        String first = kind.equals("noDefaultTenant") || kind.equals("defaultFiltered") ? "catalogue" : DEFAULT;
        if (kind.equals("defaultFiltered")) {
            append(Append.to("product", "p-filtered").event("product.viewed", null));
        }
        send(first, "p0");
        send(first, ids("o", 100));
        Stream.of("a", "b", "c", "d").forEach(tenant -> send(tenant, ids("o-" + tenant, 3)));

        fanout.children().resume(CHILD);
        time.pass(MINUTE);

        assertThat(seen().subList(0, seen().indexOf("o99"))).anyMatch(id -> id.startsWith("o-"));
    }

    /** The reader passes the import for the sake of the other tenant before it meets the price. */
    @ParameterizedTest
    @ValueSource(ints = {5, 20, 50, 400})
    void a_price_waits_for_the_orders_that_the_reader_has_skipped(int slowCalls) {
        int[] calls = {0};
        settings = settings.slabRecords(64);
        start(child -> child);
        failure = event -> {
            time.pass(Duration.ofMillis(calls[0]++ < slowCalls ? 200 : 0));
            return null;
        };
        send("acme", ids("o", 400));
        send("bolt", "o-bolt");
        send(DEFAULT, "p1");
        send("bolt", "o-late");
        time.pass(MINUTE.multipliedBy(3));

        assertThat(seen()).hasSize(403).endsWith("p1", "o-late");
    }

    /** The event types suggest one entity type, and the reader skips the only event of another with its tenant's import. */
    @ParameterizedTest
    @CsvSource({"default, bolt", "acme, default"})
    void an_order_waits_for_a_price_that_the_reader_has_skipped(String importing, String other) {
        startSlowWithImport(importing);
        append(Append.to(new EntityRef(importing, "product", "p1")).event("order.priced", null));
        send(other, "o-late");
        time.pass(MINUTE.multipliedBy(3));

        assertThat(seen()).hasSize(402).endsWith("p1", "o-late");
    }

    @Test
    void tenants_still_take_turns_if_the_filter_rejects_the_skipped_event_of_another_type() {
        startSlowWithImport(DEFAULT);
        send(DEFAULT, "p1");
        send("bolt", "o-late");
        time.pass(MINUTE.multipliedBy(3));

        assertThat(seen()).hasSize(401).containsSubsequence("o-late", "o200");
    }

    @Test
    void a_skipped_event_that_a_function_rejects_lets_no_failure_hold_the_partition() {
        startSlowWithImport(DEFAULT, child -> child.filter("orders"));
        Function<Event, Exception> slow = failure;
        failure = event -> event.entity().id().equals("o350") ? new IllegalStateException("a bug") : slow.apply(event);
        append(Append.to("product", "p1").event("order.priced", null));
        send("bolt", "o-late");
        time.pass(MINUTE.multipliedBy(3));

        assertThat(seen()).hasSize(400).contains("o-late").doesNotContain("o350");
    }

    private void startSlowWithImport(String tenant) {
        startSlowWithImport(tenant, child -> child);
    }

    private void startSlowWithImport(String tenant, UnaryOperator<ChildSpec<MemoryTransaction>> options) {
        settings = settings.slabRecords(64);
        start(child -> options.apply(child.filter(Filter.type("order.*"))));
        failure = _ -> {
            time.pass(Duration.ofMillis(200));
            return null;
        };
        fanout.children().pause(CHILD);
        time.pass(MINUTE);
        send("carl", "o-first");
        send(tenant, ids("o", 399));
        fanout.children().resume(CHILD);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void orders_that_pass_a_price_that_an_earlier_process_has_parked_leave_the_warning(boolean includes) {
        sales = includes ? stream -> stream.entities("order").including("prices") : sales;
        UnaryOperator<ChildSpec<MemoryTransaction>> options = child ->
                (includes ? child : child.filter(Filter.type("order.*"))).noRetryOn(IllegalStateException.class);
        start(options);
        fail("p1", new IllegalStateException("a bug"));
        append(Append.to("product", "p1").event("order.priced", null));
        time.pass(MINUTE);
        fanout.close();

        failure = event -> null;
        start(options);
        send(DEFAULT, ids("o", 10));
        time.pass(MINUTE);
        fanout.children().requeue(CHILD);
        time.pass(MINUTE);

        assertThat(seen()).hasSize(11).endsWith("p1");
        assertThat(warnings()).singleElement().asString().contains("product/p1");
    }

    @Test
    void orders_that_pass_a_failing_import_of_orders_leave_no_warning() {
        start(child -> child);
        send(DEFAULT, "p1");
        time.pass(MINUTE);
        failure = event -> event.entity().id().startsWith("o-bad") ? new SQLException("null value", "23502") : null;

        send("acme", ids("o-bad", 300));
        send("bolt", ids("o", 10));
        time.pass(MINUTE.multipliedBy(2));

        assertThat(seen()).hasSize(11);
        assertThat(warnings()).isEmpty();
    }

    @Test
    void a_declared_join_holds_whatever_the_names_suggest() {
        start(child -> child.filter(Filter.type("order.*")).joins(true));
        fail("o1", new SQLException("refused", "42P01"));
        send(DEFAULT, "o1", "o2");
        time.pass(MINUTE);

        assertThat(seen()).isEmpty();
    }

    @Test
    void a_child_that_joins_nothing_keeps_flowing_and_loses_its_stored_warning() {
        start(child -> child);
        fail("p1", new SQLException("no parent", "23503"));
        send("acme", "p1", "o1");
        time.pass(MINUTE);
        assertThat(warnings().get(0).remedy())
                .startsWith("Run `fanout rebuild values`")
                .contains("joins(false)");
        fanout.close();

        start(declared("false"));
        assertThat(warnings()).isEmpty();

        fail("p2", new SQLException("refused", "42P01"));
        send(DEFAULT, "p2", "o2");
        time.pass(SECOND.multipliedBy(5));
        assertThat(seen()).contains("o2");
        assertThat(warnings()).isEmpty();
    }

    @Test
    void a_child_that_joins_nothing_is_still_rebuilt_in_order() {
        start(declared("false"));
        catchUpAfterMigration(DEFAULT);

        fanout.rebuilds().start(CHILD);
        time.pass(MINUTE);

        assertThat(seen()).isEqualTo(sent);
    }

    /** The order o1 stands for a line, and the product p1 for the row that its foreign key needs. */
    @Test
    void the_remedy_leads_to_an_ordered_model_although_a_line_precedes_its_parent() {
        start(child -> child);
        failure = event -> event.entity().id().equals("o1") && !seen().contains("p1")
                ? new SQLException("no parent", "23503")
                : null;
        send(DEFAULT, "o1", "p1", "p2");
        time.pass(MINUTE);
        assertThat(warnings().get(0).remedy()).contains("foreign key", "insert the missing row");

        failure = event -> null;
        fanout.rebuilds().start(CHILD);
        time.pass(MINUTE);

        assertThat(seen()).isEqualTo(sent);
        assertThat(fanout.inspect().problems(fanout.status())).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "plain, has no transaction",
        "concurrent, joins(true) and concurrency 2",
        "latest, joins(true) and latestOnly()",
        "spread, or remove joins(true)",
        "strict, strictOrder() and joins(false)"
    })
    void a_contradiction_is_refused(String kind, String message) {
        sales = kind.equals("spread") ? stream -> stream.entities("order").partitions(2) : sales;

        assertThatThrownBy(() -> start(child -> switch (kind) {
                    case "plain" ->
                        ChildSpec.<MemoryTransaction>named(CHILD)
                                .of("sales")
                                .projection(event -> Outcome.applied())
                                .joins(true);
                    case "concurrent" -> child.joins(true).concurrency(2);
                    case "latest" -> child.joins(true).latestOnly();
                    case "strict" -> child.joins(false).strictOrder();
                    default -> child.joins(true);
                }))
                .isInstanceOf(StartRefusedException.class)
                .hasMessageContaining(message);
    }

    private void catchUpAfterMigration(String catalogue) {
        failure = event -> new SQLException("no table", "42P01");
        for (int n = 0; n < 90; n++) {
            send(n % 9 == 0 ? catalogue : "tenant" + n % 3, (n % 9 == 0 ? "p" : "o") + n);
            time.pass(Duration.ofMillis(55));
        }
        failure = event -> null;
        time.pass(MINUTE.multipliedBy(2));
    }

    private static UnaryOperator<ChildSpec<MemoryTransaction>> declared(String joins) {
        return child -> joins.equals("inferred") ? child : child.joins(Boolean.parseBoolean(joins));
    }

    private void start(UnaryOperator<ChildSpec<MemoryTransaction>> options) {
        FanoutBuilder<MemoryTransaction> builder = Fanout.builder(connect())
                .settings(settings)
                .filter("orders", event -> event.entity().type().equals("order"));
        if (!sales.apply(StreamSpec.named("sales")).included().isEmpty()) {
            builder = builder.stream("prices", stream -> stream.entities("product"));
        }
        fanout = builder.stream("sales", sales)
                .child(CHILD, child -> options.apply(child.of("sales").transactional(new Values())))
                .build();
        fanout.start();
        time.pass(SECOND.multipliedBy(5));
    }

    private static Exception timedOut(Exception cause) {
        return new HandlerTimeoutException(MINUTE, cause);
    }

    private void fail(String id, Exception exception) {
        failure = event -> event.entity().id().equals(id) ? exception : null;
    }

    private static String[] ids(String prefix, int count) {
        return Stream.iterate(0, n -> n + 1).limit(count).map(n -> prefix + n).toArray(String[]::new);
    }

    private void send(String tenant, String... ids) {
        for (String id : ids) {
            String type = id.startsWith("p") ? "product" : "order";
            append(Append.to(new EntityRef(tenant, type, id)).event(type + ".saved", null));
        }
    }

    private void append(Append append) {
        try (MemoryTransaction tx = database.begin()) {
            fanout.append(tx, append);
            tx.commit();
        }
        sent.add(append.entity().id());
    }

    private List<String> seen() {
        try (MemoryTransaction tx = database.begin()) {
            return Stream.of(tx.get("seen").orElse("").split(" ", -1))
                    .filter(id -> !id.isEmpty())
                    .toList();
        }
    }

    private List<Status.Problem> warnings() {
        return fanout.status().problems().stream()
                .filter(problem -> problem.kind().equals("order_broken"))
                .toList();
    }
}
