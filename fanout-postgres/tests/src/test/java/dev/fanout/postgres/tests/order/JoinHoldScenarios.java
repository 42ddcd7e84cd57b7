// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.order;

import static dev.fanout.postgres.tests.kit.Engines.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.fanout.Append;
import dev.fanout.ChildSpec;
import dev.fanout.Children.DiscardResult;
import dev.fanout.CodecException;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Outcome;
import dev.fanout.Settings;
import dev.fanout.Status.Problem;
import dev.fanout.Status.Severity;
import dev.fanout.Store;
import dev.fanout.TransactionalProjection;
import dev.fanout.postgres.tests.kit.Engines;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Fails an event of a child that joins customers and sales. An id that starts with c is a customer's. */
abstract class JoinHoldScenarios<T> {

    static final String CHILD = "model";
    static final String DEFAULT = EntityRef.DEFAULT_TENANT;

    private static final Settings SETTINGS =
            Engines.BRISK.retryBackoff(Duration.ofMillis(10)).retryBackoffCap(Duration.ofMillis(100));

    /** What the handler does before it writes an entity's id. */
    final Map<String, Callable<Outcome>> failures = new ConcurrentHashMap<>();

    Fanout<T> node;
    private volatile boolean filterFails;

    abstract Store<T> connect();

    abstract void write(T tx, String id) throws Exception;

    abstract void clear(T tx) throws Exception;

    /** Returns the ids in the order of their commits. */
    abstract List<String> written();

    @AfterEach
    void stop() {
        if (node != null) {
            node.close();
        }
    }

    @ParameterizedTest
    @CsvSource({
        "inferred, default, bug",
        "inferred, default, decoder",
        "inferred, default, filter",
        "true, acme, bug",
        "true, acme, decoder",
        "true, acme, filter",
        "true, default, foreignKey"
    })
    @Tag("core")
    void later_events_wait_until_the_failure_heals_also_after_a_restart(String joins, String tenant, String cause)
            throws Exception {
        UnaryOperator<ChildSpec<T>> options = child -> declared(joins).apply(child.filter("accepts"));
        start(options);
        fail("c1", cause);
        send(tenant, "s0", "c1");
        send(DEFAULT, "s1");
        send("bolt", "s2");

        Problem problem = awaitError("customer/c1 version 1");
        assertThat(problem.remedy())
                .contains(
                        "Fix the handler",
                        "It joins entities",
                        "fanout parked discard model customer c1 --event-version 1");
        start(options);
        awaitMoreFailures("c1");
        assertThat(written()).containsExactly("s0");
        assertThat(node.children().parked(CHILD)).isEmpty();

        heal();
        awaitWritten("s0", "c1", "s1", "s2");
        soon().untilAsserted(() -> assertThat(problems()).isEmpty());
    }

    @ParameterizedTest
    @ValueSource(strings = {"live", "filter", "rebuild", "tombstone"})
    void a_discard_releases_the_partition(String where) throws Exception {
        start(child -> child.filter("accepts"));
        if (where.equals("rebuild")) {
            send(DEFAULT, "c1", "s1");
            awaitWritten("c1", "s1");
            fail("c1", "bug");
            node.rebuilds().start(CHILD);
        } else {
            fail("c1", where.equals("filter") ? "filter" : "bug");
            send(DEFAULT, "c1", "s1");
        }
        assertThat(awaitError("customer/c1 version 1").remedy()).contains("--event-version 1");
        EntityRef customer = EntityRef.of("customer", "c1");
        if (where.equals("tombstone")) {
            failures.put("c1", () -> Outcome.failed(new IllegalStateException("cannot erase")));
            node.erase(customer);
            soon().until(() -> problems().toString().contains("cannot erase"));
        }

        assertThat(node.children().discardEvent(CHILD, customer, 1, PATIENCE)).isEqualTo(DiscardResult.DISCARDED);
        awaitWritten("s1");
    }

    @ParameterizedTest
    @ValueSource(strings = {"inferred", "true"})
    void a_rebuild_waits_until_the_failure_heals(String joins) throws Exception {
        start(declared(joins));
        send(DEFAULT, "s0", "c1", "s1");
        awaitWritten("s0", "c1", "s1");
        fail("c1", "bug");
        node.rebuilds().start(CHILD);

        assertThat(awaitError("customer/c1 version 1").kind()).isEqualTo("rebuild_failing");
        start(declared(joins));
        awaitMoreFailures("c1");
        assertThat(written()).containsExactly("s0");

        heal();
        awaitWritten("s0", "c1", "s1");
        soon().untilAsserted(() -> assertThat(problems()).isEmpty());
    }

    @ParameterizedTest
    @CsvSource({
        "false, default, bug, false",
        "maxAttempts, default, bug, true",
        "inferred, default, park, true",
        "true, default, park, true",
        "inferred, default, listed, true",
        "true, default, listed, true",
        "inferred, default, foreignKey, true",
        "inferred, acme, foreignKey, true",
        "inferred, acme, park, true",
        "false, acme, bug, false",
        "maxAttempts, acme, bug, true"
    })
    @Tag("core")
    void other_entities_pass(String joins, String tenant, String cause, boolean warns) throws Exception {
        start(child -> declared(joins).apply(child.noRetryOn(ArithmeticException.class)));
        fail("c1", cause);
        send(tenant, "c1", "s1");

        awaitWritten("s1");
        assertThat(problems().stream().anyMatch(problem -> problem.kind().equals("order_broken")))
                .isEqualTo(warns);
        assertThat(problems())
                .filteredOn(problem -> problem.kind().equals("order_broken"))
                .allSatisfy(problem -> assertThat(problem.remedy()).contains("`fanout rebuild ", "foreign key"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"bug", "decoder", "filter"})
    void a_tenant_waits_while_others_continue_also_after_a_restart(String cause) throws Exception {
        start(child -> child.filter("accepts"));
        fail("c1", cause);
        send("acme", "s0", "c1", "s1");
        awaitWritten("s0");
        send("bolt", "s2");

        awaitWritten("s0", "s2");
        assertThat(awaitError("acme/customer/c1 version 1").remedy()).contains("that tenant", "--event-version 1");
        start(child -> child.filter("accepts"));
        send("acme", "s3");
        send("bolt", "s4");
        awaitWritten("s0", "s2", "s4");
        awaitMoreFailures("c1");
        assertThat(node.children().parked(CHILD)).isEmpty();

        heal();
        awaitWritten("s0", "s2", "s4", "c1", "s1", "s3");
        soon().untilAsserted(() -> assertThat(problems()).isEmpty());
    }

    @Test
    void a_tenant_stays_held_after_a_takeover() throws Exception {
        start(declared("inferred"));
        fail("c1", "bug");
        send("acme", "c1", "s1");
        awaitMoreFailures("c1");
        Fanout<T> first = node;
        try (first) {
            node = null;
            start(declared("inferred"));
        }
        send("bolt", "s2");
        awaitMoreFailures("c1");
        awaitWritten("s2");

        heal();
        awaitWritten("s2", "c1", "s1");
    }

    @Test
    void an_event_of_the_default_tenant_waits_for_every_held_tenant_and_holds_the_others() throws Exception {
        start(declared("inferred"));
        fail("c1", "bug");
        fail("c2", "bug");
        send("acme", "c1", "s1");
        send("bolt", "c2", "s2");
        send("cato", "s3");
        send(DEFAULT, "c4");
        send("cato", "s4");
        awaitMoreFailures("c2");
        awaitWritten("s3");

        failures.remove("c2");
        awaitWritten("s3", "c2", "s2");
        awaitMoreFailures("c1");
        assertThat(written()).hasSize(3);

        heal();
        awaitWritten("s3", "c2", "s2", "c1", "s1", "c4", "s4");
        soon().untilAsserted(() -> assertThat(problems()).isEmpty());
    }

    @ParameterizedTest
    @ValueSource(strings = {"live", "rebuild"})
    void a_discard_releases_a_tenant_up_to_its_next_failure(String where) throws Exception {
        start(declared("inferred"));
        if (where.equals("rebuild")) {
            send("acme", "c1", "s1", "c2", "s2");
            awaitWritten("c1", "s1", "c2", "s2");
        }
        fail("c1", "bug");
        fail("c2", "bug");
        if (where.equals("rebuild")) {
            node.rebuilds().start(CHILD);
        } else {
            send("acme", "c1", "s1", "c2", "s2");
        }
        awaitError("customer/c1 version 1");
        assertThat(written()).isEmpty();

        assertThat(node.children().discardEvent(CHILD, new EntityRef("acme", "customer", "c1"), 1, PATIENCE))
                .isEqualTo(DiscardResult.DISCARDED);
        awaitError("customer/c2 version 1");
        assertThat(written()).containsExactly("s1");

        heal();
        awaitWritten("s1", "c2", "s2");
    }

    @Test
    void an_entity_that_is_parked_already_holds_nothing() throws Exception {
        start(declared("false"));
        fail("c1", "park");
        send(DEFAULT, "c1");
        soon().until(() -> !node.children().parked(CHILD).isEmpty());
        fail("c1", "bug");
        start(declared("true"));
        node.children().requeue(CHILD);
        soon().until(() -> node.children().parked(CHILD).toString().contains("a bug"));

        send(DEFAULT, "s1");
        awaitWritten("s1");
    }

    /** The sale s1 fails on its foreign key until c1 is there, and the sale s2 needs s1. */
    @Test
    void the_retry_of_an_earlier_event_runs_while_a_later_one_holds_the_partition() throws Exception {
        start(declared("inferred"));
        failures.put("s1", () -> written().contains("c1") ? Outcome.applied() : Outcome.failed(foreignKey()));
        failures.put(
                "s2",
                () -> written().contains("s1")
                        ? Outcome.applied()
                        : Outcome.failed(new IllegalStateException("no s1")));
        send(DEFAULT, "s1", "c1", "s2", "s3");

        awaitWritten("c1", "s1", "s2", "s3");
    }

    @Test
    void an_event_holds_once_it_fails_on_more_than_its_foreign_key() throws Exception {
        start(declared("inferred"));
        failures.put("c1", () -> {
            fail("c1", "bug");
            throw foreignKey();
        });
        send(DEFAULT, "c1");
        awaitError("customer/c1 version 1");
        send(DEFAULT, "s1");
        awaitMoreFailures("c1");
        assertThat(written()).isEmpty();

        heal();
        awaitWritten("c1", "s1");
    }

    @Test
    void a_child_stream_waits_for_its_filter_if_it_feeds_a_declared_join() throws Exception {
        node = withChildStream().build();
        node.start();
        fail("c1", "filter");
        send(DEFAULT, "s0", "c1", "s1");
        assertThat(awaitError("customer/c1 version 1").subject()).isEqualTo("copier");

        heal();
        awaitWritten("s0", "c1", "s1");
        assertThatThrownBy(() -> node.repartition("shop", 2)).hasMessageContaining("child 'model' declares");
    }

    @ParameterizedTest
    @ValueSource(strings = {"true", "strict"})
    void a_repartition_is_refused_until_the_declaration_is_removed(String joins) throws Exception {
        start(declared(joins));
        assertThatThrownBy(() -> node.repartition("shop", 2))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContainingAll("stream 'shop'", "child 'model'", "run once without that option first");
        send(DEFAULT, "c1");
        awaitWritten("c1");
        node.close();

        try (Fanout<T> operator = Fanout.builder(connect()).build()) {
            assertThatThrownBy(() -> operator.repartition("shop", 2)).hasMessageContaining("child 'model'");

            start(declared("inferred"));
            soon().ignoreException(IllegalStateException.class)
                    .until(() -> operator.repartition("shop", 2).await(PATIENCE));
        }
    }

    private UnaryOperator<ChildSpec<T>> declared(String joins) {
        return child -> switch (joins) {
            case "inferred" -> child;
            case "strict" -> child.strictOrder();
            case "maxAttempts" -> child.maxAttempts(50);
            default -> child.joins(Boolean.parseBoolean(joins));
        };
    }

    private void fail(String id, String cause) {
        filterFails = cause.equals("filter");
        failures.put(id, () -> switch (cause) {
            case "park" -> Outcome.park("rejected");
            case "listed" -> throw new ArithmeticException();
            case "foreignKey" -> throw new RuntimeException(foreignKey());
            case "decoder" -> throw new CodecException("unknown constant", new IllegalArgumentException());
            default -> throw new IllegalStateException("a bug");
        });
    }

    private static SQLException foreignKey() {
        return new SQLException("no parent", "23503");
    }

    private boolean accepts(Event event) {
        try {
            return !filterFails || attempt(event).acknowledged();
        } catch (Exception failure) {
            throw new IllegalArgumentException("the filter fails", failure);
        }
    }

    private Outcome attempt(Event event) throws Exception {
        return failures.getOrDefault(event.entity().id(), Outcome::applied).call();
    }

    private void heal() {
        failures.clear();
    }

    /** Waits for enough failures that a child which holds nothing would have passed the event. */
    private void awaitMoreFailures(String id) {
        AtomicInteger calls = new AtomicInteger();
        failures.computeIfPresent(id, (any, failure) -> () -> {
            calls.incrementAndGet();
            return failure.call();
        });
        soon().until(() -> calls.get() > 6);
    }

    void start(UnaryOperator<ChildSpec<T>> options) {
        stop();
        node = builder()
                .child(CHILD, child -> options.apply(child.of("shop").transactional(new Model())))
                .build();
        node.start();
    }

    private FanoutBuilder<T> builder() {
        return Fanout.builder(connect()).settings(SETTINGS).filter("accepts", this::accepts).stream(
                "shop", stream -> stream.entities("customer", "sale"));
    }

    private FanoutBuilder<T> withChildStream() {
        return builder().stream("copies", stream -> stream)
                .child("copier", child -> child.of("shop").filter("accepts").stream("copies"))
                .child(
                        CHILD,
                        child -> child.of("copies").transactional(new Model()).joins(true));
    }

    private final class Model implements TransactionalProjection<T> {
        @Override
        public Outcome apply(Event event, T tx) throws Exception {
            Outcome outcome = attempt(event);
            if (outcome.acknowledged()) {
                write(tx, event.entity().id());
            }
            return outcome;
        }

        @Override
        public void reset(T tx) throws Exception {
            clear(tx);
        }
    }

    void send(String tenant, String... ids) throws Exception {
        List<Append> appends = Stream.of(ids)
                .map(id -> Append.to(new EntityRef(tenant, id.startsWith("c") ? "customer" : "sale", id))
                        .event("saved", null))
                .toList();
        node.inTransaction(tx -> node.append(tx, appends));
    }

    List<Problem> problems() {
        return node.inspect().problems(node.status());
    }

    Problem awaitError(String event) {
        return soon().until(
                        () -> problems().stream()
                                .filter(problem -> problem.severity() == Severity.ERROR
                                        && problem.summary().contains(event))
                                .findFirst(),
                        Optional::isPresent)
                .orElseThrow();
    }

    void awaitWritten(String... ids) {
        soon().untilAsserted(() -> assertThat(written()).containsExactly(ids));
    }

    private static ConditionFactory soon() {
        return await().pollInterval(Duration.ofMillis(20)).atMost(Duration.ofSeconds(20));
    }
}
