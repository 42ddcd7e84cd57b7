// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.rebuild;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.Baseline;
import dev.fanout.ChildSpec;
import dev.fanout.ConsumerSpec;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Rebuild;
import dev.fanout.Status.Problem;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.postgres.tests.kit.Warnings;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Follows the remedies for events that a child of a new stream lacks. An id that starts with c is a customer's. */
@FanoutTest
@Tag("long")
class InclusionRemediesTest {

    private final HikariDataSource pool;
    private final Warnings warnings = new Warnings();
    private final List<Fanout<Connection>> engines = new ArrayList<>();
    private final List<String> rows = new CopyOnWriteArrayList<>();

    private final class Table implements Projection {
        @Override
        public Outcome apply(Event event) {
            rows.add(event.entity().id());
            return Outcome.applied();
        }

        @Override
        public void reset() {
            rows.clear();
        }
    }

    InclusionRemediesTest(TestDatabase database) {
        database.reset();
        this.pool = database.pool(12);
    }

    @AfterEach
    void close() {
        engines.forEach(Fanout::close);
        pool.close();
        warnings.close();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_projection_from_the_beginning_is_warned_once_and_a_rebuild_fills_it(boolean atRunTime) throws Exception {
        append(deploy(shop()), "c1", "o1");
        ChildSpec<Connection> child = table(ChildSpec.named("revenue"), "sales").fromBeginning();
        if (atRunTime) {
            deploy(sales()).children().attach(child);
        } else {
            deploy(sales().child("revenue", _ -> child));
        }
        Fanout<Connection> fanout = deploy(sales().child("revenue", _ -> child));
        append(fanout, "o2");

        assertThat(rows).containsExactly("o2");
        assertThat(lateLogs()).singleElement().asString().contains("[customers, orders]", "`fanout rebuild revenue`");
        rebuild(fanout, "revenue");
        assertThat(rows).containsExactly("c1", "o1", "o2");
    }

    @Test
    void a_child_that_misses_nothing_or_asks_for_nothing_is_not_warned() throws Exception {
        append(deploy(sales().child("first", child -> table(child, "sales").fromBeginning())), "c1", "o1");

        deploy(sales()
                .child("later", child -> table(child, "sales").fromBeginning())
                .child("source", child -> table(child, "orders").fromBeginning())
                .stream("all", stream -> stream.including("orders"))
                .child("tail", child -> table(child, "all"))
                .child("history", child -> table(child, "all").fromBeginning().fromHistory()));

        assertThat(lateLogs()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_queue_from_the_beginning_is_warned_once_and_queues_of_the_sources_get_the_events(boolean childToo)
            throws Exception {
        append(deploy(shop()), "c1", "o1");
        for (int start = 0; start < 2; start++) {
            Fanout<Connection> fanout = deploy(sales().child(
                            "jobs",
                            child -> (childToo ? child.fromBeginning() : child)
                                    .of("sales")
                                    .queue()));
            fanout.queue("jobs").register(InstanceSpec.of("a").fromBeginning());
            fanout.queue("jobs").register(InstanceSpec.of("b").fromBeginning());
        }
        assertThat(lateLogs()).singleElement().asString().contains("'jobs'", "one such child for each included stream");

        Fanout<Connection> fanout =
                deploy(sales().child("order-jobs", child -> child.of("orders").queue())
                        .child("customer-jobs", child -> child.of("customers").queue()));
        for (String queue : List.of("order-jobs", "customer-jobs")) {
            fanout.queue(queue).register(InstanceSpec.of("a").fromBeginning());
            fanout.queue(queue).consume(ConsumerSpec.of(item -> new Table().apply(item.event())));
        }
        await().atMost(Engines.PATIENCE).untilAsserted(() -> assertThat(rows).containsExactlyInAnyOrder("c1", "o1"));
        assertThat(lateLogs()).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"rebuild_incomplete", "events_not_routed"})
    void the_child_of_an_included_stream_moves_to_a_new_stream(String kind) throws Exception {
        append(deploy(shop()), "c1");
        Fanout<Connection> fanout = deploy(reports().stream("archive", stream -> stream.including("reports")));

        String remedy = provoke(fanout, kind);
        assertThat(remedy).contains("on a new stream with", "a new, empty fromHistory one");

        assertReplacementIsComplete(shop().stream("next", stream -> stream.including(named(remedy))), "next", kind);
    }

    @ParameterizedTest
    @ValueSource(strings = {"rebuild_incomplete", "events_not_routed"})
    void the_child_moves_to_a_stream_that_cannot_be_included_because_it_includes_others(String kind) throws Exception {
        append(deploy(shop("orders")), "c1");
        Fanout<Connection> fanout = deploy(reports());

        String remedy = provoke(fanout, kind);
        assertThat(remedy).contains("to stream 'customers'", "a new, empty fromHistory one");

        assertReplacementIsComplete(shop(named(remedy)), "customers", kind);
    }

    @Test
    void a_stream_of_another_lane_gets_an_import() throws Exception {
        append(deploy(shop()), "c1");
        Fanout<Connection> fanout = deploy(builder().stream(
                        "reports", stream -> stream.entities("customer").lane(1))
                .child("revenue", child -> table(child, "reports")));
        assertThat(provoke(fanout, "rebuild_incomplete"))
                .contains("import the current state of [customers] into stream 'reports'");

        List<Baseline.Row> customers = List.of(new Baseline.Row("c1", saved("c1")));
        fanout.rebuilds().importBaseline("shop", (tx, after, limit) -> after == null ? customers : List.of(), _ -> {});
        rebuild(fanout, "revenue");
        assertThat(rows).containsExactly("c1");
        assertThat(fanout.status().problems()).extracting(Problem::kind).doesNotContain("rebuild_incomplete");
    }

    /** Causes a problem of the child of {@link #reports}, and returns its remedy. */
    private String provoke(Fanout<Connection> fanout, String kind) throws Exception {
        if (kind.equals("rebuild_incomplete")) {
            rebuild(fanout, "revenue");
        } else {
            try (Fanout<Connection> old = shop().build()) {
                old.inTransaction(tx -> old.append(tx, saved("c1")));
                return remedy(fanout, kind);
            }
        }
        return remedy(fanout, kind);
    }

    private static String remedy(Fanout<Connection> fanout, String kind) {
        return await().atMost(Engines.PATIENCE)
                .until(
                        () -> fanout.status().problems().stream()
                                .filter(problem -> problem.kind().equals(kind))
                                .toList(),
                        found -> !found.isEmpty())
                .get(0)
                .remedy();
    }

    private void assertReplacementIsComplete(FanoutBuilder<Connection> next, String stream, String kind)
            throws Exception {
        boolean rebuilt = kind.equals("rebuild_incomplete");
        engines.forEach(Fanout::close);
        rows.clear();
        Fanout<Connection> fanout = deploy(next.stream("reports", one -> one.entities("customer"))
                .child("revenue-2", child -> table(child, stream).fromHistory()));
        fanout.children().detach("revenue");
        fanout.resolve(kind, rebuilt ? "revenue" : "reports");
        append(fanout, "c2");

        assertThat(rows).isEqualTo(rebuilt ? List.of("c1", "c2") : List.of("c1", "c1", "c2"));
        assertThat(fanout.status().problems()).isEmpty();
    }

    /** Returns the arguments of the {@code including} that a remedy prints. */
    private static String[] named(String remedy) {
        return Pattern.compile("`including\\(\"(.*?)\"\\)`")
                .matcher(remedy)
                .results()
                .findFirst()
                .orElseThrow()
                .group(1)
                .split("\", \"", -1);
    }

    private List<String> lateLogs() {
        return warnings.lines().stream()
                .filter(line -> line.contains("fromBeginning() reads only"))
                .toList();
    }

    private FanoutBuilder<Connection> builder() {
        return Fanout.builder(PostgresStore.of(pool)).settings(Engines.BRISK);
    }

    private FanoutBuilder<Connection> shop(String... inCustomers) {
        return builder().stream("orders", stream -> stream.entities("order")).stream(
                "customers",
                stream -> inCustomers.length == 0
                        ? stream.entities("customer")
                        : stream.entities("customer").including(inCustomers));
    }

    private FanoutBuilder<Connection> sales() {
        return shop().stream("sales", stream -> stream.including("orders", "customers"));
    }

    private FanoutBuilder<Connection> reports() {
        return shop().stream("reports", stream -> stream.entities("customer"))
                .child("revenue", child -> table(child, "reports"));
    }

    private ChildSpec<Connection> table(ChildSpec<Connection> child, String stream) {
        return child.of(stream).projection(new Table());
    }

    /** Replaces the running release. */
    private Fanout<Connection> deploy(FanoutBuilder<Connection> builder) {
        engines.forEach(Fanout::close);
        Fanout<Connection> fanout = builder.build();
        engines.add(fanout);
        fanout.start();
        return fanout;
    }

    private static void append(Fanout<Connection> fanout, String... ids) throws Exception {
        for (String id : ids) {
            fanout.inTransaction(tx -> fanout.append(tx, saved(id)));
        }
        Drained.await(fanout, Engines.PATIENCE);
    }

    private static Append saved(String id) {
        String type = id.startsWith("c") ? "customer" : "order";
        return Append.to(type, id).event(type + ".saved", null);
    }

    private static void rebuild(Fanout<Connection> fanout, String child) {
        Drained.await(fanout, Engines.PATIENCE);
        fanout.rebuilds().start(child);
        assertThat(fanout.rebuilds().await(child, Engines.PATIENCE, progress -> {}))
                .map(Rebuild::state)
                .contains(Rebuild.State.DONE);
    }
}
