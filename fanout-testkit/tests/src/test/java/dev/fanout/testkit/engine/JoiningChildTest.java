// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.ChildSpec;
import dev.fanout.DeliveryContext;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Filter;
import dev.fanout.HistoryPolicy;
import dev.fanout.Inspectable;
import dev.fanout.Outcome;
import dev.fanout.Rebuild;
import dev.fanout.Rebuilds;
import dev.fanout.Status;
import dev.fanout.TransactionalProjection;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A transactional child of products and orders, with default settings. An id that starts with p is a product's. */
@Tag("long")
class JoiningChildTest extends VirtualScene {

    private static final String CHILD = "values";

    private Function<Event, Exception> failure = event -> null;
    private Fanout<MemoryTransaction> fanout;
    private int calls;

    /** Stores the ids in the order of their commits. */
    private final class Values
            implements TransactionalProjection<MemoryTransaction>,
                    Inspectable<TransactionalProjection<MemoryTransaction>> {
        private final String key;

        Values(int generation) {
            this.key = "seen" + generation;
        }

        @Override
        public Outcome apply(Event event, MemoryTransaction tx) throws Exception {
            calls++;
            Exception thrown = failure.apply(event);
            if (thrown != null) {
                throw thrown;
            }
            tx.put(key, tx.get(key).orElse("") + " " + event.entity().id());
            return Outcome.applied();
        }

        @Override
        public void reset(MemoryTransaction tx) {
            tx.put(key, "");
        }

        @Override
        public Values open(int generation) {
            return new Values(generation);
        }

        @Override
        public void drop(int generation) {}

        @Override
        public Optional<?> read(int generation, EntityRef entity) {
            return Optional.of(generation);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"08006", "0A000", "25006", "3F000", "40001", "42P01", "53300", "55P03", "57014", "58030"})
    void a_failure_of_the_database_holds_the_partition(String state) {
        start(child -> child);
        fail("p1", new RuntimeException(new SQLException("refused: cached plan", state)));
        send("o1", "p1", "o2");
        time.pass(MINUTE.multipliedBy(14));

        assertThat(seen()).containsExactly("o1");
        assertThat(fanout.inspect().problems(fanout.status())).anySatisfy(problem -> {
            assertThat(problem.summary()).contains("product/p1 version 1");
            assertThat(problem.cause()).contains("refused");
        });

        recover();
        assertThat(seen()).containsExactly("o1", "p1", "o2");
        assertThat(warnings()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"22001, ERROR", "42703, WARNING"})
    void the_default_tenant_holds_beyond_any_limit_and_only_a_poison_event_is_an_error_at_once(
            String state, Status.Severity early) {
        start(child -> child);
        fail("p1", new SQLException("refused", state));
        send("p1", "o1");
        time.pass(SECOND.multipliedBy(3));
        assertThat(fanout.inspect().problems(fanout.status()))
                .noneMatch(problem -> problem.severity() == Status.Severity.ERROR);
        time.pass(SECOND.multipliedBy(22));
        assertThat(fanout.inspect().problems(fanout.status()))
                .extracting(Status.Problem::severity)
                .containsExactly(early);

        time.pass(HOUR);
        assertThat(seen()).isEmpty();
        assertThat(fanout.inspect().problems(fanout.status()))
                .extracting(Status.Problem::severity)
                .containsExactly(Status.Severity.ERROR);

        recover();
        assertThat(seen()).containsExactly("p1", "o1");
    }

    @Test
    void no_sample_passes_a_held_event_behind_the_failing_import_of_another_tenant() {
        start(child -> child);
        failure = event -> event.entity().id().startsWith("o") ? null : new SQLException("null value", "23502");
        sendFor("acme", ids("bad", 300));
        send("p1");
        time.pass(MINUTE.multipliedBy(10));
        send(ids("o", 10));
        time.pass(MINUTE.multipliedBy(10));

        assertThat(seen()).isEmpty();
    }

    @Test
    void a_replay_by_entity_lets_the_parent_pass() {
        fanout = Fanout.builder(connect()).stream(
                        "sales", stream -> stream.entities("product", "order").history(HistoryPolicy.latest()))
                .child(CHILD, child -> child.of("sales").transactional(new Values(0)))
                .build();
        fanout.start();
        send("o1", "p1");
        time.pass(MINUTE);
        failure = event -> event.entity().id().equals("o1") && !seen().contains("p1")
                ? new IllegalStateException("no product")
                : null;
        fanout.rebuilds().start(CHILD);
        time.pass(MINUTE);

        assertThat(seen()).containsExactly("p1", "o1");
    }

    @Test
    void the_hold_of_another_tenant_has_no_limit() {
        start(child -> child);
        failure = event -> event.entity().type().equals("product") ? new SQLException("typing error", "42703") : null;
        sendFor("acme", "p1", "o1");
        sendFor("bolt", "o2");
        time.pass(HOUR);
        assertThat(seen()).containsExactly("o2");
        assertThat(fanout.children().parked(CHILD)).isEmpty();

        recover();
        assertThat(seen()).containsExactly("o2", "p1", "o1");
        assertThat(warnings()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"joining, 23503, true", "concurrent, 42P01, false", "noRetry, 42P01, true"})
    void a_foreign_key_a_rejection_and_other_children_keep_flowing(String kind, String state, boolean warns) {
        start(child -> switch (kind) {
            case "concurrent" -> child.concurrency(2);
            case "noRetry" -> child.noRetryOn(SQLException.class);
            default -> child;
        });
        fail("p1", new SQLException("refused", state));
        sendFor("acme", "p1", "o1");
        time.pass(SECOND.multipliedBy(5));

        assertThat(seen()).containsExactly("o1");
        assertThat(warnings()).hasSize(warns ? 1 : 0);
    }

    @Test
    void a_second_entity_type_shows_that_a_child_joins_although_its_filter_suggests_one() {
        start(child -> child.filter(Filter.type("order.*")));
        fail("o1", new SQLException("refused", "42P01"));
        try (MemoryTransaction tx = database.begin()) {
            fanout.append(tx, Append.to("order", "o1").event("order.placed", null));
            fanout.append(tx, Append.to("product", "p1").event("order.line_added", null));
            tx.commit();
        }
        time.pass(MINUTE);

        assertThat(seen()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"order.*", "order.saved"})
    void a_child_of_one_entity_type_keeps_flowing_without_a_warning(String types) {
        start(child -> child.filter(Filter.type(types)));
        fail("o1", new SQLException("refused", "42P01"));
        send("o1", "p1", "o2");
        time.pass(SECOND.multipliedBy(5));

        assertThat(seen()).containsExactly("o2");
        assertThat(warnings()).isEmpty();
    }

    @Test
    void a_line_that_fails_on_its_foreign_key_succeeds_once_its_parent_has_passed_it() {
        start(child -> child);
        boolean[] hasParent = {false};
        failure = event -> {
            hasParent[0] |= event.entity().id().equals("p1");
            return hasParent[0] ? null : new SQLException("no parent", "23503");
        };
        send("o1", "p1");
        time.pass(SECOND.multipliedBy(5));

        assertThat(seen()).containsExactly("p1", "o1");
    }

    @Test
    void an_event_of_the_same_type_or_of_another_tenant_passes_without_a_warning() {
        start(child -> child);
        fail("o1", new SQLException("no parent", "23503"));
        sendFor("acme", "o1", "o2");
        sendFor("bolt", "p1");
        time.pass(MINUTE);
        recover();
        sendFor("acme", "p2");
        time.pass(MINUTE);

        assertThat(seen()).containsExactlyInAnyOrder("o1", "o2", "p1", "p2");
        assertThat(warnings()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"inPlace", "beside", "resolve"})
    void the_warning_of_a_parked_price_outlasts_a_restart_and_a_requeue(String remedy) {
        start(child -> child.noRetryOn(IllegalStateException.class));
        fail("p1", new IllegalStateException("a bug"));
        send("p1");
        time.pass(MINUTE);
        assertThat(warnings()).isEmpty();
        fanout.close();
        start(child -> child);
        send("o1", "o2");
        time.pass(MINUTE);
        recover();

        assertThat(seen()).containsExactly("o1", "o2", "p1");
        assertThat(warnings()).singleElement().satisfies(problem -> {
            assertThat(problem.cause()).contains("order/o1 version 1", "product/p1 version 1");
            assertThat(problem.remedy()).contains("fanout rebuild values", "joins(false)");
        });
        assertThat(fanout.status().isHealthy()).isTrue();

        switch (remedy) {
            case "inPlace" -> fanout.rebuilds().start(CHILD);
            case "beside" -> fanout.rebuilds().start(CHILD, Rebuilds.Option.BESIDE);
            default -> fanout.resolve("order_broken", CHILD);
        }
        send("o3");
        time.pass(MINUTE);
        assertThat(warnings()).isEmpty();
    }

    @Test
    void a_resolved_warning_returns_while_events_keep_passing() {
        start(child -> child.noRetryOn(IllegalStateException.class));
        fail("p1", new IllegalStateException("a bug"));
        send("p1", "o1");
        time.pass(MINUTE);
        fanout.resolve("order_broken", CHILD);
        time.pass(MINUTE);
        assertThat(warnings()).isEmpty();

        send("o2");
        time.pass(MINUTE);
        assertThat(warnings()).singleElement().asString().contains("order/o2");
    }

    @Test
    void a_drill_names_overlapping_transactions_and_leaves_the_warning() {
        start(child -> child);
        fail("p1", new SQLException("no parent", "23503"));
        send("p1", "o1");
        time.pass(SECOND.multipliedBy(5));
        recover();
        fanout.rebuilds().start(CHILD, Rebuilds.Option.DRILL);
        time.pass(MINUTE);

        assertThat(fanout.inspect().problems(fanout.status()).toString()).contains("overlapping transactions");
        assertThat(warnings()).hasSize(1);
    }

    @Test
    void a_repartition_that_preceded_a_strict_order_leaves_the_warning() {
        start(child -> child);
        fanout.repartition("sales", 4);
        fanout.close();
        start(ChildSpec::strictOrder);
        for (int partitions : List.of(4, 1)) {
            fanout.repartition("sales", partitions);
            send("p" + partitions, "o" + partitions);
            time.pass(MINUTE);
        }
        assertThat(fanout.inspect().problems(fanout.status()))
                .extracting(Status.Problem::kind)
                .containsExactly("order_broken");

        fanout.rebuilds().start(CHILD);
        time.pass(MINUTE);
        assertThat(warnings()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"3, 80", "1000, 1200"})
    void a_replay_keeps_the_order_across_tenants(int tenants, int events) {
        start(child -> child);
        List<String> sent = new ArrayList<>();
        for (int n = 0; n < events; n++) {
            String id = (n % 10 == 0 ? "p" : "o") + n;
            sendFor(n % 10 == 0 ? EntityRef.DEFAULT_TENANT : "tenant" + n % tenants, id);
            sent.add(id);
            time.pass(SECOND);
        }
        fanout.rebuilds().start(CHILD);
        time.pass(MINUTE);

        assertThat(seen()).isEqualTo(sent);
    }

    @Test
    void a_replay_of_one_entity_type_shares_a_delivery_context_between_the_events_of_a_tenant() {
        int[] opened = {0};
        fanout = Fanout.builder(connect()).stream("sales", stream -> stream.entities("order"))
                .deliveryContext(new DeliveryContext() {
                    @Override
                    public AutoCloseable open(String tenant) {
                        opened[0]++;
                        return () -> {};
                    }

                    @Override
                    public AutoCloseable openForReset() {
                        return () -> {};
                    }
                })
                .child(CHILD, child -> child.of("sales").transactional(new Values(0)))
                .build();
        fanout.start();
        for (int n = 0; n < 400; n++) {
            sendFor("tenant" + n % 4, "o" + n);
        }
        time.pass(MINUTE);
        opened[0] = 0;
        fanout.rebuilds().start(CHILD);
        time.pass(MINUTE);

        assertThat(seen()).hasSize(400);
        assertThat(opened[0]).isLessThan(100);
    }

    @Test
    void a_rebuild_waits_out_an_error_page_that_looks_like_a_bug() {
        start(child -> child);
        send(ids("o", 3_000));
        time.pass(MINUTE);
        calls = 0;
        failure = event -> calls > 100 ? new NumberFormatException("an error page") : null;
        fanout.rebuilds().start(CHILD);
        time.pass(SECOND.multipliedBy(72));
        assertThat(calls).isLessThan(1_000);
        assertThat(fanout.children().parked(CHILD)).isEmpty();

        failure = event -> null;
        time.pass(MINUTE);
        assertThat(fanout.rebuilds().latest(CHILD).orElseThrow().state()).isEqualTo(Rebuild.State.DONE);
        assertThat(seen()).hasSize(3_000);
    }

    /** Each call takes 50 ms. With a tenant of their own, the failing rows also fill the window. The default tenant's would hold, and its orders would wait for a held tenant. */
    @ParameterizedTest
    @CsvSource({"default, 1000, 130", "acme, 1000, 190", "acme, 5000, 190"})
    void healthy_events_pass_an_import_that_violates_a_constraint(String tenant, int rows, int least) {
        start(child -> tenant.equals(EntityRef.DEFAULT_TENANT) ? child.joins(false) : child);
        failure = event -> {
            time.pass(Duration.ofMillis(50));
            return event.entity().id().startsWith("bad") ? new SQLException("null value", "23502") : null;
        };
        sendFor(tenant, ids("bad", rows));
        for (int n = 0; n < 195; n++) {
            String id = "o" + n;
            time.schedule(Duration.ofMillis(200L * n), () -> sendFor(tenant.equals("acme") ? "bolt" : tenant, id));
        }
        time.pass(SECOND.multipliedBy(40));

        assertThat(seen()).hasSizeGreaterThanOrEqualTo(least);
        assertThat(warnings()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"p1 o1 p2 o2, 0", "p1 p1 p1 p1 p1 p1 p1 p1 p1 o1, 1"})
    void a_requeue_with_a_transaction_per_event_warns_only_if_an_event_passes(String ids, int warnings) {
        // maxAttempts refuses a projection that has generations.
        Values values = new Values(0);
        fanout = Fanout.builder(connect()).stream("sales", stream -> stream.entities("product", "order"))
                .child(
                        CHILD,
                        child -> child.of("sales")
                                .transactional((event, tx) -> values.apply(event, tx))
                                .maxAttempts(1))
                .build();
        fanout.start();
        time.pass(SECOND.multipliedBy(5));
        failure = _ -> new IllegalStateException("refused");
        send(ids.split(" ", -1));
        time.pass(MINUTE);
        assertThat(seen()).isEmpty();

        recover();

        assertThat(String.join(" ", seen()).equals(ids)).as("%s", seen()).isEqualTo(warnings == 0);
        assertThat(warnings()).hasSize(warnings);
    }

    private void start(UnaryOperator<ChildSpec<MemoryTransaction>> options) {
        fanout = Fanout.builder(connect()).stream("sales", stream -> stream.entities("product", "order"))
                .child(CHILD, child -> options.apply(child.of("sales").transactional(new Values(0))))
                .build();
        fanout.start();
        time.pass(SECOND.multipliedBy(5));
    }

    private void fail(String id, Exception exception) {
        failure = event -> event.entity().id().equals(id) ? exception : null;
    }

    private void recover() {
        failure = event -> null;
        fanout.children().requeue(CHILD);
        time.pass(MINUTE.multipliedBy(2));
    }

    private static String[] ids(String prefix, int count) {
        return IntStream.range(0, count).mapToObj(n -> prefix + n).toArray(String[]::new);
    }

    private void send(String... ids) {
        sendFor(EntityRef.DEFAULT_TENANT, ids);
    }

    private void sendFor(String tenant, String... ids) {
        try (MemoryTransaction tx = database.begin()) {
            for (String id : ids) {
                String type = id.startsWith("p") ? "product" : "order";
                fanout.append(tx, Append.to(new EntityRef(tenant, type, id)).event(type + ".saved", null));
            }
            tx.commit();
        }
    }

    private List<String> seen() {
        try (MemoryTransaction tx = database.begin()) {
            return Stream.of(tx.get("seen0").orElse("").split(" ", -1))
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
