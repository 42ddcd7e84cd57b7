// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.children;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.ChildSpec;
import dev.fanout.ConsumerSpec;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.postgres.tests.kit.Warnings;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.memory.SteppingClock;
import dev.fanout.testkit.virtual.VirtualPlatform;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

/** Checks, on virtual time, what the log says about a failing handler. */
class FailureLogTest {

    private final VirtualPlatform time = VirtualPlatform.seeded(42);
    private final MemoryDatabase database =
            MemoryDatabase.create(SteppingClock.over(time::nanoTime, Instant.parse("2026-01-01T00:00:00Z")));

    @Test
    void an_items_first_failure_is_a_warning_with_its_exception() {
        AtomicInteger calls = new AtomicInteger();
        try (Warnings log = new Warnings()) {
            var node = start(ChildSpec::queue);
            node.queue("sales").declare(InstanceSpec.of("mail"));
            node.queue("sales").consume(ConsumerSpec.of(item -> {
                calls.incrementAndGet();
                throw new IllegalStateException("no address");
            }));
            time.pass(Duration.ofSeconds(5));
            append(node, "7");

            assertThat(calls).hasValueGreaterThan(3);
            assertThat(log.lines())
                    .filteredOn(line -> line.contains("the handler failed"))
                    .singleElement()
                    .asString()
                    .contains("queue=sales", "order/7", "no address");
            assertThat(log.ofAnyLevel()).contains("at " + getClass().getName()).doesNotContain("secret");
        }
    }

    @Test
    void no_warning_or_problem_shows_a_generated_id_outside_a_command() {
        String id = "fanout-unordered-0d6671bb-6934-4bc4-9a11-3c8490d3ee24";
        try (Warnings log = new Warnings()) {
            var node = start(child -> child.projection(_ -> Outcome.failed(new NullPointerException("a bug"))));
            append(node, id);

            assertThat(log.ofAnyLevel())
                    .contains("entity=unordered event 0d6671bb")
                    .doesNotContain("/" + id);
            assertThat(node.inspect().problems(node.status())).anySatisfy(problem -> {
                assertThat(problem.summary())
                        .contains("unordered event 0d6671bb")
                        .doesNotContain(id);
                assertThat(problem.remedy()).contains("order " + id);
            });
        }
    }

    @Test
    void the_cleanup_after_a_rebuild_says_that_nothing_is_lost() {
        try (Warnings log = new Warnings()) {
            var node = start(child -> child.projection(new Projection() {
                @Override
                public Outcome apply(Event event) {
                    return Outcome.applied();
                }

                @Override
                public void reset() {}
            }));
            append(node, "7");
            node.rebuilds().start("sales");
            time.pass(Duration.ofMinutes(15));

            assertThat(log.ofAnyLevel()).contains("done (in place)", "cleaned up rows=", "lose nothing");
        }
    }

    @Test
    void only_a_success_ends_a_failure() {
        AtomicBoolean broken = new AtomicBoolean(true);
        try (Warnings log = new Warnings()) {
            var node = start(child -> child.joins(true).transactional((event, tx) -> {
                if (event.entity().id().equals("6")) {
                    return Outcome.park("rejected");
                }
                return broken.get() ? Outcome.failed(new IllegalStateException("a bug")) : Outcome.applied();
            }));
            append(node, "6");
            append(node, "7");
            append(node, "6");
            assertThat(log.ofAnyLevel()).contains("a bug").doesNotContain("delivers again");

            broken.set(false);
            time.pass(Duration.ofMinutes(2));
            assertThat(log.ofAnyLevel()).containsOnlyOnce("delivers again");
        }
    }

    private Fanout<MemoryTransaction> start(UnaryOperator<ChildSpec<MemoryTransaction>> options) {
        Fanout<MemoryTransaction> node = Fanout.builder(database.connect(time.another())).stream(
                        "orders", stream -> stream.entities("order").partitions(1))
                .child("sales", child -> options.apply(child.of("orders")))
                .build();
        node.start();
        return node;
    }

    private void append(Fanout<MemoryTransaction> node, String id) {
        try (MemoryTransaction tx = database.begin()) {
            node.append(tx, Append.to("order", id).eventJson("placed", "{\"card\": \"secret\"}"));
            tx.commit();
        }
        time.pass(Duration.ofMinutes(2));
    }
}
