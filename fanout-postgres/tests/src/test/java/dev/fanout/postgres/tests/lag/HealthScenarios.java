// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.lag;

import static dev.fanout.postgres.tests.kit.Engines.BRISK;
import static dev.fanout.postgres.tests.kit.Engines.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.ConsumerSpec;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.InstanceSpec;
import dev.fanout.LagLimits;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Status;
import dev.fanout.Status.Problem;
import dev.fanout.Status.Severity;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.internal.store.Attachments;
import dev.fanout.internal.store.Lag;
import dev.fanout.internal.store.Leases;
import dev.fanout.internal.store.Parked;
import dev.fanout.internal.store.Storage;
import dev.fanout.testkit.internal.Parts;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The status is unhealthy exactly while there is an error, and no error comes from two readings. Each store has a subclass. */
abstract class HealthScenarios<T> {

    private final List<Fanout<T>> engines = new ArrayList<>();
    private volatile Outcome outcome = Outcome.applied();

    abstract Storage<T> connect();

    @AfterEach
    void closeEngines() {
        engines.forEach(Fanout::close);
    }

    @Test
    void an_entity_that_is_parked_for_good_is_unhealthy_but_not_stuck() throws Exception {
        Fanout<T> node = start(withSearch(connect()));
        outcome = Outcome.park("invalid");
        append(node);
        until(() -> errors(node, node.status()).equals(List.of("parked_events")));

        assertThat(node.status().isHealthy()).isFalse();
        assertThat(node.status().isStuck()).isFalse();
        assertThat(build(builder(connect())).status().isHealthy()).isFalse();
        assertThat(node.inspect().observeStatus().isHealthy()).isFalse();
    }

    @Test
    void a_dead_item_is_unhealthy_also_in_a_process_that_is_older_than_the_queue() throws Exception {
        Fanout<T> appender = build(builder(connect()));
        assertThat(appender.status().isHealthy()).isTrue();
        Fanout<T> node =
                start(builder(connect()).child("jobs", c -> c.of("orders").queue()));
        node.queue("jobs").register(InstanceSpec.of("worker"));
        node.queue("jobs").consume(ConsumerSpec.of(item -> Outcome.park("invalid")));
        append(node);
        until(() -> errors(node, node.status()).equals(List.of("dead_queue_items")));

        assertThat(node.status().isHealthy()).isFalse();
        assertThat(appender.status().isHealthy()).isFalse();
    }

    @Test
    void a_requeued_item_is_unhealthy_until_it_succeeds() throws Exception {
        Fanout<T> node =
                start(builder(connect()).child("jobs", c -> c.of("orders").queue()));
        node.queue("jobs").register(InstanceSpec.of("worker"));
        append(node);
        var consumer = node.queue("jobs").consume(ConsumerSpec.of(item -> Outcome.park("invalid")));
        until(() -> !node.status().isHealthy());
        consumer.close();
        node.queue("jobs").requeue(node.queue("jobs").dead("worker", 10));

        assertThat(errors(node, node.status())).containsExactly("dead_queue_items");
        assertThat(node.status().isHealthy()).isFalse();
        node.queue("jobs").consume(ConsumerSpec.of(item -> Outcome.applied()));
        until(() -> node.status().isHealthy());
    }

    @Test
    void a_healthy_status_and_a_wait_read_only_the_lag() throws Exception {
        Fanout<T> node = start(withSearch(connect()));
        AtomicInteger surveys = new AtomicInteger();
        Thread test = Thread.currentThread();
        Fanout<T> tool = build(withSearch(Parts.intercept(connect(), Leases.class, "survey", call -> {
            surveys.addAndGet(Thread.currentThread().equals(test) ? 1 : 0);
            return call.proceed();
        })));
        surveys.set(0);
        assertThat(tool.status().isHealthy()).isTrue();

        outcome = Outcome.park("invalid");
        append(node);
        until(() -> !node.status().isHealthy());
        EngineAccess.lag(tool);
        assertThat(surveys).hasValue(0);
    }

    @Test
    void an_application_can_report_advice_and_replace_it_with_a_warning() {
        Fanout<T> tool = build(builder(connect()));
        for (Severity severity : Severity.values()) {
            Problem problem = new Problem("own", "x", severity, "cause", "remedy");
            tool.report(problem, Duration.ofHours(1));

            assertThat(tool.status().problems()).containsExactly(problem);
            assertThat(tool.status().isHealthy()).isEqualTo(severity != Severity.ERROR);
        }
    }

    @Test
    void a_rebuild_that_ends_after_the_status_was_read_is_no_error() throws Exception {
        Fanout<T> node = build(withSearch(connect()));
        Status rebuilding = rebuild(node);

        assertThat(errors(node, rebuilding)).isEmpty();
    }

    @Test
    void the_next_rebuild_does_not_confirm_the_mark_of_the_previous() throws Exception {
        Fanout<T> node = build(withSearch(connect()));
        Status rebuilding = rebuild(node);
        node.stop(PATIENCE);
        AtomicBoolean armed = new AtomicBoolean();
        Fanout<T> tool = build(builder(Parts.intercept(connect(), Attachments.class, "all", call -> {
            if (armed.getAndSet(false)) {
                node.rebuilds().start("search");
            }
            return call.proceed();
        })));
        armed.set(true);

        assertThat(errors(tool, rebuilding)).isEmpty();
        assertThat(armed).isFalse();
    }

    @Test
    void a_cancelled_rebuild_is_an_error() throws Exception {
        Fanout<T> node = build(withSearch(connect()));
        append(node);
        node.rebuilds().start("search");
        Status rebuilding = node.status();
        assertThat(rebuilding.isHealthy()).isTrue();
        node.rebuilds().cancel("search");

        assertThat(errors(node, rebuilding)).containsExactly("needs_rebuild");
        assertThat(node.status().isHealthy()).isFalse();
    }

    @Test
    void a_retry_that_succeeds_between_two_queries_is_no_error() throws Exception {
        Fanout<T> node = start(withSearch(connect()));
        outcome = Outcome.failed(new IllegalStateException("declined"));
        append(node);
        until(() -> node.status().children().get(0).parked() > 0);
        Status parked = node.status();
        Fanout<T> tool = build(builder(Parts.intercept(connect(), Parked.class, "waiting", call -> {
            outcome = Outcome.applied();
            until(() -> node.children().parked("search").isEmpty());
            return call.proceed();
        })));

        assertThat(errors(tool, parked)).isEmpty();
    }

    @Test
    void neither_an_earlier_reading_nor_an_earlier_owner_counts_as_the_relay_s_silence() throws Exception {
        AtomicReference<Lag.Lane> lane = new AtomicReference<>();
        Storage<T> store = Parts.intercept(connect(), Lag.class, "read", call -> {
            Lag.Reading read = call.proceed();
            return lane.get() == null
                    ? read
                    : new Lag.Reading(
                            List.of(lane.get()),
                            read.places(),
                            read.historyFrom(),
                            read.hosts(),
                            read.problems(),
                            read.templates());
        });
        Fanout<T> tool = build(builder(store).lagLimits(LagLimits.defaults().late(Duration.ofMillis(100))));

        lane.set(lane(1, Optional.of(Duration.ofHours(1))));
        assertThat(tool.status().isStuck()).isTrue();
        lane.set(lane(1, Optional.empty()));
        assertThat(tool.status().isStuck()).as("released").isFalse();
        until(() -> tool.status().isStuck());
        lane.set(lane(2, Optional.empty()));
        assertThat(tool.status().isStuck()).as("taken").isFalse();
    }

    private static Lag.Lane lane(long token, Optional<Duration> silence) {
        return new Lag.Lane(0, 0, Duration.ZERO, token, silence, Duration.ZERO, Duration.ZERO);
    }

    /** Runs a rebuild to its end, and returns a status from its start. */
    private Status rebuild(Fanout<T> node) throws Exception {
        append(node);
        node.rebuilds().start("search");
        Status rebuilding = node.status();
        assertThat(rebuilding.children()).allMatch(Status.Child::needsRebuild);
        node.start();
        until(() -> node.rebuilds().latest("search").orElseThrow().state().isOver());
        return rebuilding;
    }

    private List<String> errors(Fanout<T> fanout, Status status) {
        return fanout.inspect().problems(status).stream()
                .filter(problem -> problem.severity() == Severity.ERROR)
                .map(Problem::kind)
                .toList();
    }

    private FanoutBuilder<T> withSearch(Storage<T> store) {
        Projection search = new Projection() {
            @Override
            public Outcome apply(Event event) {
                return outcome;
            }

            @Override
            public void reset() {}
        };
        return builder(store)
                .child(
                        "search",
                        c -> c.of("orders")
                                .retrySchedule(
                                        Duration.ofSeconds(1),
                                        Duration.ofSeconds(1),
                                        Duration.ofSeconds(1),
                                        Duration.ofSeconds(5))
                                .projection(search));
    }

    private FanoutBuilder<T> builder(Storage<T> store) {
        return Fanout.builder(store.asStore())
                .settings(BRISK.undecidedFor(Duration.ofMillis(100)).leaseLength(Duration.ofSeconds(60)))
                .stream("orders", s -> s.entities("order"));
    }

    private Fanout<T> build(FanoutBuilder<T> builder) {
        Fanout<T> fanout = builder.build();
        engines.add(fanout);
        return fanout;
    }

    private Fanout<T> start(FanoutBuilder<T> builder) {
        Fanout<T> fanout = build(builder);
        fanout.start();
        return fanout;
    }

    void append(Fanout<T> fanout) throws Exception {
        fanout.inTransaction(tx -> fanout.append(tx, Append.to("order", "7").eventJson("placed", "{}")));
    }

    static void until(Callable<Boolean> condition) {
        Awaitility.await().pollInterval(Duration.ofMillis(20)).atMost(PATIENCE).until(condition);
    }
}
