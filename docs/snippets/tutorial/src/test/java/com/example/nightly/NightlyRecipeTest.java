// SPDX-License-Identifier: Apache-2.0
package com.example.nightly;

import static com.example.support.Applications.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.example.support.Applications;
import dev.fanout.Fanout;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.time.Instant;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.scheduling.support.CronExpression;

/** Runs the recipe for a nightly job in real time, mostly with a period of a few seconds. */
@FanoutTest
@Tag("long")
@Tag("timing")
class NightlyRecipeTest {

    private static final String PAGE = "recipes/run-every-night.md";
    private static final int PERIOD = 10;
    private static final String OFTEN = "--report.cron=*/" + PERIOD + " * * * * *";
    private static final String SHORT_MARGIN = "--report.margin=1s";

    private final Deque<ConfigurableApplicationContext> replicas = new ArrayDeque<>();
    private TestDatabase database;

    @BeforeEach
    void createTables(TestDatabase database) {
        this.database = database;
        database.execute("drop schema if exists fanout cascade; drop table if exists orders, report");
        database.execute("create table orders (id text); " + Applications.block(PAGE, "sql"));
    }

    @AfterEach
    void stopAll() {
        while (!replicas.isEmpty()) {
            replicas.remove().close();
        }
    }

    @Test
    void rolling_restarts_of_two_replicas_neither_lose_nor_repeat_a_run() {
        start(OFTEN, SHORT_MARGIN);
        start(OFTEN, SHORT_MARGIN);
        long deadline = now() + 3 * PATIENCE.toSeconds();

        for (int restart = 0; restart < 4 || runs().size() < 3; restart++) {
            replicas.remove().close();
            start(OFTEN, SHORT_MARGIN);
            assertThat(now()).isLessThan(deadline);
        }
        awaitRuns(runs().size() + 1);

        assertConsecutive();
    }

    @Test
    void missed_times_become_one_late_run_even_if_a_replica_that_only_appends_starts_first() {
        start(OFTEN, SHORT_MARGIN, "--fanout.append-only=true");
        stopAll();
        long missed = timer();
        await().atMost(PATIENCE).until(() -> now() > missed + PERIOD);

        start(OFTEN, SHORT_MARGIN, "--fanout.append-only=true");
        assertThat(timer()).isEqualTo(missed);
        long back = now();
        start(OFTEN, SHORT_MARGIN);
        awaitRuns(2);

        assertThat(runs().get(0)).isEqualTo(missed);
        assertThat(runs().get(1)).isGreaterThan(back);
    }

    @Test
    void a_failing_job_does_not_stop_the_schedule_and_its_runs_follow_in_order() {
        database.execute("alter table report add constraint broken check (false)");
        start(OFTEN, SHORT_MARGIN, "--fanout.retry-backoff-cap=1s");
        await().atMost(PATIENCE).until(() -> database.number("select count(*) from fanout.event") >= 2);
        assertThat(runs()).isEmpty();

        database.execute("alter table report drop constraint broken");
        awaitRuns(2);

        assertConsecutive();
    }

    @Test
    void a_changed_expression_moves_the_timer() {
        // All three times are far outside the margin, within which a timer stays.
        LocalTime one = LocalTime.now(ZoneOffset.UTC).plusHours(6).withMinute(0);
        for (LocalTime time : List.of(one, one.plusHours(2), one.minusHours(2))) {
            start("--report.cron=0 0 " + time.getHour() + " * * *");
            Drained.await(replicas.getLast().getBean(Fanout.class), PATIENCE);

            assertThat(Instant.ofEpochSecond(timer()).atZone(ZoneOffset.UTC).toLocalTime())
                    .isEqualTo(LocalTime.of(time.getHour(), 0));
        }
        assertThat(runs()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"-", "0 0 0 30 2 *"})
    void an_expression_without_a_next_time_cancels_the_timer(String never) {
        String later = "--report.cron=0 0 "
                + LocalTime.now(ZoneOffset.UTC).plusHours(6).getHour() + " * * *";
        start("--report.cron=" + never);
        assertThat(timers()).isZero();
        start(later);
        assertThat(timers()).isOne();
        stopAll();

        start("--report.cron=" + never);
        assertThat(timers()).isZero();

        // A run on request still works, and starts no schedule.
        Applications.publish(replicas.getLast(), new Nightly.ReportDue(Instant.now()));
        Drained.await(replicas.getLast().getBean(Fanout.class), PATIENCE);
        assertThat(runs()).hasSize(1);
        assertThat(timers()).isZero();
    }

    @Test
    void a_malformed_expression_still_fails_the_start() {
        assertThatThrownBy(() -> start("--report.cron=nightly")).hasStackTraceContaining("must consist of 6 fields");
    }

    @Test
    void daylight_saving_skips_the_pages_time_in_spring_and_repeats_it_in_autumn() {
        CronExpression cron = CronExpression.parse(Applications.properties(PAGE)[0].replace("report.cron=", ""));
        ZoneId berlin = ZoneId.of("Europe/Berlin");

        ZonedDateTime spring = cron.next(ZonedDateTime.of(2025, 3, 29, 12, 0, 0, 0, berlin));
        ZonedDateTime autumn = cron.next(ZonedDateTime.of(2025, 10, 25, 12, 0, 0, 0, berlin));

        assertThat(spring.toOffsetDateTime()).hasToString("2025-03-31T02:30+02:00");
        assertThat(autumn.toOffsetDateTime()).hasToString("2025-10-26T02:30+02:00");
        assertThat(cron.next(autumn.plusMinutes(1)).toOffsetDateTime()).hasToString("2025-10-26T02:30+01:00");
    }

    private void start(String... arguments) {
        replicas.add(Applications.of(database, Nightly.class).run(arguments));
    }

    private void assertConsecutive() {
        long first = database.number(
                "select extract(epoch from min((payload ->> 'at')::timestamptz))::bigint from fanout.event");
        List<Long> runs = runs();
        assertThat(runs)
                .isEqualTo(LongStream.range(0, runs.size())
                        .mapToObj(i -> first + i * PERIOD)
                        .toList());
    }

    private void awaitRuns(int count) {
        await().atMost(PATIENCE).until(() -> runs().size() >= count);
    }

    /** Returns the due times of the runs, in the order in which they were written. */
    private List<Long> runs() {
        return database.column("select extract(epoch from due_at)::bigint from report order by ctid").stream()
                .map(Long::valueOf)
                .toList();
    }

    private long timers() {
        return database.number("select count(*) from fanout.timers");
    }

    private long timer() {
        return database.number("select extract(epoch from due_at)::bigint from fanout.timers");
    }

    private long now() {
        return database.number("select floor(extract(epoch from now()))::bigint");
    }
}
