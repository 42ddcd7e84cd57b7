// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.retention;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Append;
import dev.fanout.ChildSpec;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Filter;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.postgres.tests.kit.Warnings;
import dev.fanout.testkit.Drained;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

/** Adds a read model that declares no start, as the Spring Boot starter does for a handler with a reset. */
abstract class ImpliedHistoryScenarios<T> {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    final List<String> received = new CopyOnWriteArrayList<>();

    abstract FanoutBuilder<T> builder();

    @Test
    void a_new_child_gets_each_tenants_earlier_events_as_replays_and_later_ones_as_new() throws Exception {
        publish("1", "2");

        try (Fanout<T> fanout = withTotals(shop(), c -> c.of("orders")).build()) {
            append(fanout, "3"); // before the backfill can start
            drain(fanout);

            assertThat(received).containsExactlyInAnyOrder("1 replayed", "2 replayed", "3");
            assertThat(fanout.status().problems()).isEmpty();
        }
    }

    @Test
    void two_replicas_share_one_backfill() throws Exception {
        publish("1");

        try (Fanout<T> first = withTotals(shop(), c -> c.of("orders")).build();
                Fanout<T> second = withTotals(shop(), c -> c.of("orders")).build()) {
            first.start();
            drain(second);
            Drained.await(first, TIMEOUT);
        }

        assertThat(received).containsExactly("1 replayed");
    }

    @Test
    void a_process_without_the_implied_start_finishes_it_after_a_rollback() throws Exception {
        publish("1");
        withTotals(shop(), c -> c.of("orders")).build().close();

        try (Fanout<T> fanout = plainTotals().build()) {
            drain(fanout);
        }

        assertThat(received).containsExactly("1 replayed");
    }

    @Test
    void a_child_that_has_run_replays_nothing_also_under_a_new_name() throws Exception {
        publish("1");
        plainTotals().build().close();
        publish("2");

        try (Fanout<T> fanout = withTotals(shop(), c -> c.of("orders")).build()) {
            drain(fanout);
        }
        FanoutBuilder<T> renamed =
                shop().child("sums", c -> c.of("orders").renamedFrom("totals").projection(this::apply));
        EngineAccess.of(renamed).impliedHistory("sums");
        try (Fanout<T> fanout = renamed.build()) {
            append(fanout, "3");
            drain(fanout);

            assertThat(received).containsExactly("2", "3");
            assertThat(fanout.status().problems()).isEmpty();
        }
    }

    @Test
    void a_gained_type_is_reported_with_the_command_that_ends_the_report() throws Exception {
        publish("before-its-start");
        Projection resettable = new Projection() {
            @Override
            public Outcome apply(Event event) {
                return ImpliedHistoryScenarios.this.apply(event);
            }

            @Override
            public void reset() {
                received.clear();
            }
        };
        try (Fanout<T> fanout = shop().child(
                        "totals",
                        c -> c.of("orders").filter(Filter.type("order.placed")).projection(resettable))
                .build()) {
            fanout.inTransaction(
                    tx -> fanout.append(tx, Append.to("order", "paid").event("order.paid", null)));
            drain(fanout);
        }
        FanoutBuilder<T> next = shop().child(
                        "totals",
                        c -> c.of("orders")
                                .filter(Filter.type("order.placed", "order.paid"))
                                .projection(resettable));
        EngineAccess.of(next).impliedHistory("totals");

        try (Fanout<T> fanout = next.build()) {
            drain(fanout);
            await().atMost(TIMEOUT).until(() -> !fanout.status().problems().isEmpty());
            assertThat(fanout.status().problems()).singleElement().satisfies(problem -> {
                assertThat(problem.kind()).isEqualTo("rebuild_incomplete");
                assertThat(problem.cause()).contains("[order.paid]");
                assertThat(problem.remedy()).isEqualTo("After the rollout, run `fanout rebuild totals`.");
            });

            fanout.rebuilds().start("totals");
            fanout.rebuilds().await("totals", TIMEOUT, progress -> {});

            assertThat(received).containsExactly("before-its-start replayed", "paid replayed");
            assertThat(fanout.status().problems()).isEmpty();
        }
    }

    @Test
    void a_child_of_a_new_stream_needs_no_backfill() throws Exception {
        try (Fanout<T> fanout = withTotals(shop(), c -> c.of("orders")).build()) {
            append(fanout, "1");
            drain(fanout);

            assertThat(received).containsExactly("1");
            assertThat(fanout.rebuilds().await("totals", TIMEOUT, progress -> {}))
                    .isEmpty();
        }
    }

    @Test
    void a_declared_start_wins() throws Exception {
        publish("1");

        try (Fanout<T> fanout =
                withTotals(shop(), c -> c.of("orders").fromBeginning()).build()) {
            drain(fanout);
        }

        assertThat(received).containsExactly("1");
    }

    @Test
    void a_child_of_a_new_child_stream_gets_the_parents_history() throws Exception {
        publish("1");

        try (Fanout<T> fanout = withTotals(withLink(), c -> c.of("placed")).build()) {
            drain(fanout);
        }

        assertThat(received).containsExactly("1 replayed");
    }

    @Test
    void a_child_behind_another_processes_filter_starts_at_the_tail_and_says_so() throws Exception {
        try (Fanout<T> upstream = withLink().build();
                Warnings log = new Warnings()) {
            append(upstream, "1");
            drain(upstream);

            try (Fanout<T> fanout = withTotals(builder().stream("placed", s -> s), c -> c.of("placed"))
                    .build()) {
                append(upstream, "2");
                Drained.await(upstream, TIMEOUT);
                drain(fanout);
            }

            assertThat(received).containsExactly("2");
            assertThat(log.lines()).anyMatch(line -> line.contains("child 'totals' gets no earlier events"));
        }
    }

    private FanoutBuilder<T> shop() {
        return builder().stream("orders", s -> s.entities("order"));
    }

    private FanoutBuilder<T> withLink() {
        return shop().stream("placed", s -> s)
                .child("link", c -> c.of("orders").filter(Filter.type("order.placed")).stream("placed"));
    }

    private FanoutBuilder<T> plainTotals() {
        return shop().child("totals", c -> c.of("orders").projection(this::apply));
    }

    FanoutBuilder<T> withTotals(FanoutBuilder<T> builder, UnaryOperator<ChildSpec<T>> options) {
        EngineAccess.of(builder).impliedHistory("totals");
        return builder.child("totals", c -> options.apply(c).projection(this::apply));
    }

    private Outcome apply(Event event) {
        received.add(event.entity().id() + (event.replayed() ? " replayed" : ""));
        return Outcome.applied();
    }

    void publish(String... ids) throws Exception {
        try (Fanout<T> fanout = shop().build()) {
            fanout.start();
            for (String id : ids) {
                append(fanout, id);
            }
            Drained.await(fanout, TIMEOUT);
        }
    }

    private void append(Fanout<T> fanout, String id) throws Exception {
        Append append = Append.to(new EntityRef("tenant-" + id, "order", id)).event("order.placed", Map.of());
        fanout.inTransaction(tx -> fanout.append(tx, append));
    }

    private void drain(Fanout<T> fanout) {
        fanout.start();
        Drained.await(fanout, TIMEOUT);
    }
}
