// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.lag;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.ChildSpec;
import dev.fanout.ConsumerSpec;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.HistoryPolicy;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Queue;
import dev.fanout.Status.Problem;
import dev.fanout.Status.Severity;
import dev.fanout.postgres.tests.kit.Warnings;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.memory.SteppingClock;
import dev.fanout.testkit.virtual.VirtualPlatform;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks when problems end and what they log, with default settings. */
@Tag("long")
class ProblemLifecycleTest {

    private static final Duration LIMIT = Duration.ofSeconds(30);
    private static final Duration SECOND = Duration.ofSeconds(1);
    private static final Duration MINUTE = Duration.ofMinutes(1);
    private static final Duration HOUR = Duration.ofHours(1);

    private final VirtualPlatform time = VirtualPlatform.seeded(42);
    private final MemoryDatabase database =
            MemoryDatabase.create(SteppingClock.over(time::nanoTime, Instant.parse("2026-01-01T00:00:00Z")));

    private record Search(List<Problem> storeProblems) implements Projection {
        @Override
        public Outcome apply(Event event) {
            return Outcome.applied();
        }
    }

    @Test
    void a_reported_problem_logs_its_start_each_change_of_severity_and_its_end() {
        Fanout<MemoryTransaction> node = start();

        assertThat(logAfter(() -> node.report(problem("wrong", Severity.WARNING, "a\nb"), HOUR)))
                .singleElement()
                .asString()
                .contains("WARN", "problem started kind=wrong subject=search", "cause=a\\nb");
        assertThat(logAfter(() -> node.report(problem("wrong", Severity.WARNING, "c"), HOUR)))
                .isEmpty();
        assertThat(logAfter(() -> node.report(problem("wrong", Severity.ERROR, "c"), HOUR)))
                .singleElement()
                .asString()
                .contains("ERROR", "problem changed");
        assertThat(logAfter(() -> node.resolve("wrong", "search")))
                .singleElement()
                .asString()
                .contains("INFO", "problem ended");
    }

    @Test
    void a_derived_problem_is_logged_and_a_restart_is_not() {
        Fanout<MemoryTransaction> node = start();

        assertThat(logAfter(() -> node.children().pause("search")))
                .singleElement()
                .asString()
                .contains("started kind=paused");
        assertThat(logAfter(() -> node.children().resume("search")))
                .singleElement()
                .asString()
                .contains("ended kind=paused");
        assertThat(logAfter(() -> node.stop(MINUTE))).isEmpty();
        assertThat(logAfter(node::start)).isEmpty();
    }

    @Test
    void a_cause_that_can_quote_rows_is_not_logged() {
        Fanout<MemoryTransaction> node = start();

        assertThat(logAfter(() -> node.report(problem("audit_failing", Severity.ERROR, "card-4111"), HOUR)))
                .singleElement()
                .asString()
                .doesNotContain("card-4111");
    }

    @Test
    void a_problem_of_a_store_ends_with_the_node_that_reported_it() {
        Fanout<MemoryTransaction> old = start(problem("wrong", Severity.ERROR, "cause"));
        for (int second = 0; second < 60; second++) {
            time.pass(SECOND);
            assertThat(kinds(old)).containsExactly("wrong");
        }

        old.close();
        Fanout<MemoryTransaction> next = start();
        time.pass(LIMIT);

        assertThat(kinds(next)).isEmpty();
    }

    @Test
    void a_stored_problem_shows_only_while_its_child_is_attached() {
        Fanout<MemoryTransaction> node = start();
        node.report(problem("rebuild_incomplete", Severity.WARNING, "cause"), HOUR);

        node.children().detach("search");
        assertThat(node.status().problems()).isEmpty();
        node.children()
                .attach(ChildSpec.<MemoryTransaction>named("search")
                        .of("assets")
                        .projection(new Search(List.of())));
        assertThat(node.status().problems()).hasSize(1);

        node.close();
        Fanout<MemoryTransaction> operator =
                Fanout.builder(database.connect(time.another())).build();
        operator.deleteStream("assets");
        assertThat(operator.status().problems()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void a_node_ends_the_hold_on_the_history_that_its_predecessor_reported(boolean policyRemains) {
        Fanout<MemoryTransaction> old = start();
        if (policyRemains) {
            old.rebuilds().setHistoryPolicy("assets", HistoryPolicy.latest());
        }
        old.report(problem("history_held", Severity.WARNING, "cause"), HOUR);
        old.close();

        Fanout<MemoryTransaction> node = start();
        assertThat(kinds(node)).contains("history_held");
        time.pass(LIMIT);

        assertThat(kinds(node)).doesNotContain("history_held");
    }

    @Test
    void an_operator_accepts_the_records_that_an_instance_has_lost() throws Exception {
        Fanout<MemoryTransaction> node = start();
        node.children()
                .attach(ChildSpec.<MemoryTransaction>named("hooks")
                        .of("assets")
                        .queue()
                        .dropBehind());
        Queue queue = node.queue("hooks");
        queue.register(InstanceSpec.of("billing").depthLimit(1));
        for (String id : List.of("a", "b", "c", "d")) {
            node.inTransaction(tx -> node.append(tx, Append.to("asset", id).event("changed", null)));
        }
        time.pass(HOUR.plus(MINUTE.multipliedBy(5)));
        queue.consume(ConsumerSpec.of(item -> Outcome.applied()));
        time.pass(MINUTE);
        assertThat(kinds(node)).containsExactly("queue_lost_records");

        node.resolve("queue_lost_records", "hooks");

        assertThat(kinds(node)).isEmpty();
    }

    private Fanout<MemoryTransaction> start(Problem... storeProblems) {
        Fanout<MemoryTransaction> node = Fanout.builder(database.connect(time.another())).stream(
                        "assets", s -> s.entities("asset").partitions(1).retention(HOUR))
                .child("search", c -> c.of("assets").projection(new Search(List.of(storeProblems))))
                .build();
        node.start();
        return node;
    }

    private static Problem problem(String kind, Severity severity, String cause) {
        return new Problem(kind, "search", severity, cause, "remedy");
    }

    private static List<String> kinds(Fanout<?> node) {
        return node.inspect().problems(node.status()).stream()
                .map(Problem::kind)
                .toList();
    }

    private List<String> logAfter(Runnable action) {
        try (Warnings log = new Warnings()) {
            action.run();
            time.pass(LIMIT);
            return log.ofAnyLevel()
                    .lines()
                    .filter(line -> line.contains("ProblemLogger")
                            && line.contains(Thread.currentThread().getName()))
                    .toList();
        }
    }
}
