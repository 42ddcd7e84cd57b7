// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.ChildSpec;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.Status;
import dev.fanout.Status.Problem;
import dev.fanout.Status.Severity;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.internal.store.EventAttempts;
import dev.fanout.internal.store.Parked;
import dev.fanout.internal.store.Storage;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.net.ConnectException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks {@code parked_events} for a child with {@code maxAttempts}, from a process that does not declare the child. */
class AttemptLimitProblemTest extends VirtualScene {

    private static final Outcome DOWN = Outcome.failed(new ConnectException("payments are down"));

    private Outcome outcome = DOWN;

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void the_retries_are_a_warning_that_names_the_limit_and_the_fallback(boolean scheduled) {
        start(child ->
                (scheduled ? child.retrySchedule(MINUTE) : child).maxAttempts(3).fallback((event, cause) -> {}));

        assertThat(problems()).singleElement().satisfies(problem -> {
            assertThat(problem.kind()).isEqualTo("parked_events");
            assertThat(problem.severity()).isEqualTo(Severity.WARNING);
            assertThat(problem.remedy())
                    .contains("After 3 counted failures (maxAttempts), an event goes to the fallback")
                    .doesNotContain("three days");
        });
        time.pass(MINUTE.multipliedBy(3));
        assertThat(problems()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void the_warning_becomes_an_error_without_a_fallback(boolean scheduled) {
        start(child -> (scheduled ? child.retrySchedule(MINUTE) : child).maxAttempts(2));
        String limit = "After 2 counted failures (maxAttempts), an event stays parked, and each requeue allows one";

        assertThat(problems()).singleElement().satisfies(problem -> {
            assertThat(problem.severity()).isEqualTo(Severity.WARNING);
            assertThat(problem.remedy()).contains(limit).doesNotContain("three days");
        });
        time.pass(MINUTE.multipliedBy(3));
        assertThat(problems()).singleElement().satisfies(problem -> {
            assertThat(problem.severity()).isEqualTo(Severity.ERROR);
            assertThat(problem.remedy()).contains("`fanout parked list charge`", limit);
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_fallback_that_runs_is_only_a_warning(boolean permanent) {
        outcome = permanent ? Outcome.park("declined") : DOWN;
        List<Problem> meanwhile = new ArrayList<>();
        start(child -> child.maxAttempts(1).fallback((event, cause) -> meanwhile.addAll(problems())));

        assertThat(meanwhile).singleElement().satisfies(problem -> {
            assertThat(problem.severity()).isEqualTo(Severity.WARNING);
            assertThat(problem.remedy()).contains("After 1 counted failure (maxAttempts)");
        });
        assertThat(problems()).isEmpty();
    }

    @Test
    void a_failing_fallback_is_a_warning_until_its_retries_end() {
        AtomicBoolean forGood = new AtomicBoolean();
        start(child -> child.maxAttempts(1)
                .noRetryOn(IllegalArgumentException.class)
                .fallback((event, cause) -> {
                    throw forGood.get()
                            ? new IllegalArgumentException("invalid")
                            : new IllegalStateException("no such order");
                }));

        assertThat(problems()).singleElement().satisfies(problem -> {
            assertThat(problem.severity()).isEqualTo(Severity.WARNING);
            assertThat(problem.cause()).contains("the fallback failed", "no such order");
        });
        forGood.set(true);
        time.pass(MINUTE);
        assertThat(problems()).singleElement().satisfies(problem -> {
            assertThat(problem.severity()).isEqualTo(Severity.ERROR);
            assertThat(problem.remedy()).contains("requeue then runs only the fallback");
        });
    }

    @Test
    void an_entity_that_is_released_between_two_queries_is_no_error() {
        start(child -> child.maxAttempts(2).fallback((event, cause) -> {}));
        AtomicBoolean released = new AtomicBoolean();
        Storage<MemoryTransaction> slow = Intercepted.store(Storage.of(connect()), Parked.class, call -> {
            if (call.is("waiting") && !released.getAndSet(true)) {
                time.pass(MINUTE);
            }
            return call.proceed();
        });

        assertThat(problems(slow)).map(Problem::severity).containsExactly(Severity.WARNING);
        assertThat(released).isTrue();
    }

    @Test
    void a_child_without_the_option_keeps_its_remedy_and_costs_a_query_only_while_it_has_parked_events() {
        outcome = Outcome.applied();
        Fanout<MemoryTransaction> node = start(child -> child);
        AtomicInteger queries = new AtomicInteger();
        Intercepted.Interceptor counting = call -> {
            queries.incrementAndGet();
            return call.proceed();
        };

        assertThat(problems(Intercepted.store(Storage.of(connect()), EventAttempts.class, counting)))
                .isEmpty();
        assertThat(queries).hasValue(0);

        outcome = DOWN;
        append(node, "8");
        for (int i = 0; i < 30; i++) {
            append(node, "healthy");
            time.pass(SECOND);
        }
        assertThat(problems(Intercepted.store(Storage.of(connect()), EventAttempts.class, counting)))
                .singleElement()
                .satisfies(problem ->
                        assertThat(problem.remedy()).contains("three days").doesNotContain("maxAttempts"));
        assertThat(queries).hasValue(1);
    }

    /** Starts a node, and lets it deliver one event. */
    private Fanout<MemoryTransaction> start(UnaryOperator<ChildSpec<MemoryTransaction>> options) {
        Fanout<MemoryTransaction> node = Fanout.builder(connect()).stream(
                        "assets", stream -> stream.entities("asset").partitions(1))
                .child(
                        "charge",
                        child -> options.apply(child.of("assets")
                                .projection(
                                        event -> event.entity().id().equals("healthy") ? Outcome.applied() : outcome)))
                .build();
        node.start();
        append(node, "7");
        time.pass(SECOND.multipliedBy(2));
        return node;
    }

    private List<Problem> problems() {
        return problems(Storage.of(connect()));
    }

    private static List<Problem> problems(Storage<MemoryTransaction> store) {
        Fanout<MemoryTransaction> tool = Fanout.builder(store.asStore()).build();
        Status status = EngineAccess.lag(tool);
        return tool.inspect().problems(status);
    }
}
