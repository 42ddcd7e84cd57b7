// SPDX-License-Identifier: Apache-2.0
package com.example.jobs;

import static com.example.support.Applications.PATIENCE;
import static com.example.support.Applications.publish;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.example.support.Applications;
import dev.fanout.Fanout;
import dev.fanout.Queue;
import dev.fanout.spring.boot.FanoutConsumer;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;

/** Runs the recipe for a long job with the default lease and retries, for which some tests wait half a minute. */
@FanoutTest
@Tag("long")
class LongJobRecipeTest {

    private static final Duration LEASE = Duration.ofSeconds(30);

    static class WithLimit {
        final AtomicInteger failures = new AtomicInteger();

        @FanoutConsumer(value = "limited", maxAttempts = "2")
        void run(Exports.Requested export) {
            failOnBug(export, failures);
        }
    }

    private final List<String> started = new CopyOnWriteArrayList<>();
    private final List<String> finished = new CopyOnWriteArrayList<>();
    private final CountDownLatch longJobMayEnd = new CountDownLatch(1);
    private volatile boolean fixed;
    private TestDatabase database;

    @BeforeEach
    void emptyDatabase(TestDatabase database) {
        this.database = database;
        database.reset();
    }

    @Test
    void a_job_outlasts_its_lease_and_the_handler_timeout_and_runs_once_on_two_replicas() {
        try (var first = start();
                var second = start()) {
            try {
                publish(first, new Exports.Requested("long", 1));
                await().atMost(PATIENCE).until(() -> started.contains("long"));
                publish(second, new Exports.Requested("short", 1));
                await().atMost(PATIENCE).until(() -> finished.contains("short"));

                await().during(LEASE.plusSeconds(5))
                        .atMost(PATIENCE)
                        .until(() -> started.equals(List.of("long", "short")));
            } finally {
                longJobMayEnd.countDown();
            }
            await().atMost(PATIENCE).until(() -> finished.equals(List.of("short", "long")));
        }
    }

    @Test
    void a_job_with_a_bug_is_retried_until_the_fix_unless_max_attempts_ends_it() {
        try (var application = start(WithLimit.class)) {
            Fanout<?> fanout = application.getBean(Fanout.class);
            publish(application, new Exports.Requested("bug", 1));

            await().atMost(PATIENCE)
                    .until(() -> !fanout.queue("limited").allDead(10).isEmpty()
                            && Collections.frequency(started, "bug") > 2);
            assertThat(application.getBean(WithLimit.class).failures).hasValue(2);
            assertThat(fanout.queue("exports").allDead(10)).isEmpty();

            fixed = true;
            await().atMost(PATIENCE).until(() -> finished.contains("bug"));
        }
    }

    @Test
    void several_jobs_that_fail_while_none_succeeds_stay_alive() {
        try (var application = application().run("--fanout.retry-backoff=20ms", "--fanout.retry-backoff-cap=100ms")) {
            Queue jobs = application.getBean(Fanout.class).queue("exports");
            publish(application, new Exports.Requested("bug", 1), new Exports.Requested("bug-2", 1));

            await().atMost(PATIENCE).until(() -> started.size() > 30);
            assertThat(jobs.allDead(10)).isEmpty();

            fixed = true;
            await().atMost(PATIENCE).until(() -> finished.size() == 2);
        }
    }

    @Test
    void a_job_that_outlasts_the_shutdown_starts_again_after_a_restart() {
        try {
            try (var application = start()) {
                publish(application, new Exports.Requested("long", 1));
                await().atMost(PATIENCE).until(() -> started.contains("long"));
            }
            try (var restarted = start()) {
                await().atMost(PATIENCE).until(() -> started.equals(List.of("long", "long")));
                longJobMayEnd.countDown();
                await().atMost(PATIENCE).until(() -> finished.contains("long"));
                Fanout<?> fanout = restarted.getBean(Fanout.class);
                assertThat(fanout.queue("exports").allDead(10)).isEmpty();
            }
        } finally {
            longJobMayEnd.countDown();
        }
    }

    private void export(String id) throws IOException, InterruptedException {
        started.add(id);
        if (id.equals("long")) {
            longJobMayEnd.await();
        } else if (id.equals("network")) {
            throw new IOException("the file server is down");
        } else if (id.startsWith("bug") && !fixed) {
            throw new IllegalStateException("a bug");
        }
        finished.add(id);
    }

    private static void failOnBug(Exports.Requested export, AtomicInteger failures) {
        if (export.id().equals("bug")) {
            failures.incrementAndGet();
            throw new IllegalStateException("a bug");
        }
    }

    private ConfigurableApplicationContext start(Class<?>... others) {
        return application().sources(others).run("--fanout.handler-timeout=10s", "--fanout.shutdown-timeout=1s");
    }

    private SpringApplicationBuilder application() {
        Exports.Exporter exporter = (id, _) -> export(id);
        return Applications.of(database, Exports.class)
                .initializers(starting -> starting.getBeanFactory().registerSingleton("exporter", exporter));
    }
}
