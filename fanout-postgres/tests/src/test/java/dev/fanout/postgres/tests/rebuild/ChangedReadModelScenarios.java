// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.rebuild;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Append;
import dev.fanout.ChildSpec;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Filter;
import dev.fanout.Generations;
import dev.fanout.HistoryPolicy;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Rebuild;
import dev.fanout.Rebuilds.Option;
import dev.fanout.Status.Problem;
import dev.fanout.StreamSpec;
import dev.fanout.Upcaster;
import dev.fanout.internal.store.Gains;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.topology.DeclaredFilter;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.Drained;
import java.io.IOException;
import java.net.ConnectException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Changes a {@code fromHistory} child from release to release. An event is written as {@code entity type.verb:id}. */
abstract class ChangedReadModelScenarios<T> {

    private static final String CHILD = "model";
    static final UnaryOperator<StreamSpec> ORDERS = stream -> stream.including("orders");
    static final UnaryOperator<StreamSpec> BOTH = stream -> stream.including("orders", "customers");

    private final List<Fanout<T>> engines = new ArrayList<>();
    private final Map<Integer, List<String>> rows = new ConcurrentHashMap<>();
    private final AtomicInteger failures = new AtomicInteger();
    private volatile boolean failing;
    private volatile boolean parks;
    private volatile boolean unreachable;
    /** The id of the entity whose events succeed even while the model is unreachable. */
    private volatile String spared = "";

    private Storage<T> store;
    private Fanout<T> node;

    final ChildSpec<T> plain = ChildSpec.<T>named(CHILD).of("sales").projection(new Model(0));
    final ChildSpec<T> placed = plain.fromHistory().filter(Filter.type("order.placed"));
    final ChildSpec<T> cancelled = plain.fromHistory().filter(Filter.type("order.placed", "order.cancelled"));

    abstract Storage<T> connect();

    private final class Model implements Projection, Generations<Model> {
        private final List<String> own;

        Model(int generation) {
            this.own = rows.computeIfAbsent(generation, no -> new CopyOnWriteArrayList<>());
        }

        @Override
        public Outcome apply(Event event) throws IOException {
            if (failing) {
                failures.incrementAndGet();
                throw new IOException("the table is missing");
            }
            if (parks) {
                return Outcome.park("the order is invalid");
            }
            if (unreachable && !event.entity().id().equals(spared)) {
                failures.incrementAndGet();
                throw new ConnectException("connection refused");
            }
            own.add(event.type() + ":" + event.entity().id());
            return Outcome.applied();
        }

        @Override
        public Model open(int generation) {
            return new Model(generation);
        }

        @Override
        public void reset() {
            own.clear();
        }
    }

    @AfterEach
    void stop() {
        engines.forEach(Fanout::close);
        engines.clear();
    }

    @Test
    void an_added_event_type_is_reported_and_a_rebuild_corrects_the_rows() throws Exception {
        deploy(ORDERS, placed);
        append("order.placed:1", "order.placed:2", "order.cancelled:1", "order.noted:2");

        deploy(ORDERS, cancelled);
        assertThat(reports(cancelled)).singleElement().satisfies(problem -> {
            assertThat(problem.cause()).contains("[order.cancelled]");
            assertThat(problem.remedy()).contains("`fanout rebuild model`");
        });
        assertThat(rows.get(0)).containsExactly("order.placed:1", "order.placed:2");

        rebuild();
        assertThat(rows.get(0)).containsExactly("order.placed:1", "order.placed:2", "order.cancelled:1");
        deploy(ORDERS, cancelled);
        assertThat(reports(cancelled)).isEmpty();
    }

    @Test
    void a_type_that_arrives_with_its_method_is_not_reported() throws Exception {
        deploy(ORDERS, placed);
        append("order.placed:1", "order.noted:1");
        stop();

        build(shop(ORDERS), cancelled);
        appendOnly("order.cancelled:1");
        node.start();

        assertThat(reports(cancelled)).isEmpty();
        assertThat(rows.get(0)).containsExactly("order.placed:1", "order.cancelled:1");
    }

    @Test
    void a_renamed_type_is_not_reported() throws Exception {
        deploy(ORDERS, placed);
        append("order.placed:1");
        stop();

        ChildSpec<T> renamed = plain.fromHistory().filter(Filter.type("order.opened"));
        build(shop(ORDERS).upcaster(Upcaster.rename("order.placed", 1, "order.opened", 1)), renamed)
                .start();

        assertThat(reports(renamed)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_lagging_child_is_reported_only_for_events_that_it_has_passed(boolean hasPassed) throws Exception {
        deploy(ORDERS, placed);
        append(hasPassed ? "order.cancelled:1" : "order.placed:1");
        stop();
        build(shop(ORDERS)).start();
        appendOnly("order.cancelled:2");
        awaitPublished();
        stop();
        build(shop(ORDERS));
        appendOnly("order.cancelled:3");

        deploy(ORDERS, cancelled);

        assertThat(reports(cancelled)).hasSize(hasPassed ? 1 : 0);
        assertThat(rows.get(0)).contains("order.cancelled:2", "order.cancelled:3");
    }

    @Test
    void a_rollback_keeps_the_gain_and_an_accepted_gap_is_not_reported_again() throws Exception {
        deploy(ORDERS, placed);
        append("order.cancelled:1");
        stop();
        build(shop(ORDERS), cancelled);

        deploy(ORDERS, placed);
        assertThat(reports(placed)).isEmpty();
        deploy(ORDERS, cancelled);
        assertThat(reports(cancelled)).hasSize(1);

        node.resolve("rebuild_incomplete", CHILD);
        deploy(ORDERS, placed);
        deploy(ORDERS, cancelled);
        assertThat(gains()).as("a filter that returns is no gain").isEmpty();
        ChildSpec<T> wider = plain.fromHistory().filter(Filter.type("order.*"));
        deploy(ORDERS, wider);
        assertThat(reports(wider)).isEmpty();
    }

    @Test
    void a_type_of_a_release_that_never_ran_is_reported_once_a_later_release_accepts_it() throws Exception {
        deploy(ORDERS, placed);
        append("order.cancelled:1");
        stop();
        build(shop(ORDERS), cancelled);
        ChildSpec<T> other = plain.fromHistory().filter(Filter.type("order.placed", "order.paid"));
        deploy(ORDERS, other);
        assertThat(reports(other)).isEmpty();

        deploy(ORDERS, cancelled);
        assertThat(reports(cancelled)).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"appender first", "failed starts", "running"})
    void an_added_source_is_reported_whichever_process_declares_it(String how) throws Exception {
        ChildSpec<T> all = plain.fromHistory();
        deploy(ORDERS, all);
        append("customer.saved:1", "order.placed:1");

        switch (how) {
            case "appender first" -> build(shop(BOTH));
            case "failed starts" -> {
                build(shop(BOTH), all).close();
                build(shop(BOTH), all).close();
            }
            default -> engines.add(shop(BOTH).build());
        }
        if (!how.equals("running")) {
            deploy(BOTH, all);
        }

        assertThat(reports(all)).singleElement().asString().contains("[customer.saved]");
        rebuild();
        assertThat(rows.get(0)).containsExactly("customer.saved:1", "order.placed:1");
        assertThat(reports(all)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void only_the_sibling_that_accepts_an_added_entity_type_is_reported(boolean includes) throws Exception {
        UnaryOperator<StreamSpec> before = includes ? ORDERS : stream -> stream.entities("order");
        UnaryOperator<StreamSpec> after = includes ? BOTH : stream -> stream.entities("order", "customer");
        ChildSpec<T> sibling = ChildSpec.<T>named("sibling")
                .of("sales")
                .fromHistory()
                .filter(Filter.type("order.placed"))
                .projection(event -> Outcome.applied());
        build(shop(before).child("sibling", spec -> sibling), placed).start();
        append("customer.saved:1", "order.placed:1");
        stop();

        ChildSpec<T> joined = plain.fromHistory().filter(Filter.type("order.placed", "customer.saved"));
        build(shop(after).child("sibling", spec -> sibling), joined).start();
        reports(sibling);
        assertThat(reports(joined)).singleElement().satisfies(problem -> {
            assertThat(problem.subject()).isEqualTo(CHILD);
            assertThat(problem.remedy().contains("including(")).isEqualTo(!includes);
        });

        deploy(stream -> after.apply(stream).including("orders", "customers"), joined);
        rebuild();
        assertThat(rows.get(0)).containsExactly("customer.saved:1", "order.placed:1");
        assertThat(reports(joined)).isEmpty();
    }

    @Test
    void a_child_that_was_detached_during_its_backfill_is_reported() throws Exception {
        build(shop(ORDERS)).start();
        append("order.placed:1", "order.placed:2");
        stop();
        failing = true;
        build(shop(ORDERS), placed).start();
        await().atMost(Engines.PATIENCE).until(() -> failures.get() > 0);
        stop();
        build(shop(ORDERS)).children().detach(CHILD);
        failing = false;

        deploy(ORDERS, placed);
        node.children().attach(CHILD);
        append("order.placed:3");

        assertThat(reports(placed)).singleElement().asString().contains("[order.placed]");
        rebuild();
        assertThat(rows.get(0)).containsExactly("order.placed:1", "order.placed:2", "order.placed:3");
        assertThat(reports(placed)).isEmpty();
    }

    @Test
    void a_type_that_is_added_before_the_backfill_has_passed_an_event_is_not_reported() throws Exception {
        failFirstDeploy("order.cancelled:1", "order.placed:1", "order.cancelled:2");

        deploy(ORDERS, cancelled);

        assertThat(reports(cancelled)).isEmpty();
        assertThat(rows.get(0)).containsExactly("order.cancelled:1", "order.placed:1", "order.cancelled:2");
    }

    @Test
    void a_type_whose_events_a_begun_backfill_has_yet_to_reach_is_not_reported() throws Exception {
        spared = "1";
        failFirstDeploy("order.placed:1", "order.placed:2", "order.cancelled:2");
        assertThat(rows.get(0)).containsExactly("order.placed:1");

        deploy(ORDERS, cancelled);

        assertThat(reports(cancelled)).isEmpty();
        assertThat(rows.get(0)).containsExactly("order.placed:1", "order.placed:2", "order.cancelled:2");
    }

    @Test
    void erased_events_are_not_reported() throws Exception {
        deploy(ORDERS, placed);
        append("order.placed:1");
        node.erase(new EntityRef(EntityRef.DEFAULT_TENANT, "order", "1"));
        append();

        ChildSpec<T> deleted = plain.fromHistory().filter(Filter.type("order.placed", "order.deleted"));
        deploy(ORDERS, deleted);

        assertThat(reports(deleted)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void an_event_that_was_parked_at_the_change_is_not_reported(boolean requeuedBeforeCheck) throws Exception {
        deploy(ORDERS, placed);
        parks = true;
        appendOnly("order.placed:1");
        await().atMost(Engines.PATIENCE)
                .until(() -> !node.children().parked(CHILD).isEmpty());
        appendOnly("order.cancelled:1");
        await().atMost(Engines.PATIENCE)
                .until(() -> node.children().parked(CHILD).get(0).waiting() == 2);
        parks = false;
        stop();

        ChildSpec<T> unchecked = plain.filter(Filter.type("order.placed", "order.cancelled"));
        build(shop(ORDERS), requeuedBeforeCheck ? unchecked : cancelled).start();
        await().atMost(Engines.PATIENCE).until(() -> gains().isEmpty() != requeuedBeforeCheck);
        node.children().requeue(CHILD);
        await().atMost(Engines.PATIENCE)
                .until(() -> node.children().parked(CHILD).isEmpty());
        deploy(ORDERS, cancelled);

        assertThat(reports(cancelled)).isEmpty();
        assertThat(rows.get(0)).containsExactly("order.placed:1", "order.cancelled:1");
    }

    @Test
    void an_accepted_loss_is_not_reported_after_a_reattachment() throws Exception {
        deploy(ORDERS, cancelled);
        deploy(ORDERS, placed);
        append("order.cancelled:1");
        deploy(ORDERS, cancelled);
        await().atMost(Engines.PATIENCE)
                .until(() -> store.attachments().all().get(0).needsRebuild());
        node.resolve("needs_rebuild", CHILD);

        node.children().detach(CHILD);
        node.children().attach(CHILD);

        assertThat(reports(cancelled)).isEmpty();
    }

    @Test
    void a_rebuild_under_a_new_name_ends_the_report() throws Exception {
        deploy(ORDERS, placed);
        append("order.cancelled:1");
        deploy(ORDERS, cancelled);
        assertThat(reports(cancelled)).hasSize(1);
        stop();

        build(shop(ORDERS)
                        .child(
                                "renamed",
                                spec -> spec.of("sales")
                                        .renamedFrom(CHILD)
                                        .fromHistory()
                                        .filter(Filter.type("order.placed", "order.cancelled"))
                                        .projection(new Model(0))))
                .start();
        assertThat(incomplete()).hasSize(1);
        node.rebuilds().start("renamed");
        node.rebuilds().await("renamed", Engines.PATIENCE, progress -> {});

        assertThat(incomplete()).isEmpty();
        assertThat(rows.get(0)).containsExactly("order.cancelled:1");
    }

    @Test
    void a_type_that_an_unfinished_backfill_has_passed_is_reported() throws Exception {
        spared = "1";
        failFirstDeploy("order.cancelled:1", "order.placed:1", "order.placed:2");

        deploy(ORDERS, cancelled);

        assertThat(reports(cancelled)).singleElement().asString().contains("[order.cancelled]");
        assertThat(rows.get(0)).doesNotContain("order.cancelled:1");
    }

    @Test
    void a_type_that_is_added_while_the_child_is_detached_is_not_reported_for_events_that_arrive_live()
            throws Exception {
        deploy(ORDERS, placed);
        stop();
        build(shop(ORDERS), placed).rebuilds().start(CHILD);
        node.children().detach(CHILD);
        appendOnly("order.cancelled:1");

        build(shop(ORDERS), cancelled).children().attach(CHILD);
        // A node without the child publishes the event before the check begins.
        build(shop(ORDERS)).start();
        awaitPublished();
        deploy(ORDERS, cancelled);

        assertThat(reports(cancelled)).isEmpty();
        assertThat(rows.get(0)).containsExactly("order.cancelled:1");
    }

    /** Leaves the backfill unfinished, because the handler cannot connect. */
    private void failFirstDeploy(String... history) throws Exception {
        build(shop(ORDERS)).start();
        append(history);
        stop();
        unreachable = true;
        build(shop(ORDERS), placed).start();
        await().atMost(Engines.PATIENCE).until(() -> failures.get() > 0);
        stop();
        unreachable = false;
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_reattached_child_repeats_nothing_and_is_reported_only_for_an_open_gain(boolean widens) throws Exception {
        deploy(ORDERS, placed);
        append("order.placed:1", "order.cancelled:1");
        stop();
        ChildSpec<T> next = widens ? cancelled : placed;

        build(shop(ORDERS), next).children().detach(CHILD);
        node.children().attach(CHILD);
        node.start();

        assertThat(reports(next)).hasSize(widens ? 1 : 0);
        assertThat(rows.get(0)).containsExactly("order.placed:1");
    }

    @Test
    void a_child_is_checked_only_once_it_declares_fromHistory() throws Exception {
        build(shop(ORDERS)).start();
        append("order.placed:1");
        deploy(ORDERS, plain.filter(Filter.type("order.placed")));
        append("order.cancelled:1");
        deploy(ORDERS, plain.filter(Filter.type("order.placed", "order.cancelled")));
        assertThat(gains()).hasSize(2).allMatch(gain -> gain.checked().isEmpty());
        assertThat(node.status().problems()).extracting(Problem::kind).doesNotContain("rebuild_incomplete");

        deploy(ORDERS, cancelled);
        assertThat(reports(cancelled)).hasSize(1);
    }

    @Test
    void a_gain_during_a_blue_green_rebuild_reports_both_generations() throws Exception {
        deploy(ORDERS, placed);
        append("order.cancelled:1", "order.placed:1");
        failing = true;
        node.rebuilds().start(CHILD, Option.BESIDE);
        await().atMost(Engines.PATIENCE).until(() -> failures.get() > 0);
        stop();

        build(shop(ORDERS), cancelled).start();

        await().atMost(Engines.PATIENCE).until(() -> gains().isEmpty());
        assertThat(incomplete()).extracting(Problem::subject).containsExactlyInAnyOrder(CHILD, CHILD + "@1");
    }

    @Test
    void a_filter_that_narrows_and_widens_again_is_no_gain_but_marks_the_child() throws Exception {
        deploy(ORDERS, cancelled);
        deploy(ORDERS, placed);
        append("order.cancelled:1");
        stop();

        build(shop(ORDERS), cancelled);
        assertThat(gains()).isEmpty();
        node.start();

        await().atMost(Engines.PATIENCE)
                .until(() -> store.attachments().all().get(0).needsRebuild());
        assertThat(incomplete()).isEmpty();
    }

    @Test
    void a_gain_keeps_an_operators_history_policy_and_starts_no_rebuild() throws Exception {
        deploy(ORDERS, placed);
        append("order.cancelled:1");
        node.rebuilds().setHistoryPolicy("orders", HistoryPolicy.window(Duration.ofDays(30)));
        Object policies = store.pruning().policies();
        int attachment = store.attachments().all().get(0).attachment().no();

        deploy(ORDERS, cancelled);

        assertThat(reports(cancelled)).hasSize(1);
        assertThat(store.pruning().policies()).isEqualTo(policies);
        assertThat(store.attachments().all().get(0).attachment().no()).isEqualTo(attachment);
    }

    FanoutBuilder<T> shop(UnaryOperator<StreamSpec> sales) {
        store = connect();
        return Fanout.builder(store.asStore()).settings(Engines.BRISK).stream(
                "orders", stream -> stream.entities("order"))
                .stream("customers", stream -> stream.entities("customer"))
                .stream("sales", sales);
    }

    Fanout<T> build(FanoutBuilder<T> builder, ChildSpec<T> child) {
        return build(builder.child(CHILD, spec -> child));
    }

    Fanout<T> build(FanoutBuilder<T> builder) {
        node = builder.build();
        engines.add(node);
        return node;
    }

    void deploy(UnaryOperator<StreamSpec> sales, ChildSpec<T> child) {
        stop();
        build(shop(sales), child).start();
        Drained.await(node, Engines.PATIENCE);
    }

    void append(String... events) throws Exception {
        appendOnly(events);
        Drained.await(node, Engines.PATIENCE);
    }

    void appendOnly(String... events) throws Exception {
        for (String event : events) {
            String[] parts = event.split("[.:]", -1);
            node.inTransaction(tx ->
                    node.append(tx, Append.to(parts[0], parts[2]).event(parts[0] + "." + parts[1], null)));
        }
    }

    private void awaitPublished() {
        await().atMost(Engines.PATIENCE)
                .until(() -> store.leases().survey().layout().streams().stream()
                        .allMatch(stream ->
                                store.history().unpublished(stream.no()).isEmpty()));
    }

    private void rebuild() {
        node.rebuilds().start(CHILD);
        assertThat(node.rebuilds().await(CHILD, Engines.PATIENCE, progress -> {}))
                .map(Rebuild::state)
                .contains(Rebuild.State.DONE);
    }

    private List<Gains.Gain> gains() {
        return gains(CHILD);
    }

    private List<Gains.Gain> gains(String child) {
        return store.gains().of(List.of(child)).getOrDefault(child, List.of());
    }

    /** Waits until the child's gains are checked for its filter, and returns the reports of all children. */
    List<Problem> reports(ChildSpec<T> child) {
        Drained.await(node, Engines.PATIENCE);
        await().atMost(Engines.PATIENCE.plus(Duration.ofSeconds(10)))
                .until(() -> gains(child.name()).stream()
                        .allMatch(gain ->
                                gain.checked().contains(DeclaredFilter.of(child).text())));
        return incomplete();
    }

    private List<Problem> incomplete() {
        return node.status().problems().stream()
                .filter(problem -> problem.kind().equals("rebuild_incomplete"))
                .toList();
    }
}
