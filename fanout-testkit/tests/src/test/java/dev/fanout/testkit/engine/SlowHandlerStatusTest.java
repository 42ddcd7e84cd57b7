// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.ChildSpec;
import dev.fanout.ConsumerSpec;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Generations;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Rate;
import dev.fanout.Rebuilds;
import dev.fanout.Status;
import dev.fanout.Status.Problem;
import dev.fanout.TransactionalProjection;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.time.Duration;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A late child names its handler if that is the cause. A second process reads the problems, as the command line does. */
@Tag("long")
class SlowHandlerStatusTest extends VirtualScene {

    private final Fanout<MemoryTransaction> observer = Fanout.builder(connect()).stream(
                    "assets", stream -> stream.entities("asset"))
            .build();
    private final FanoutBuilder<MemoryTransaction> builder = Fanout.builder(connect());
    private Duration callTime = Duration.ofMillis(200);
    private int entities = Integer.MAX_VALUE;
    private int appended;
    private Status statusAtEnd = observer.status();
    private List<Problem> problemsAtEnd = List.of();

    @Test
    void a_plain_projection_is_told_its_concurrency_until_it_has_caught_up() {
        start(child -> child.projection(event -> handle()));
        arrive(18, 60);

        Problem late = only("late");
        assertThat(late.cause()).isEqualTo("its handler takes 200 ms per call, and uses 1 of 1 threads on average");
        assertThat(late.remedy()).startsWith("Nothing is lost. ").contains("use concurrency(5)");
        assertThat(statusAtEnd.problems()).isEmpty();
        assertThat(statusAtEnd.isHealthy()).isTrue();

        time.pass(SECOND.multipliedBy(5));
        assertThat(problems()).isEmpty();
    }

    @Test
    void a_transactional_projection_is_told_its_concurrency_its_pool_and_the_cost_in_order() {
        start(child -> child.transactional((event, tx) -> handle()));
        arrive(18, 60);

        assertThat(only("late").remedy())
                .contains("use concurrency(5)", "maximumPoolSize of at least 12", "order only within each entity")
                .containsSubsequence("a list", "concurrency", "lost updates")
                .doesNotContain("partition");
    }

    @Test
    void a_strict_order_is_not_told_a_concurrency_that_its_start_would_refuse() {
        start(child -> child.transactional((event, tx) -> handle()).strictOrder());
        arrive(18, 60);

        assertThat(only("late").remedy()).contains("remove strictOrder").doesNotContain("use concurrency");
    }

    @Test
    void a_serial_handler_is_told_that_partitions_do_not_help() {
        class Serial implements TransactionalProjection<MemoryTransaction> {
            @Override
            public Outcome apply(Event event, MemoryTransaction tx) {
                return handle();
            }
        }
        EngineAccess.of(builder).serial("mail");
        start(child -> child.transactional(new Serial()));
        arrive(18, 60);

        assertThat(only("late").cause()).endsWith("runs 1 at a time across all partitions");
        assertThat(only("late").remedy()).contains("use concurrency(").doesNotContain("partition");
    }

    @Test
    void a_backlog_on_one_entity_is_named_as_the_reason_for_idle_threads() {
        entities = 1;
        start(child -> child.projection(event -> handle()).concurrency(16));
        arrive(18, 60);

        assertThat(only("late").remedy()).contains("the events of an entity run one at a time");
    }

    @Test
    void a_consumer_is_told_its_concurrency() {
        Fanout<MemoryTransaction> node = start(ChildSpec::queue);
        node.queue("mail").register(InstanceSpec.of("all").inFlight(100));
        node.queue("mail").consume(ConsumerSpec.of(item -> handle()));
        arrive(18, 60);

        Problem late = only("queue_late");
        assertThat(observer.inspect().isAdvice(late)).isTrue();
        assertThat(late.cause()).contains("200 ms per call");
        assertThat(late.remedy()).contains("use concurrency(5)");
    }

    @Test
    void a_rate_limit_is_not_blamed_on_the_handler() {
        start(child -> child.projection(event -> handle()).rate(Rate.perSecond(3)));
        arrive(18, 60);

        assertThat(only("throttled").cause()).doesNotContain("handler");
    }

    @Test
    void a_busy_handler_that_keeps_up_behind_a_delay_is_no_problem() {
        start(child -> child.projection(event -> handle()).delay(MINUTE));
        arrive(4, 120);

        assertThat(problemsAtEnd).isEmpty();
    }

    @Test
    void a_slow_filter_is_not_blamed_on_the_handler() {
        start(child -> child.filter("slow").projection(event -> Outcome.applied()));
        arrive(18, 90);

        assertThat(only("late").cause()).doesNotContain("handler");
    }

    @Test
    void the_generation_that_a_rebuild_fills_is_not_late() {
        class Mail implements Projection, Generations<Projection> {
            @Override
            public Outcome apply(Event event) {
                return handle();
            }

            @Override
            public Projection open(int generation) {
                return this;
            }
        }
        callTime = Duration.ZERO;
        Fanout<MemoryTransaction> node = start(child -> child.projection(new Mail()));
        arrive(100, 10);
        time.pass(MINUTE);
        callTime = Duration.ofMillis(200);
        node.rebuilds().start("mail", Rebuilds.Option.BESIDE);
        arrive(1, 60);

        assertThat(statusAtEnd.allChildren())
                .anyMatch(copy -> copy.child().equals("mail@1") && copy.lag().state() == Status.State.BURST);
        assertThat(problemsAtEnd).noneMatch(problem -> problem.subject().equals("mail@1"));
    }

    private Outcome handle() {
        time.pass(callTime);
        return Outcome.applied();
    }

    private Fanout<MemoryTransaction> start(UnaryOperator<ChildSpec<MemoryTransaction>> child) {
        Fanout<MemoryTransaction> node = builder.stream("assets", stream -> stream.entities("asset"))
                .filter("slow", event -> handle().acknowledged())
                .child("mail", spec -> child.apply(spec.of("assets")))
                .build();
        node.start();
        return node;
    }

    private void arrive(int perSecond, int seconds) {
        for (int second = 0; second < seconds; second++) {
            time.schedule(
                    SECOND.multipliedBy(second),
                    () -> append(
                            observer,
                            IntStream.range(0, perSecond)
                                    .mapToObj(i -> "e" + appended++ % entities)
                                    .toArray(String[]::new)));
        }
        // A busy handler keeps pass() from returning, so a task reads the problems.
        time.schedule(SECOND.multipliedBy(seconds), () -> {
            statusAtEnd = observer.status();
            problemsAtEnd = problems();
            callTime = Duration.ZERO;
        });
        time.pass(SECOND.multipliedBy(seconds + 1));
    }

    private List<Problem> problems() {
        return observer.inspect().problems(observer.status());
    }

    private Problem only(String kind) {
        assertThat(problemsAtEnd).extracting(Problem::kind).containsExactly(kind);
        return problemsAtEnd.get(0);
    }
}
