// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.rebuild;

import static dev.fanout.postgres.tests.kit.Engines.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.fanout.Append;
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
import dev.fanout.Rebuilds.Option;
import dev.fanout.Settings;
import dev.fanout.Status.Problem;
import dev.fanout.Status.Severity;
import dev.fanout.internal.store.Gains;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.topology.DeclaredFilter;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.Drained;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Adds, changes and renames a {@code fromHistory} child, and follows the remedies. An event is written as {@code entity.verb:id}. */
abstract class PrunedReadModelScenarios<T> {

    enum Pruning {
        WINDOW,
        PRUNE_HISTORY,
        HISTORY_RETENTION
    }

    private static final Duration MOMENT = Duration.ofMillis(1);

    /** Retention runs every 60 reconcile intervals. */
    private Settings settings = Engines.BRISK
            .reconcileInterval(Duration.ofMillis(10))
            .leaseLength(Duration.ofSeconds(60))
            .retentionFloor(MOMENT);

    private final List<String> rows = new CopyOnWriteArrayList<>();
    private String[] sources = {"orders", "products"};
    private Storage<T> store;
    private Fanout<T> node;

    abstract Storage<T> connect();

    /** Makes all records of the log older than their retention. */
    abstract void expireLog();

    @AfterEach
    void stop() {
        if (node != null) {
            node.close();
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"WINDOW", "PRUNE_HISTORY"})
    void a_gained_type_whose_events_are_all_pruned_is_reported(Pruning how) throws Exception {
        deploy(model("order.placed"), sibling());
        prunePrices(how);

        deploy(model("order.placed", "product.priced"), sibling());

        assertThat(reports()).singleElement().satisfies(problem -> {
            assertThat(problem.subject()).isEqualTo("sales");
            assertThat(problem.cause()).contains("[product.priced]", "pruned");
            assertLeadsToImport(problem.remedy());
        });
    }

    @ParameterizedTest
    @EnumSource
    void a_gained_source_whose_accepted_events_are_all_pruned_is_reported(Pruning how) throws Exception {
        sources = new String[] {"orders"};
        deploy(model("order.placed", "product.priced"), sibling());
        prunePrices(how);

        sources = new String[] {"orders", "products"};
        deploy(model("order.placed", "product.priced"), sibling());

        assertThat(reports()).extracting(Problem::subject).containsExactly("sales");
    }

    @ParameterizedTest
    @EnumSource(names = {"WINDOW", "PRUNE_HISTORY"})
    void a_new_event_type_and_a_new_entity_type_are_not_reported(Pruning how) throws Exception {
        deploy(model("product.priced"), sibling());
        prunePrices(how);

        deploy(model("product.priced", "product.discounted"), sibling());
        assertThat(reports()).isEmpty();

        sources = new String[] {"orders", "products", "refunds"};
        deploy(model("product.priced", "product.discounted", "refund.paid"), sibling());
        assertThat(reports()).isEmpty();
    }

    @Test
    void the_remedy_and_the_refusal_of_a_new_model_lead_to_an_import() throws Exception {
        deploy();
        prunePrices(Pruning.WINDOW);

        deploy(model("product.priced", "product.imported"));

        assertThat(reports()).singleElement().satisfies(problem -> assertLeadsToImport(problem.remedy()));
        assertThatThrownBy(() -> node.rebuilds().start("sales"))
                .message()
                .containsSubsequence(
                        "were pruned", "Import", "`fanout resolve rebuild_incomplete sales`", "INCOMPLETE");

        append("product.imported:1");
        node.resolve("rebuild_incomplete", "sales");
        deploy(model("product.priced", "product.imported"));
        assertThat(reports()).isEmpty();
        node.rebuilds().setHistoryPolicy("products", HistoryPolicy.all());
        rebuild("sales", Option.INCOMPLETE);
        assertThat(rows).containsExactly("product.imported:1");
        assertThat(reports()).isEmpty();
    }

    @Test
    void a_window_that_has_pruned_nothing_is_ended_before_a_rebuild() throws Exception {
        deploy(model("order.placed"));
        node.rebuilds().setHistoryPolicy("orders", HistoryPolicy.window(Duration.ofDays(7)));
        node.rebuilds().setHistoryPolicy("products", HistoryPolicy.window(Duration.ofDays(7)));
        append("product.priced:1");

        deploy(model("order.placed", "product.priced"));

        String[] advice = {"fanout.streams.orders.history=all", "fanout.streams.products.history=all"};
        assertThat(reports().get(0).remedy())
                .contains(advice)
                .containsSubsequence("history=all", "`fanout rebuild sales`")
                .doesNotContain("Import");
        assertThatThrownBy(() -> node.rebuilds().start("sales"))
                .hasMessageContainingAll(advice)
                .hasMessageNotContaining("Import");
        node.rebuilds().setHistoryPolicy("orders", HistoryPolicy.all());
        node.rebuilds().setHistoryPolicy("products", HistoryPolicy.all());
        rebuild("sales");
        assertThat(rows).containsExactly("product.priced:1");
        assertThat(reports()).isEmpty();
    }

    @Test
    void a_method_that_was_removed_once_keeps_no_later_gain_open() throws Exception {
        deploy(model("order.placed", "order.noted"));
        append("order.placed:1");
        deploy(model("order.placed"));
        String[] types = {"order.placed", "order.a", "order.b", "order.c", "order.d", "order.e"};

        for (int count = 2; count <= types.length; count++) {
            deploy(model(Arrays.copyOf(types, count)));

            assertThat(reports()).isEmpty();
            assertThat(gains("sales"))
                    .as("the gains that the next release would search again")
                    .isEmpty();
        }
    }

    @Test
    void a_removed_type_that_returns_after_a_source_was_added_is_reported() throws Exception {
        sources = new String[] {"orders"};
        deploy(model("order.placed", "product.priced"));
        append("product.priced:1");
        deploy(model("order.placed"));
        sources = new String[] {"orders", "products"};
        deploy(model("order.placed"));
        assertThat(reports()).isEmpty();

        deploy(model("order.placed", "product.priced"));

        assertThat(reports()).singleElement().satisfies(problem -> {
            assertThat(problem.cause()).contains("[product.priced]");
            assertThat(problem.remedy()).isEqualTo("After the rollout, run `fanout rebuild sales`.");
        });
    }

    @Test
    void stored_remedies_follow_renames_and_both_names_resolve_them() throws Exception {
        deploy(model("order.placed"));
        append("product.priced:1");
        deploy(model("order.placed", "product.priced"));
        assertThat(reports()).hasSize(1);
        for (String kind : List.of("order_broken", "timer_skipped")) {
            String remedy = "Run `fanout rebuild sales --side-effects` or `fanout resolve " + kind + " sales`.";
            node.report(new Problem(kind, "sales", Severity.WARNING, "a test", remedy), Duration.ofDays(1));
        }

        deploy(child("revenue", "order.placed", "product.priced").renamedFrom("sales"));
        deploy(child("income", "order.placed", "product.priced").renamedFrom("revenue"));

        assertThat(node.status().problems()).hasSize(3).allSatisfy(problem -> {
            assertThat(problem.subject()).isEqualTo("income");
            assertThat(problem.remedy()).contains("`fanout rebuild income").doesNotContain("sales");
        });
        assertThat(node.status().problems())
                .filteredOn(problem -> !problem.kind().equals("rebuild_incomplete"))
                .allMatch(problem -> problem.remedy().contains("`fanout resolve " + problem.kind() + " income`"));
        node.resolve("rebuild_incomplete", "income");
        node.resolve("timer_skipped", "income");
        node.resolve("order_broken", "sales");
        assertThat(node.status().problems()).isEmpty();
    }

    @Test
    void a_rolled_back_rename_is_undone_and_the_child_keeps_its_position() throws Exception {
        deploy(model("order.placed"));
        append("order.placed:1");
        deploy(child("revenue", "order.placed").renamedFrom("sales"));
        start(model("order.placed"));
        appendOnly("order.placed:2");

        Problem unowned = await().atMost(PATIENCE)
                .until(
                        () -> node.inspect().problems(node.status()).stream()
                                .filter(problem -> problem.kind().equals("unowned"))
                                .toList(),
                        found -> !found.isEmpty())
                .get(0);

        assertThat(unowned.remedy())
                .containsSubsequence(
                        "rolled back",
                        "children().rename(\"revenue\", \"sales\")",
                        "Only if losing",
                        "`fanout detach revenue`")
                .doesNotContain("detach the new name");
        node.children().rename("revenue", "sales");
        await().atMost(PATIENCE).until(() -> rows.size() == 2);
        assertThat(rows).containsExactly("order.placed:1", "order.placed:2");
    }

    private static void assertLeadsToImport(String remedy) {
        assertThat(remedy)
                .containsSubsequence("Import", "a new event type", "Add a read model later")
                .doesNotContain("`fanout rebuild")
                .endsWith("`fanout resolve rebuild_incomplete sales`.");
    }

    /** Leaves no event of the type {@code product.priced}. Pruning by age keeps each entity's newest event. */
    private void prunePrices(Pruning how) throws Exception {
        append("product.priced:1", "product.viewed:1", "product.viewed:2", "order.placed:1");
        if (how == Pruning.WINDOW) {
            node.rebuilds().setHistoryPolicy("products", HistoryPolicy.window(MOMENT));
        } else if (how == Pruning.HISTORY_RETENTION) {
            settings = settings.historyRetention(MOMENT);
            start();
        }
        expireLog();
        await().atMost(PATIENCE).until(() -> {
            if (how == Pruning.PRUNE_HISTORY) {
                node.rebuilds().pruneHistory(Duration.ZERO, true);
            }
            return node.history(EntityRef.of("product", "1"), 0, 9).events().stream()
                    .noneMatch(event -> event.type().equals("product.priced"));
        });
    }

    private ChildSpec<T> model(String... types) {
        return child("sales", types);
    }

    private ChildSpec<T> sibling() {
        return ChildSpec.<T>named("sibling")
                .of("shop")
                .fromHistory()
                .filter(Filter.type("order.placed"))
                .projection(event -> Outcome.applied());
    }

    private ChildSpec<T> child(String name, String... types) {
        return ChildSpec.<T>named(name)
                .of("shop")
                .fromHistory()
                .filter(Filter.type(types[0], Arrays.copyOfRange(types, 1, types.length)))
                .projection(new Projection() {
                    @Override
                    public Outcome apply(Event event) {
                        rows.add(event.type() + ":" + event.entity().id());
                        return Outcome.applied();
                    }

                    @Override
                    public void reset() {
                        rows.clear();
                    }
                });
    }

    @SafeVarargs
    private void start(ChildSpec<T>... children) {
        stop();
        store = connect();
        FanoutBuilder<T> builder =
                Fanout.builder(store.asStore()).settings(settings).stream("shop", s -> s.including(sources));
        for (String entity : List.of("order", "product", "refund")) {
            builder.stream(entity + "s", stream -> stream.entities(entity));
        }
        for (ChildSpec<T> child : children) {
            builder.child(child.name(), any -> child);
        }
        node = builder.build();
        node.start();
    }

    /** Waits until the children have caught up, and their gains are checked. */
    @SafeVarargs
    @SuppressWarnings("varargs")
    private void deploy(ChildSpec<T>... children) {
        start(children);
        Drained.await(node, PATIENCE);
        for (ChildSpec<T> child : children) {
            await().atMost(PATIENCE)
                    .until(() -> gains(child.name()).stream()
                            .allMatch(gain -> gain.checked()
                                    .contains(DeclaredFilter.of(child).text())));
        }
    }

    private void append(String... events) throws Exception {
        appendOnly(events);
        Drained.await(node, PATIENCE);
    }

    private void appendOnly(String... events) throws Exception {
        for (String event : events) {
            String[] parts = event.split("[.:]", -1);
            node.inTransaction(tx ->
                    node.append(tx, Append.to(parts[0], parts[2]).event(parts[0] + "." + parts[1], null)));
        }
    }

    private void rebuild(String child, Option... options) {
        node.rebuilds().start(child, options);
        assertThat(node.rebuilds().await(child, PATIENCE, progress -> {}))
                .map(Rebuild::state)
                .contains(Rebuild.State.DONE);
    }

    private List<Gains.Gain> gains(String child) {
        return store.gains().of(List.of(child)).getOrDefault(child, List.of());
    }

    private List<Problem> reports() {
        return node.status().problems().stream()
                .filter(problem -> problem.kind().equals("rebuild_incomplete"))
                .toList();
    }
}
