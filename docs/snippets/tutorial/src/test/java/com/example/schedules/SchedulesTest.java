// SPDX-License-Identifier: Apache-2.0
package com.example.schedules;

import static com.example.support.Applications.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.example.support.Applications;
import dev.fanout.Fanout;
import dev.fanout.Inspector;
import dev.fanout.Queue;
import dev.fanout.Status;
import dev.fanout.internal.bridge.Schedules;
import dev.fanout.internal.store.StoredCauses;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.FanoutScheduled;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.nio.file.Path;
import java.sql.Timestamp;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalTime;
import java.time.ZoneId;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.AutoConfigurationPackage;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Runs schedules in real time, on replicas that start and stop. */
@FanoutTest
@Tag("long")
@Tag("timing")
class SchedulesTest {

    private static final int PERIOD = 10;
    private static final String OFTEN = "--cron=*/" + PERIOD + " * * * * *";
    private static final String EVERY_SECOND = "--cron=* * * * * *";
    private static volatile CountDownLatch mayReturn = new CountDownLatch(0);

    private final Deque<ConfigurableApplicationContext> replicas = new ArrayDeque<>();
    private final LocalTime begun = LocalTime.now(ZoneId.systemDefault());
    private TestDatabase database;

    record Report(JdbcTemplate jdbc) {
        @FanoutScheduled(name = "${name:report}", cron = "${cron}", zone = "${zone:}", lease = "${lease:30s}")
        void write(Instant dueAt) throws InterruptedException {
            assertThat(TransactionSynchronizationManager.isActualTransactionActive())
                    .isFalse();
            jdbc.update("insert into report (due_at) values (?)", Timestamp.from(dueAt));
            mayReturn.await();
        }
    }

    record Cleanup(JdbcTemplate jdbc) {
        @FanoutScheduled(name = "cleanup", cron = "* * * * * *")
        void run() {
            jdbc.update("insert into seen values ('cleanup')");
        }
    }

    record Failing(JdbcTemplate jdbc) {
        @FanoutScheduled(name = "report", cron = "${cron}")
        void write() {
            jdbc.update("insert into seen values ('failure')");
            throw new IllegalStateException("no template");
        }
    }

    static class WrongParameter {
        @FanoutScheduled(name = "wrong", cron = "-")
        void run(String text) {}
    }

    @FanoutEvent(type = "order.placed", entity = "order", id = "id")
    record Placed(String id) {}

    @AutoConfigurationPackage
    static class Publisher {}

    record Orders(JdbcTemplate jdbc) {
        @FanoutHandler("orders")
        void on(Placed order) {
            jdbc.update("insert into seen values (?)", order.id());
        }
    }

    /** A process whose first run never returns. */
    @EnableAutoConfiguration
    @Import(Report.class)
    static class Hanging {
        public static void main(String[] arguments) throws InterruptedException {
            mayReturn = new CountDownLatch(1);
            SpringApplication.run(Hanging.class, arguments);
            mayReturn.await();
        }
    }

    @BeforeEach
    void createTables(TestDatabase database) {
        this.database = database;
        database.reset();
        database.execute("create table report (no serial, due_at timestamptz); create table seen (what text)");
    }

    @AfterEach
    void stopAll() {
        mayReturn.countDown();
        while (!replicas.isEmpty()) {
            replicas.remove().close();
        }
    }

    @Test
    void rolling_restarts_of_two_replicas_neither_lose_nor_repeat_a_run() {
        start(OFTEN);
        start(OFTEN);
        long first =
                database.number("select min(extract(epoch from due))::bigint from (select due_at from fanout.timers"
                        + " union all select (headers ->> 'due-at')::timestamptz from fanout.event) t (due)");
        for (int restart = 0; restart < 3; restart++) {
            replicas.remove().close();
            start(OFTEN);
        }
        awaitRuns(Math.max(3, runs().size() + 1));

        List<Long> runs = runs();
        assertThat(runs)
                .isEqualTo(LongStream.range(0, runs.size())
                        .mapToObj(i -> first + i * PERIOD)
                        .toList());
    }

    @Test
    void another_replica_repeats_the_run_of_a_killed_process(@TempDir Path directory) throws Exception {
        Process process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        System.getProperty("java.class.path"),
                        Hanging.class.getName(),
                        "--spring.config.name=none",
                        "--spring.main.web-application-type=none",
                        "--spring.datasource.url=" + database.jdbcUrl(),
                        "--spring.datasource.username=" + database.user(),
                        "--spring.datasource.password=" + database.password(),
                        "--lease=5s",
                        inHours(6))
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("log").toFile())
                .start();
        try {
            await().atMost(PATIENCE).ignoreExceptions().until(() -> timers().size() == 1);
            fireTimer();
            awaitRuns(1);
            start(inHours(6));
            assertThat(runs()).hasSize(1);
        } finally {
            process.destroyForcibly().waitFor();
        }

        awaitRuns(2);
        assertThat(runs()).hasSize(2).containsOnly(runs().getFirst());
        assertThat(timers()).hasSize(1);
    }

    @Test
    void a_run_that_keeps_losing_its_process_is_given_up_and_the_schedule_continues() {
        start(inHours(6));
        stopAll();
        Queue queue = run(List.of(Report.class), inHours(6), "--name=other").queue(Schedules.QUEUE);
        fireTimer();
        await().atMost(PATIENCE).until(() -> {
            var _ = queue.claim("report", 1, Duration.ofMillis(1));
            return !queue.dead("report", 1).isEmpty();
        });
        database.execute("update fanout.queue_held set held_at = held_at - interval '1 hour'");

        start(inHours(6), "--fanout.retry-schedule=1s");
        fireTimer();

        awaitRuns(1);
        assertThat(queue.dead("report", 2)).singleElement().satisfies(dead -> {
            assertThat(dead.cause()).isEqualTo(StoredCauses.LEASE_EXPIRED);
            assertThat(dead.item().attempt()).isEqualTo(5);
        });
        assertThat(runs()).hasSize(1);
    }

    @Test
    void a_crash_repeats_a_run_that_has_thrown_five_times() {
        run(List.of(Failing.class), inHours(6), "--fanout.retry-backoff=50ms");
        fireTimer();
        await().atMost(PATIENCE).until(() -> database.number("select count(*) from seen") >= 5);
        stopAll();
        Queue queue = run(List.of(Report.class), inHours(6), "--name=other").queue(Schedules.QUEUE);
        await().atMost(PATIENCE)
                .until(() -> !queue.claim("report", 1, Duration.ofMillis(1)).isEmpty());

        start(inHours(6));

        await().atMost(PATIENCE).until(() -> queue.depths(2).stream().allMatch(depth -> depth.items() == 0));
        assertThat(queue.dead("report", 1)).isEmpty();
        assertThat(runs()).hasSize(1);
    }

    @Test
    void one_late_run_follows_downtime_even_if_the_expression_has_changed() {
        start(EVERY_SECOND);
        stopAll();
        int before = runs().size();
        long stopped = now();
        await().atMost(PATIENCE).until(() -> now() > stopped + 3);
        long back = now();

        start(inHours(6));
        awaitRuns(before + 1);

        assertThat(runs()).hasSize(before + 1);
        assertThat(runs().getLast()).isLessThan(back);
        assertThat(timers()).hasSize(1).allMatch(next -> next > back + 3600);
    }

    @Test
    @Tag("core")
    void one_late_run_follows_a_long_run_which_delays_no_other_schedule() {
        mayReturn = new CountDownLatch(1);
        run(List.of(Report.class, Cleanup.class), EVERY_SECOND);
        awaitRuns(1);
        start(EVERY_SECOND);
        long cleanups = database.number("select count(*) from seen");
        await().atMost(PATIENCE).until(() -> database.number("select count(*) from seen") > cleanups + 3);
        assertThat(runs()).hasSize(1);
        long ended = now();

        mayReturn.countDown();
        awaitRuns(3);

        assertThat(runs().get(1)).isLessThan(ended);
        assertThat(runs().get(2)).isGreaterThan(ended);
    }

    @Test
    void a_start_applies_its_expression_in_the_jvms_zone_and_a_dash_cancels_the_timer() throws Exception {
        for (int hours : List.of(6, 8, 4)) {
            start(inHours(hours));
            assertThat(timers())
                    .map(time -> "--cron=0 0 "
                            + Instant.ofEpochSecond(time)
                                    .atZone(ZoneId.systemDefault())
                                    .getHour() + " * * *")
                    .containsExactly(inHours(hours));
            stopAll();
        }

        Fanout<?> off = start("--cron=-");
        assertThat(timers()).isEmpty();
        request(off);
        awaitRuns(1);
        assertThat(timers()).isEmpty();
    }

    @Test
    void a_replica_restores_the_timer_that_an_old_one_has_cancelled() {
        start(inHours(6));
        List<Long> before = timers();
        start("--cron=-");
        replicas.removeLast().close();

        await().atMost(PATIENCE).until(() -> timers().equals(before));
    }

    @Test
    void a_paused_schedule_keeps_one_run_and_a_request_leaves_the_timer() throws Exception {
        Fanout<?> fanout = start(inHours(6));
        List<Long> before = timers();
        request(fanout);
        awaitRuns(1);
        assertThat(timers()).isEqualTo(before);
        fanout.queue(Schedules.QUEUE).pause("report");
        stopAll();

        Queue queue = start(EVERY_SECOND).queue(Schedules.QUEUE);
        await().atMost(PATIENCE).until(() -> queue.depths(1).getFirst().items() == 1);
        start(EVERY_SECOND);
        assertThat(timers()).isEmpty();
        assertThat(runs()).hasSize(1);

        queue.resume("report");
        awaitRuns(3);
    }

    @Test
    void a_removed_schedule_leaves_one_waiting_run_and_a_warning() {
        start(inHours(6));
        stopAll();
        fireTimer();

        Fanout<?> fanout = run(List.of(Cleanup.class));
        Queue queue = fanout.queue(Schedules.QUEUE);
        await().atMost(PATIENCE).until(() -> queue.depths(2).getLast().items() == 1);
        database.execute("update fanout.queue_item set enqueued_at = enqueued_at - interval '1 hour'");

        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(fanout.inspect().problems(fanout.status()))
                        .anyMatch(problem -> problem.kind().equals("unconsumed_queue")));
        assertThat(database.column("select entity_id from fanout.timers")).doesNotContain("report");
        assertThat(queue.remove("report")).isTrue();
    }

    @Test
    void removing_the_last_schedule_causes_only_a_warning() {
        start(inHours(6));
        stopAll();
        fireTimer();

        Fanout<?> fanout = run(List.of(Orders.class));

        await().atMost(PATIENCE).until(() -> database.number("select count(*) from fanout.log") == 1);
        database.execute("update fanout.log set committed_at = committed_at - interval '1 hour'");
        await().during(Duration.ofSeconds(20))
                .atMost(PATIENCE)
                .until(() -> fanout.status().isHealthy());
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(fanout.inspect().problems(fanout.status()))
                        .filteredOn(problem -> problem.subject().equals(Schedules.QUEUE))
                        .isNotEmpty()
                        .allMatch(problem -> problem.severity() == Status.Severity.WARNING));
    }

    @Test
    void a_schedule_changes_no_default_stream_and_only_a_schedule_adds_its_own() {
        assertThat(streams(run(List.of(Orders.class)))).containsExactly("order");
        createTablesAgain();
        assertThat(streams(run(List.of(Report.class, Publisher.class), EVERY_SECOND)))
                .containsExactlyInAnyOrder("order", Schedules.QUEUE);
        createTablesAgain();
        assertThat(streams(run(
                        List.of(Report.class, Publisher.class),
                        EVERY_SECOND,
                        "--fanout.streams.all.entities=customer")))
                .containsExactlyInAnyOrder("all", Schedules.QUEUE);
    }

    @Test
    void an_append_only_process_sets_no_timer() {
        start(EVERY_SECOND, "--fanout.append-only=true");

        assertThat(timers()).isEmpty();
    }

    @Test
    void a_bad_declaration_fails_the_start() {
        assertThatThrownBy(() -> start("--cron=nightly")).hasStackTraceContaining("correct the attribute cron");
        assertThatThrownBy(() -> start(OFTEN, "--zone=Europe/Berlni"))
                .hasStackTraceContaining("correct the attribute zone");
        assertThatThrownBy(() -> start(OFTEN, "--name=a\"b")).hasStackTraceContaining("correct the attribute name");
        assertThatThrownBy(() -> run(List.of(Report.class, Cleanup.class), OFTEN, "--name=cleanup"))
                .hasStackTraceContaining("give each its own name");
        assertThatThrownBy(() -> run(List.of(WrongParameter.class))).hasStackTraceContaining("the due time's Instant");
    }

    private void createTablesAgain() {
        stopAll();
        createTables(database);
    }

    private static <T> void request(Fanout<T> fanout) throws Exception {
        Instant now = fanout.inspect().databaseTime().orElseThrow();
        fanout.inTransaction(tx -> {
            fanout.schedule(tx, "now", now, Schedules.event("report", Schedules.REQUESTED, now));
            return true;
        });
    }

    private static List<String> streams(Fanout<?> fanout) {
        return fanout.inspect().topology().streams().stream()
                .map(Inspector.Stream::name)
                .toList();
    }

    private Fanout<?> start(String... arguments) {
        return run(List.of(Report.class), arguments);
    }

    private Fanout<?> run(List<Class<?>> beans, String... arguments) {
        replicas.add(Applications.of(database, beans.toArray(Class<?>[]::new)).run(arguments));
        return replicas.getLast().getBean(Fanout.class);
    }

    private String inHours(int hours) {
        return "--cron=0 0 " + begun.plusHours(hours).getHour() + " * * *";
    }

    private void fireTimer() {
        database.execute("update fanout.timer set due_at = now(), fire_at = now() where entity_id = 'report'");
    }

    private void awaitRuns(int count) {
        await().atMost(PATIENCE).until(() -> runs().size() >= count);
    }

    private List<Long> runs() {
        return seconds("select extract(epoch from due_at)::bigint from report order by no");
    }

    private List<Long> timers() {
        return seconds("select extract(epoch from due_at)::bigint from fanout.timers");
    }

    private List<Long> seconds(String query) {
        return database.column(query).stream().map(Long::valueOf).toList();
    }

    private long now() {
        return database.number("select floor(extract(epoch from now()))::bigint");
    }
}
