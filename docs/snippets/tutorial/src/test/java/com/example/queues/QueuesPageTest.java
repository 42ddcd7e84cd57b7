// SPDX-License-Identifier: Apache-2.0
package com.example.queues;

import static com.example.support.Applications.PATIENCE;
import static com.example.support.Applications.publish;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.example.support.Applications;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.Queue;
import dev.fanout.spring.boot.FanoutConsumer;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.OnEvent;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import dev.fanout.testkit.TestTime;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BrokenBarrierException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.context.ConfigurableApplicationContext;

/** Runs the examples of queues.md that follow its first one. */
@FanoutTest
@Tag("long")
class QueuesPageTest {

    @FanoutEvent(type = "order.placed", entity = "order", id = "id")
    record OrderPlaced(String id) {}

    static class Renderer {
        final List<String> rendered = new CopyOnWriteArrayList<>();
        volatile boolean template;

        boolean hasTemplate() {
            return template;
        }

        void render(String id) {
            rendered.add(id);
        }
    }

    private final Renderer renderer = new Renderer();
    private TestDatabase database;

    @BeforeEach
    void emptyDatabase(TestDatabase database) {
        this.database = database;
        database.reset();
    }

    // snippet: spring-consumer-parallel
    @FanoutConsumer(value = "invoices", concurrency = "4", inFlight = "8")
    // end
    static class Parallel {
        private final CyclicBarrier fourJobs = new CyclicBarrier(4);
        private final Renderer renderer;

        Parallel(Renderer renderer) {
            this.renderer = renderer;
        }

        @OnEvent
        void render(OrderPlaced order) throws InterruptedException, BrokenBarrierException, TimeoutException {
            fourJobs.await(PATIENCE.toSeconds(), TimeUnit.SECONDS);
            renderer.render(order.id());
        }
    }

    @Test
    void a_replica_runs_four_jobs_at_a_time() {
        try (var application = start(Parallel.class)) {
            publish(
                    application,
                    IntStream.range(0, 4)
                            .mapToObj(id -> new OrderPlaced("" + id))
                            .toArray());

            await().atMost(PATIENCE).until(() -> renderer.rendered.size() == 4);
            assertThat(queue(application).instances(1).getFirst().spec().inFlight())
                    .isEqualTo(8);
        }
    }

    record Deferring(Renderer renderer) {
        // snippet: spring-consumer-outcome
        @FanoutConsumer("invoices")
        Outcome render(OrderPlaced order) {
            if (!renderer.hasTemplate()) {
                return Outcome.retry(Duration.ofMinutes(5));
            }
            renderer.render(order.id());
            return Outcome.applied();
        }
        // end
    }

    @Test
    void a_deferred_job_waits_for_its_retry() {
        try (var application = start(Deferring.class)) {
            Queue invoices = queue(application);
            publish(application, new OrderPlaced("7"));
            await().atMost(PATIENCE)
                    .until(() -> invoices.status("default").orElseThrow().retrying() == 1);
            assertThat(renderer.rendered).isEmpty();

            renderer.template = true;
            invoices.retryNow("default");

            await().atMost(PATIENCE).until(() -> renderer.rendered.equals(List.of("7")));
        }
    }

    // snippet: spring-consumer-attempts
    @FanoutConsumer(value = "invoices", maxAttempts = "3")
    // end
    record Limited(Renderer renderer) {
        @OnEvent
        void render(OrderPlaced order) {
            renderer.render(order.id());
            throw new IllegalStateException("no address");
        }
    }

    @Test
    void a_job_is_dead_after_three_failures() {
        try (var application = start(Limited.class)) {
            publish(application, new OrderPlaced("7"));
            await().atMost(PATIENCE).until(() -> !renderer.rendered.isEmpty());

            TestTime.advance(Duration.ofHours(1), application.getBean(Fanout.class));

            assertThat(queue(application).allDead(10)).hasSize(1);
            assertThat(renderer.rendered).containsExactly("7", "7", "7");
        }
    }

    private ConfigurableApplicationContext start(Class<?> consumer) {
        return Applications.of(database, consumer)
                .initializers(starting -> starting.getBeanFactory().registerSingleton("renderer", renderer))
                .run();
    }

    private static Queue queue(ConfigurableApplicationContext application) {
        return application.getBean(Fanout.class).queue("invoices");
    }
}
