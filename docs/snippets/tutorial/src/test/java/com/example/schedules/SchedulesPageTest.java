// SPDX-License-Identifier: Apache-2.0
package com.example.schedules;

import static com.example.support.Applications.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.Mockito.atLeast;
import static org.mockito.Mockito.clearInvocations;
import static org.mockito.Mockito.doThrow;
import static org.mockito.Mockito.mockingDetails;
import static org.mockito.Mockito.times;
import static org.mockito.Mockito.verify;

import dev.fanout.DeliveryContext;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.spring.boot.FanoutScheduled;
import dev.fanout.testkit.spring.AutoConfigureFanout;
import dev.fanout.testkit.spring.FanoutTester;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalTime;
import java.time.ZoneId;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.stereotype.Component;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;
import org.springframework.test.context.bean.override.mockito.MockitoBean;

/** Runs the examples of schedules.md, in an application whose context has a current tenant. */
@Tag("long")
@SpringBootTest(classes = SchedulesPageTest.Application.class, properties = "spring.config.name=none")
@AutoConfigureFanout
@DirtiesContext
class SchedulesPageTest {

    private static final ZoneId BERLIN = ZoneId.of("Europe/Berlin");
    private static final int HOUR = LocalTime.now(BERLIN).plusHours(6).getHour();

    interface Reports {
        void write(Instant dueAt);
    }

    // snippet: spring-schedule
    @Component
    record NightlyReport(Reports reports) {

        @FanoutScheduled(name = "report", cron = "${report.cron}", zone = "Europe/Berlin")
        void write(Instant dueAt) {
            reports.write(dueAt);
        }
    }
    // end

    static class KnownTenants implements DeliveryContext {
        @Override
        public AutoCloseable open(String tenant) {
            throw new IllegalArgumentException("unknown tenant " + tenant);
        }

        @Override
        public AutoCloseable openForReset() {
            return () -> {};
        }

        @Override
        public Optional<String> currentTenant() {
            return Optional.empty();
        }
    }

    @EnableAutoConfiguration
    @Import({NightlyReport.class, KnownTenants.class})
    static class Application {}

    @MockitoBean
    Reports reports;

    @Autowired
    FanoutTester fanout;

    @Autowired
    Fanout<?> engine;

    @Autowired
    JdbcTemplate jdbc;

    @DynamicPropertySource
    static void dueInSixHours(DynamicPropertyRegistry properties) {
        properties.add("report.cron", () -> "0 30 " + HOUR + " * * *");
    }

    @BeforeEach
    void reset() {
        fanout.reset();
    }

    // snippet: spring-schedule-test
    @Test
    void the_report_is_written_every_night() {
        fanout.advanceTime(Duration.ofDays(1));

        verify(reports).write(any());
    }
    // end

    @Test
    void each_advance_past_the_due_time_gives_one_run_also_after_a_reset() {
        for (int round = 0; round < 2; round++) {
            fanout.advanceTime(Duration.ofHours(1));
            assertThat(dueTimes()).isEmpty();
            for (int days : List.of(1, 1, 30, 1)) {
                int before = dueTimes().size();
                fanout.advanceTime(Duration.ofDays(days));
                assertThat(dueTimes()).hasSize(before + 1);
            }
            assertThat(dueTimes()).isSorted().doesNotHaveDuplicates();
            assertThat(dueTimes().getFirst().atZone(BERLIN).getMinute()).isEqualTo(30);
            fanout.reset();
            clearInvocations(reports);
        }
    }

    @Test
    @Tag("core")
    void a_failing_run_shows_in_the_status_and_is_retried_until_the_next_is_due() {
        doThrow(new IllegalStateException("no template")).when(reports).write(any());
        fanout.advanceTime(Duration.ofHours(8));
        Instant first = dueTimes().getFirst();
        fanout.advanceTime(Duration.ofMinutes(2));
        verify(reports, atLeast(4)).write(first);
        assertThat(engine.inspect().problems(engine.status()))
                .anyMatch(problem -> problem.subject().equals("fanout-schedules/report")
                        && problem.cause().contains("no template"));

        jdbc.update("update fanout.timer set due_at = now(), fire_at = now()");
        fanout.advanceTime(Duration.ZERO);
        fanout.advanceTime(Duration.ofMinutes(1));

        assertThat(dueTimes().getLast()).isAfter(first);
        clearInvocations(reports);
        fanout.advanceTime(Duration.ofMinutes(1));
        verify(reports, times(0)).write(first);
        fanout.reset();
    }

    @Test
    void the_pauses_of_a_failing_run_stay_within_a_minute() {
        doThrow(new IllegalStateException("no template")).when(reports).write(any());
        fanout.advanceTime(Duration.ofHours(8));

        for (int minute = 0; minute < 30; minute++) {
            clearInvocations(reports);
            fanout.advanceTime(Duration.ofMinutes(1));
            assertThat(dueTimes()).as("calls in minute %d", minute).isNotEmpty();
        }
    }

    @Test
    void the_schedule_continues_after_its_tenant_is_erased() {
        fanout.advanceTime(Duration.ofDays(1));
        engine.eraseTenant(EntityRef.DEFAULT_TENANT);

        await().atMost(PATIENCE)
                .until(() -> !jdbc.queryForList("select 1 from fanout.timers").isEmpty());
        fanout.advanceTime(Duration.ofDays(1));

        verify(reports, times(2)).write(any());
    }

    private List<Instant> dueTimes() {
        return mockingDetails(reports).getInvocations().stream()
                .map(call -> call.getArgument(0, Instant.class))
                .toList();
    }
}
