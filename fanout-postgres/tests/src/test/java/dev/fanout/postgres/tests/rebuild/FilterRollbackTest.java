// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.rebuild;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Append;
import dev.fanout.ChildSpec;
import dev.fanout.ConsumerSpec;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Filter;
import dev.fanout.Generations;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.ParkedEntity;
import dev.fanout.Projection;
import dev.fanout.Queue;
import dev.fanout.Rebuild;
import dev.fanout.Rebuilds.Option;
import dev.fanout.Status;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import dev.fanout.testkit.memory.MemoryDatabase;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.sql.DataSource;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Rolls back a release that has added an event type. An event is named by its order and its type, such as "a refunded". */
@FanoutTest
@Tag("long")
class FilterRollbackTest {

    /** How the child with the changing filter is declared. */
    private enum Kind {
        PLAIN,
        STRICT,
        JOINING,
        CONCURRENT,
        LIMITED,
        CHILD_STREAM,
        QUEUE,
        FIFO_QUEUE_OF_ALL_TENANTS
    }

    private static final String CHILD = "payments";
    private static final Filter OLD = Filter.type("placed", "shipped");
    private static final Filter WIDE = Filter.type("placed", "shipped", "refunded");

    private final TestDatabase database;
    private final MemoryDatabase memory = MemoryDatabase.create();
    private final List<Fanout<?>> running = new ArrayList<>();
    private final List<Receipts> generations = List.of(new Receipts(), new Receipts());
    private final List<String> received = generations.get(0).events;
    private final List<String> fellBack = new CopyOnWriteArrayList<>();
    private final DataSource pool;
    private boolean postgres;
    private Kind kind = Kind.PLAIN;
    private volatile boolean failsOnce;

    private final class Receipts implements Projection, Generations<Projection> {
        private final List<String> events = new CopyOnWriteArrayList<>();

        @Override
        public Outcome apply(Event event) {
            if (failsOnce && event.type().equals("refunded")) {
                failsOnce = false;
                return Outcome.failed(new IllegalStateException("the bank is down"));
            }
            events.add(event.entity().id() + " " + (event.erased() ? "erased" : event.type()));
            return Outcome.applied();
        }

        @Override
        public void reset() {
            events.clear();
        }

        @Override
        public Projection open(int generation) {
            return generations.get(generation);
        }
    }

    FilterRollbackTest(TestDatabase database) {
        this.database = database;
        this.pool = database.pool(12);
    }

    @BeforeEach
    void reset() {
        database.reset();
    }

    @AfterEach
    void stop() {
        running.forEach(Fanout::close);
        running.clear();
    }

    @Test
    void the_fix_pays_the_refunds_of_the_rollback() throws Exception {
        the_fix_receives_the_parked_events(true, Kind.PLAIN);
    }

    @ParameterizedTest
    @CsvSource({
        "false, PLAIN",
        "true, STRICT",
        "false, STRICT",
        "true, JOINING",
        "false, JOINING",
        "true, CONCURRENT",
        "false, CONCURRENT",
        "true, LIMITED",
        "false, LIMITED",
        "true, CHILD_STREAM",
        "false, CHILD_STREAM",
        "true, QUEUE",
        "false, QUEUE",
        "true, FIFO_QUEUE_OF_ALL_TENANTS",
        "false, FIFO_QUEUE_OF_ALL_TENANTS"
    })
    void the_fix_receives_the_parked_events(boolean onPostgres, Kind declared) throws Exception {
        postgres = onPostgres;
        kind = declared;
        Fanout<?> old = rollBackAndPark();
        if (!isQueue()) {
            assertThat(old.children().parked(CHILD))
                    .extracting(ParkedEntity::attempts)
                    .containsExactly(0);
            assertThat(old.status().children())
                    .allMatch(child -> child.failure().isEmpty());
        }
        // A worker that starts ends the attempts that are used up.
        Fanout<?> restarted = deploy(OLD);
        append(restarted, "c placed");
        eventually(() -> assertThat(received).contains("c placed"));

        // With two attempts, a failure of the fix shows whether parking has used one.
        failsOnce = kind == Kind.LIMITED;
        Fanout<?> fixed = deploy(WIDE);

        awaitRefund();
        assertThat(fellBack).isEmpty();
        eventually(() -> assertThat(problems(fixed)).isEmpty());
    }

    @ParameterizedTest
    @CsvSource({"true, PLAIN", "false, PLAIN", "true, QUEUE", "false, QUEUE"})
    void resolving_drops_only_the_awaited_events(boolean onPostgres, Kind declared) throws Exception {
        postgres = onPostgres;
        kind = declared;
        Fanout<?> old = rollBackAndPark();

        old.resolve("filter_rollout", CHILD);

        assertThat(problems(old)).doesNotContain("filter_rollout");
        eventually(() -> assertThat(received).containsExactlyInAnyOrder("a placed", "b placed", "a shipped"));
        assertRefundsAreFiltered(old, "c");
        assertRefundsAreFiltered(deploy(OLD), "d");
    }

    @ParameterizedTest
    @CsvSource({"true, PLAIN", "false, PLAIN", "true, QUEUE", "false, QUEUE"})
    void other_releases_may_precede_a_fix_with_its_own_filter(boolean onPostgres, Kind declared) throws Exception {
        postgres = onPostgres;
        kind = declared;
        rollBackAndPark();

        Fanout<?> unrelated = deploy(Filter.type("placed", "shipped", "noted"));
        append(unrelated, "c refunded", "d noted");
        eventually(() -> assertThat(received).contains("d noted"));
        eventually(() -> assertThat(parked(unrelated)).isEqualTo(isQueue() ? 2 : 3));
        deploy(Filter.type("placed", "shipped", "noted", "refunded", "disputed"));

        awaitRefund();
        eventually(() -> assertThat(received).containsOnlyOnce("c refunded"));
    }

    @ParameterizedTest
    @CsvSource({"true, PLAIN", "false, PLAIN", "true, QUEUE", "false, QUEUE"})
    void a_second_rollback_parks_again_and_a_canary_requeues(boolean onPostgres, Kind declared) throws Exception {
        postgres = onPostgres;
        kind = declared;
        rollBackAndPark();
        deploy(WIDE);
        awaitRefund();

        Fanout<?> old = deploy(OLD);
        append(old, "c refunded");
        eventually(() -> assertThat(problems(old)).containsExactly("filter_rollout"));
        start(WIDE);

        eventually(() -> assertThat(received).containsOnlyOnce("c refunded"));
    }

    @ParameterizedTest
    @CsvSource({"true, PLAIN", "false, PLAIN", "true, QUEUE", "false, QUEUE"})
    void a_canary_that_is_stopped_loses_nothing(boolean onPostgres, Kind declared) throws Exception {
        postgres = onPostgres;
        kind = declared;
        Fanout<?> old = deploy(OLD);
        start(WIDE).close();

        park(old);
        deploy(WIDE);

        awaitRefund();
    }

    @ParameterizedTest
    @CsvSource({"true, PLAIN", "false, PLAIN", "true, QUEUE", "false, QUEUE"})
    void a_filter_that_was_never_declared_parks_nothing(boolean onPostgres, Kind declared) throws Exception {
        postgres = onPostgres;
        kind = declared;
        deploy(WIDE);

        Fanout<?> narrow = deploy(OLD);
        if (isQueue()) {
            eventually(() -> assertThat(
                            narrow.queue(CHILD).instances(1).get(0).spec().filter())
                    .isEqualTo(OLD));
        }

        assertRefundsAreFiltered(narrow, "c");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void an_old_node_that_starts_last_during_a_removal_parks_nothing(boolean onPostgres) throws Exception {
        postgres = onPostgres;
        Fanout<?> old = deploy(WIDE);
        Fanout<?> narrow = start(OLD);
        start(WIDE).close();
        old.close();

        assertRefundsAreFiltered(narrow, "c");
    }

    @Test
    void a_filter_that_was_given_up_before_the_upgrade_parks_nothing_until_it_is_declared_again() throws Exception {
        postgres = true;
        deploy(OLD);
        deploy(WIDE);
        deploy(OLD);
        stop();
        database.execute("update fanout.attachment set awaited_filters = default, awaited_types = default");

        Fanout<?> upgraded = deploy(OLD);
        assertRefundsAreFiltered(upgraded, "c");

        deploy(WIDE);
        Fanout<?> old = deploy(OLD);
        append(old, "d refunded");
        eventually(() -> assertThat(problems(old)).contains("filter_rollout"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void an_erasure_reaches_the_child_although_its_entity_is_parked(boolean onPostgres) throws Exception {
        postgres = onPostgres;
        Fanout<?> old = rollBackAndPark();

        old.erase(EntityRef.of("order", "a"));

        eventually(() -> assertThat(received).contains("a erased"));
        eventually(() -> assertThat(problems(old)).isEmpty());
    }

    @ParameterizedTest
    @CsvSource({"true, false", "false, false", "true, true", "false, true"})
    void a_rebuild_by_the_old_release_keeps_the_events(boolean onPostgres, boolean beside) throws Exception {
        postgres = onPostgres;
        Fanout<?> old = rollBackAndPark();
        List<String> rebuilt = generations.get(beside ? 1 : 0).events;

        old.rebuilds().start(CHILD, beside ? new Option[] {Option.BESIDE} : new Option[0]);
        eventually(() -> assertThat(old.rebuilds().latest(CHILD).orElseThrow().state())
                .isIn(Set.of(Rebuild.State.DROPPING, Rebuild.State.DONE)));
        assertThat(rebuilt).containsExactlyInAnyOrder("a placed", "b placed");
        eventually(() -> assertThat(problems(old)).contains("filter_rollout"));
        deploy(WIDE);

        eventually(() -> assertThat(rebuilt)
                .filteredOn(event -> event.startsWith("a"))
                .containsExactly("a placed", "a refunded", "a shipped"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void events_after_a_switch_still_wait_for_the_release_that_was_rolled_back(boolean onPostgres) throws Exception {
        postgres = onPostgres;
        deploy(OLD);
        deploy(WIDE);
        Fanout<?> old = deploy(OLD);
        old.rebuilds().start(CHILD, Option.BESIDE);
        eventually(() ->
                assertThat(old.rebuilds().latest(CHILD).orElseThrow().state()).isEqualTo(Rebuild.State.DONE));
        List<String> rebuilt = generations.get(1).events;

        append(old, "a refunded", "b placed");
        eventually(() -> assertThat(rebuilt).contains("b placed"));
        deploy(WIDE);

        eventually(() -> assertThat(rebuilt).containsOnlyOnce("a refunded"));
    }

    private Fanout<?> rollBackAndPark() throws Exception {
        deploy(OLD);
        deploy(WIDE);
        Fanout<?> old = deploy(OLD);
        park(old);
        return old;
    }

    /** A dead item blocks nothing, whereas a parked event keeps its entity's order. */
    private void park(Fanout<?> old) throws Exception {
        append(old, "a placed", "a refunded", "a shipped", "b placed");
        eventually(() -> assertThat(received)
                .containsExactlyInAnyOrderElementsOf(
                        isQueue() ? List.of("a placed", "a shipped", "b placed") : List.of("a placed", "b placed")));
        eventually(() -> assertThat(parked(old)).isEqualTo(isQueue() ? 1 : 2));
        eventually(() -> assertThat(problems(old)).containsExactly("filter_rollout"));
    }

    private void awaitRefund() {
        eventually(() -> assertThat(received)
                .filteredOn(event -> event.startsWith("a"))
                .isEqualTo(
                        isQueue()
                                ? List.of("a placed", "a shipped", "a refunded")
                                : List.of("a placed", "a refunded", "a shipped")));
    }

    private void assertRefundsAreFiltered(Fanout<?> fanout, String order) throws Exception {
        append(fanout, order + " refunded", order + " shipped");
        eventually(() -> assertThat(received).contains(order + " shipped"));
        eventually(() -> assertThat(parked(fanout)).isZero());
        assertThat(problems(fanout)).isEmpty();
        assertThat(received).noneMatch(event -> event.endsWith("refunded"));
    }

    private long parked(Fanout<?> fanout) {
        return isQueue()
                ? fanout.queue(CHILD).dead(tenant(), "payer", 10).size()
                : fanout.status().children().stream()
                        .mapToLong(Status.Child::parked)
                        .sum();
    }

    private static List<String> problems(Fanout<?> fanout) {
        return fanout.inspect().problems(fanout.status()).stream()
                .map(Status.Problem::kind)
                .toList();
    }

    private boolean isQueue() {
        return kind == Kind.QUEUE || kind == Kind.FIFO_QUEUE_OF_ALL_TENANTS;
    }

    private String tenant() {
        return kind == Kind.FIFO_QUEUE_OF_ALL_TENANTS ? "acme" : EntityRef.DEFAULT_TENANT;
    }

    private Fanout<?> deploy(Filter filter) {
        stop();
        return start(filter);
    }

    private Fanout<?> start(Filter filter) {
        Fanout<?> fanout = postgres
                ? build(Storage.of(PostgresStore.of(pool)), filter)
                : build(Storage.of(memory.connect()), filter);
        running.add(fanout);
        if (kind == Kind.QUEUE) {
            fanout.queue(CHILD).declare(InstanceSpec.of("payer").filter(filter));
        } else if (isQueue()) {
            fanout.queue(CHILD)
                    .declareForAllTenants(InstanceSpec.of("payer")
                            .policy(InstanceSpec.Policy.FIFO)
                            .filter(filter));
        }
        fanout.start();
        if (isQueue()) {
            Queue queue = fanout.queue(CHILD);
            queue.consume(ConsumerSpec.of(item ->
                    filter.passes(item.event()) ? generations.get(0).apply(item.event()) : Outcome.skip("no method")));
        }
        return fanout;
    }

    private <T> Fanout<T> build(Storage<T> store, Filter filter) {
        FanoutBuilder<T> builder = Fanout.builder(store.asStore()).settings(Engines.BRISK).stream(
                        "orders", stream -> stream.entities("order"))
                .child(CHILD, child -> declare(child.of("orders"), filter));
        if (kind == Kind.CHILD_STREAM) {
            builder.stream("payable", stream -> stream)
                    .child("reader", child -> child.of("payable").projection(generations.get(0)));
        }
        return builder.build();
    }

    private <T> ChildSpec<T> declare(ChildSpec<T> child, Filter filter) {
        Receipts receipts = generations.get(0);
        Projection withoutGenerations = event -> receipts.apply(event);
        return switch (kind) {
            case PLAIN -> child.filter(filter).projection(receipts);
            case STRICT -> child.filter(filter).projection(receipts).strictOrder();
            case JOINING ->
                child.filter(filter)
                        .transactional((event, tx) -> receipts.apply(event))
                        .joins(true);
            case CONCURRENT -> child.filter(filter).projection(receipts).concurrency(4);
            case LIMITED ->
                child.filter(filter)
                        .projection(withoutGenerations)
                        .maxAttempts(2)
                        .retrySchedule(Duration.ofSeconds(1))
                        .fallback((event, cause) -> fellBack.add(event.type()));
            case CHILD_STREAM -> child.filter(filter).stream("payable");
            case QUEUE, FIFO_QUEUE_OF_ALL_TENANTS -> child.queue();
        };
    }

    private <T> void append(Fanout<T> fanout, String... events) throws Exception {
        for (String event : events) {
            EntityRef order = new EntityRef(tenant(), "order", event.substring(0, 1));
            fanout.inTransaction(tx -> fanout.append(tx, Append.to(order).eventJson(event.substring(2), "{}")));
        }
    }

    private static void eventually(ThrowingRunnable assertion) {
        await().atMost(Duration.ofSeconds(20)).untilAsserted(assertion);
    }
}
