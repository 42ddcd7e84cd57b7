// SPDX-License-Identifier: Apache-2.0
package com.example.nightly;

import dev.fanout.spring.boot.EventAppender;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import java.sql.Timestamp;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.Optional;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.context.event.EventListener;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.scheduling.support.CronExpression;
import org.springframework.stereotype.Component;
import org.springframework.transaction.annotation.Transactional;

// snippet: nightly
@Component
@ConditionalOnProperty(name = "fanout.enabled", matchIfMissing = true)
@Transactional
class Nightly {
    @FanoutEvent(type = "report.due", entity = "schedule", id = "'report'")
    record ReportDue(Instant at) {}

    private final JdbcTemplate jdbc;
    private final EventAppender events;
    private final Optional<CronExpression> cron;
    private final Duration margin;

    Nightly(
            JdbcTemplate jdbc,
            EventAppender events,
            @Value("${report.cron}") String cron,
            @Value("${report.margin:1m}") Duration margin) {
        this.jdbc = jdbc;
        this.events = events;
        this.cron = cron.equals("-") ? Optional.empty() : Optional.of(CronExpression.parse(cron));
        this.margin = margin;
    }

    @EventListener(ApplicationReadyEvent.class)
    public void scheduleNext() {
        Instant soon = Instant.now().plus(margin);
        Optional<ZonedDateTime> next = cron.map(expression -> expression.next(soon.atZone(ZoneOffset.UTC)));
        if (next.isEmpty()) { // "-", or an expression that never matches
            events.cancel("report");
            return;
        }
        // Replacing a timer that is overdue or about to fire would lose its run.
        String due = "select 1 from fanout.timers where key = 'report' and due_at <= ?";
        if (jdbc.queryForList(due, Timestamp.from(soon)).isEmpty()) {
            Instant at = next.get().toInstant();
            events.schedule("report", at, new ReportDue(at));
        }
    }

    @FanoutHandler("report-schedule")
    public void reschedule(ReportDue due) {
        scheduleNext();
    }

    @FanoutHandler("report")
    public void write(ReportDue due) {
        jdbc.update("insert into report select ?, count(*) from orders", Timestamp.from(due.at()));
    }
}
// end
