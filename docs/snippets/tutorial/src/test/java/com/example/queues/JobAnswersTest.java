// SPDX-License-Identifier: Apache-2.0
package com.example.queues;

import static com.example.support.Applications.PATIENCE;
import static com.example.support.Applications.publish;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.example.support.Applications;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.Queue;
import dev.fanout.spring.boot.EventAppender;
import dev.fanout.spring.boot.FanoutConsumer;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import dev.fanout.testkit.TestTime;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

/** Checks the answers of "How do I" in queues.md, and the repeating timer of schedules.md. */
@FanoutTest
@Tag("long")
class JobAnswersTest {

    @FanoutEvent(type = "export.requested", entity = "export", id = "id")
    record Requested(String id, String format) {}

    @FanoutEvent(type = "export.ended", entity = "export", id = "id")
    record Ended(String id) {}

    static class Calls {
        final List<String> seen = new CopyOnWriteArrayList<>();
        volatile Instant oldestWanted = Instant.MIN;
    }

    private final Calls calls = new Calls();
    private TestDatabase database;

    @BeforeEach
    void emptyDatabase(TestDatabase database) {
        this.database = database;
        database.reset();
    }

    record Exports(Calls calls) {
        @FanoutConsumer(value = "exports", maxAttempts = "1")
        void run(Requested export) throws InterruptedException {
            calls.seen.add(export.format());
            if (export.format().equals("unknown")) {
                throw new IllegalArgumentException("no such format");
            }
            if (export.format().equals("slow") && calls.seen.size() == 1) {
                new CountDownLatch(1).await();
            }
        }
    }

    @Test
    void timers_under_one_key_give_one_job_with_the_last_payload() {
        try (var application = start(Exports.class)) {
            schedule(application, new Requested("7", "csv"));
            schedule(application, new Requested("7", "pdf"));

            TestTime.advance(Duration.ofHours(2), fanout(application));

            awaitNoJobs(application);
            assertThat(calls.seen).containsExactly("pdf");
        }
    }

    @Test
    void a_new_event_replaces_a_job_that_has_failed_once_and_was_discarded() {
        try (var application = start(Exports.class)) {
            Queue exports = queue(application);
            publish(application, new Requested("7", "unknown"));
            await().atMost(PATIENCE).until(() -> !exports.allDead(1).isEmpty());

            exports.discard(exports.allDead(1));
            publish(application, new Requested("7", "pdf"));

            awaitNoJobs(application);
            assertThat(calls.seen).containsExactly("unknown", "pdf");
            assertThat(exports.allDead(1)).isEmpty();
        }
    }

    @Test
    void a_shutdown_repeats_a_job_that_has_one_attempt() {
        try (var application = start(Exports.class, "--fanout.shutdown-timeout=1s")) {
            publish(application, new Requested("7", "slow"));
            await().atMost(PATIENCE).until(() -> !calls.seen.isEmpty());
        }
        try (var application = start(Exports.class)) {
            awaitNoJobs(application);
            assertThat(calls.seen).containsExactly("slow", "slow");
        }
    }

    @Test
    void a_removed_instance_loses_its_jobs_and_returns_with_the_next_event() {
        try (var application = start(Exports.class)) {
            removeInstanceAndPublish(application);

            assertThat(calls.seen).containsExactly("after the removal");
        }
    }

    record OneTenant(Calls calls) {
        @FanoutConsumer(value = "exports", tenant = "default")
        void run(Requested export) {
            calls.seen.add(export.format());
        }
    }

    @Test
    void a_removed_instance_of_a_named_tenant_gets_no_jobs_until_a_restart() {
        try (var application = start(OneTenant.class)) {
            removeInstanceAndPublish(application);
        }
        try (var application = start(OneTenant.class)) {
            publish(application, new Requested("3", "after the restart"));

            awaitNoJobs(application);
            assertThat(calls.seen).containsExactly("after the restart");
        }
    }

    private static void removeInstanceAndPublish(ApplicationContext application) {
        queue(application).pause("default");
        publish(application, new Requested("1", "waiting"));
        Drained.await(fanout(application), PATIENCE);
        assertThat(queue(application).remove("default")).isTrue();
        publish(application, new Requested("2", "after the removal"));
        awaitNoJobs(application);
    }

    record Polling(Calls calls) {
        @FanoutConsumer("exports")
        Outcome poll(Requested export, Event event) {
            boolean tooOld = event.occurredAt().isBefore(calls.oldestWanted);
            calls.seen.add(event.occurredAt().toString());
            return tooOld ? Outcome.skip("too old") : Outcome.retry(Duration.ofHours(1));
        }
    }

    @Test
    void a_polling_job_keeps_its_time_and_ends_at_its_deadline() {
        try (var application = start(Polling.class)) {
            Queue exports = queue(application);
            publish(application, new Requested("7", "pdf"));
            await().atMost(PATIENCE)
                    .until(() -> exports.status("default").orElseThrow().retrying() == 1);

            calls.oldestWanted = Instant.parse(calls.seen.getFirst()).plusMillis(1);
            exports.retryNow("default");

            awaitNoJobs(application);
            assertThat(calls.seen).hasSize(2).containsOnly(calls.seen.getFirst());
            assertThat(exports.allDead(1)).isEmpty();
        }
    }

    static class Batch {
        private final JdbcTemplate jdbc;
        private final ApplicationEventPublisher publisher;

        Batch(JdbcTemplate jdbc, ApplicationEventPublisher publisher) {
            this.jdbc = jdbc;
            this.publisher = publisher;
        }

        @FanoutConsumer("exports")
        @Transactional
        public void run(Requested export) {
            publisher.publishEvent(new Ended(export.id()));
        }

        @FanoutHandler("batch-end")
        @Transactional
        public void on(Ended job) {
            if (jdbc.update("delete from open_job where id = ?", job.id()) == 1
                    && jdbc.queryForList("select id from open_job").isEmpty()) {
                jdbc.update("insert into finished_batch values (?)", job.id());
            }
        }
    }

    @Test
    void a_batch_ends_once_with_its_last_job_although_jobs_repeat() {
        database.execute("""
                create table open_job (id text primary key);
                insert into open_job values ('1'), ('2');
                create table finished_batch (last_job text)""");
        try (var application = start(Batch.class)) {
            for (String id : List.of("1", "1", "2", "2")) {
                publish(application, new Requested(id, "pdf"));
                awaitNoJobs(application);
            }
            Drained.await(fanout(application), PATIENCE);

            assertThat(database.column("select last_job from finished_batch")).containsExactly("2");
        }
    }

    static class Repeating {
        private final Calls calls;
        private final EventAppender appender;

        Repeating(Calls calls, EventAppender appender) {
            this.calls = calls;
            this.appender = appender;
        }

        @FanoutHandler("repeating")
        @Transactional
        public void on(Requested export) {
            calls.seen.add(export.format());
            appender.schedule("export/" + export.id(), Instant.now().plus(Duration.ofHours(1)), export);
        }
    }

    @Test
    void a_timer_repeats_if_its_handler_sets_the_next_one() {
        try (var application = start(Repeating.class)) {
            schedule(application, new Requested("7", "pdf"));

            for (int run = 1; run <= 3; run++) {
                TestTime.advance(Duration.ofMinutes(61), fanout(application));
                assertThat(calls.seen).hasSize(run);
            }
        }
    }

    private ConfigurableApplicationContext start(Class<?> bean, String... arguments) {
        return Applications.of(database, bean)
                .initializers(starting -> starting.getBeanFactory().registerSingleton("calls", calls))
                .run(arguments);
    }

    private static void schedule(ApplicationContext application, Requested export) {
        EventAppender appender = application.getBean(EventAppender.class);
        Instant inAnHour = Instant.now().plus(Duration.ofHours(1));
        application
                .getBean(TransactionTemplate.class)
                .executeWithoutResult(_ -> appender.schedule("export/" + export.id(), inAnHour, export));
    }

    private static void awaitNoJobs(ApplicationContext application) {
        Drained.await(fanout(application), PATIENCE);
        await().atMost(PATIENCE)
                .until(() -> queue(application).depths(1).stream().allMatch(depth -> depth.items() == 0));
    }

    private static Queue queue(ApplicationContext application) {
        return fanout(application).queue("exports");
    }

    private static Fanout<?> fanout(ApplicationContext application) {
        return application.getBean(Fanout.class);
    }
}
