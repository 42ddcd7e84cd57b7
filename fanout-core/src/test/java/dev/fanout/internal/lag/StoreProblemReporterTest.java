// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.lag;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Status.Problem;
import dev.fanout.Status.Severity;
import dev.fanout.internal.runtime.NextStep;
import dev.fanout.internal.runtime.Worker;
import dev.fanout.internal.store.Lag;
import dev.fanout.internal.store.Platform;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

class StoreProblemReporterTest {

    private static final Problem PROBLEM = new Problem("moved", "orders", Severity.ERROR, "keys moved", "republish");

    private final List<String> calls = new ArrayList<>();
    private Supplier<List<Problem>> problems = () -> List.of(PROBLEM);
    private long nanos;

    private final Worker delivery = proxy(
            Worker.class, (proxy, method, args) -> method.getName().equals("step") ? NextStep.ON_SIGNAL : "child=a");
    private final Platform platform =
            proxy(Platform.class, (proxy, method, args) -> method.getName().equals("nanoTime") ? nanos : null);
    private final Lag distances = proxy(Lag.class, (proxy, method, args) -> calls.add(method.getName()));

    @Test
    void a_problem_is_reported_renewed_and_resolved() throws Exception {
        Worker worker = StoreProblemReporter.wrap(delivery, "search", new Store(), distances, platform);
        assertThat(worker.step().nanos()).isEqualTo(Duration.ofSeconds(5).toNanos());
        stepAfter(worker, 5);
        assertThat(calls).containsExactly("report");

        problems = () -> {
            throw new IllegalStateException("a failing check keeps the last result");
        };
        stepAfter(worker, 60);
        assertThat(calls).containsExactly("report", "report");

        problems = List::of;
        stepAfter(worker, 5);
        stepAfter(worker, 60);
        assertThat(calls).containsExactly("report", "report", "resolve");
    }

    @Test
    void a_projection_without_the_method_is_not_polled() {
        assertThat(StoreProblemReporter.wrap(delivery, "search", event -> Outcome.applied(), distances, platform))
                .isSameAs(delivery);
    }

    private void stepAfter(Worker worker, int seconds) throws Exception {
        nanos += Duration.ofSeconds(seconds).toNanos();
        worker.step();
    }

    private static <T> T proxy(Class<T> type, InvocationHandler handler) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }

    private final class Store implements Projection {
        @Override
        public Outcome apply(Event event) {
            return Outcome.applied();
        }

        @Override
        public List<Problem> storeProblems() {
            return problems.get();
        }
    }
}
