// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.retention;

import static dev.fanout.postgres.tests.kit.Engines.BRISK;
import static dev.fanout.postgres.tests.kit.Engines.PATIENCE;
import static dev.fanout.postgres.tests.retention.HistoryPolicyScenarios.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.Baseline;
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
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.retention.HistoryPolicyScenarios.Versions;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import dev.fanout.testkit.memory.MemoryDatabase;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests rebuilds on a stream that is younger than the events of its entity types, in both stores. */
@FanoutTest
@Tag("long")
class AddedStreamRebuildTest {

    private static final EntityRef ORDER = EntityRef.of("order", "1");
    private static final EntityRef CUSTOMER = EntityRef.of("customer", "1");

    private final HikariDataSource pool;
    private final MemoryDatabase memory = MemoryDatabase.create();
    private final View view = new View();

    AddedStreamRebuildTest(TestDatabase database) {
        database.reset();
        pool = database.pool(8);
    }

    @AfterEach
    void closePool() {
        pool.close();
    }

    /** One partition is replayed in append order, and several by entity. */
    @ParameterizedTest
    @CsvSource({"postgres,1,false", "postgres,3,false", "postgres,1,true", "memory,3,false"})
    void a_new_stream_is_reported_until_all_entities_are_imported(String store, int partitions, boolean beside)
            throws Exception {
        Option[] options = beside ? new Option[] {Option.BESIDE} : new Option[0];
        appendAndClose(release(store), saved(ORDER), saved(CUSTOMER));
        try (Fanout<?> node = start(release(store).stream(
                "sales", s -> s.entities("order", "customer").partitions(partitions)))) {
            assertThat(rebuild(node, options)).contains("[customer.saved, order.saved]");
            assertThat(view.serving).isEqualTo(beside ? 1 : 0);
            awaitProblem(node, true);

            importState(node, ORDER);
            assertThat(rebuild(node, options)).contains("[customer.saved]");

            importState(node, CUSTOMER);
            assertThat(rebuild(node, options)).isEmpty();
            eventually(() -> assertThat(view.open(view.serving).versions).containsOnlyKeys(ORDER, CUSTOMER));
            awaitProblem(node, false);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"postgres", "memory"})
    void an_added_type_is_reported_despite_later_events(String store) throws Exception {
        appendAndClose(release(store).stream("sales", s -> s.entities("order")), saved(ORDER), saved(CUSTOMER));
        try (Fanout<?> node = start(release(store).stream("sales", s -> s.entities("order", "customer")))) {
            append(node, Append.to(CUSTOMER).eventJson("customer.moved", "{}"));
            assertThat(rebuild(node)).contains("[customer.saved]");

            // Under this policy, which documents have, each event carries the full state.
            node.rebuilds().setHistoryPolicy("sales", HistoryPolicy.latest());
            assertThat(rebuild(node)).isEmpty();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"postgres", "memory"})
    void events_that_were_not_meant_for_the_child_are_not_reported(String store) throws Exception {
        appendAndClose(
                release(store),
                saved(ORDER).historyOnly(),
                saved(ORDER).publish("audit"),
                saved(ORDER).publish("customers"),
                Append.to(ORDER).eventJson("page.viewed", "{}"));
        try (Fanout<?> node = release(store).stream("sales", s -> s.entities("order"))
                .child(
                        "view",
                        c -> c.of("sales").filter(Filter.type("order.saved")).projection(view))
                .build()) {
            node.start();
            assertThat(rebuild(node)).isEmpty();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"postgres", "memory"})
    void a_stream_that_always_had_its_types_is_not_reported(String store) throws Exception {
        try (Fanout<?> node = start(release(store).stream("sales", s -> s.entities("order", "customer")))) {
            append(
                    node,
                    saved(ORDER),
                    saved(CUSTOMER),
                    saved(EntityRef.of("order", "2")).publish("orders"));
            assertThat(rebuild(node)).isEmpty();
        }
    }

    private FanoutBuilder<?> release(String store) {
        FanoutBuilder<?> builder =
                store.equals("memory") ? Fanout.builder(memory.connect()) : Fanout.builder(PostgresStore.of(pool));
        builder.stream("orders", s -> s.entities("order"));
        builder.stream("customers", s -> s.entities("customer"));
        builder.stream("audit", s -> s);
        return builder.settings(BRISK);
    }

    private <T> Fanout<T> start(FanoutBuilder<T> builder) {
        Fanout<T> node =
                builder.child("view", c -> c.of("sales").projection(view)).build();
        node.start();
        return node;
    }

    private static Append saved(EntityRef entity) {
        return Append.to(entity).eventJson(entity.type() + ".saved", "{}");
    }

    private static void appendAndClose(FanoutBuilder<?> builder, Append... appends) throws Exception {
        try (Fanout<?> node = builder.build()) {
            append(node, appends);
        }
    }

    private static <T> void append(Fanout<T> node, Append... appends) throws Exception {
        for (Append append : appends) {
            node.inTransaction(tx -> node.append(tx, append));
        }
    }

    private static <T> void importState(Fanout<T> node, EntityRef entity) throws Exception {
        Baseline.Row row =
                new Baseline.Row(entity.id(), Append.to(entity).eventJson(entity.type() + ".imported", "{}"));
        node.rebuilds()
                .importBaseline(
                        entity.type(), (tx, after, limit) -> after == null ? List.of(row) : List.of(), progress -> {});
    }

    /** Returns the cause of a finished rebuild. */
    private static String rebuild(Fanout<?> node, Option... options) {
        node.rebuilds().start("view", options);
        Rebuild result = node.rebuilds().await("view", PATIENCE, progress -> {}).orElseThrow();
        assertThat(result.state()).isEqualTo(Rebuild.State.DONE);
        return result.cause().orElse("");
    }

    private static void awaitProblem(Fanout<?> node, boolean shown) {
        eventually(() -> assertThat(node.status().problems())
                .filteredOn(problem -> problem.kind().equals("rebuild_incomplete"))
                .hasSize(shown ? 1 : 0));
    }

    private static final class View implements Projection, Generations<Projection> {
        private final Map<Integer, Versions> generations = new ConcurrentHashMap<>();
        volatile int serving;

        @Override
        public Outcome apply(Event event) {
            return open(0).apply(event);
        }

        @Override
        public void reset() {
            open(0).reset();
        }

        @Override
        public Versions open(int generation) {
            return generations.computeIfAbsent(generation, _ -> new Versions());
        }

        @Override
        public void activate(int generation) {
            serving = generation;
        }

        @Override
        public void drop(int generation) {
            generations.remove(generation);
        }
    }
}
