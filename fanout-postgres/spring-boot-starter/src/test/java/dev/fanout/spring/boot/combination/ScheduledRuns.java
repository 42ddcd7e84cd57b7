// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.combination;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.EntityRef;
import dev.fanout.internal.bridge.Schedules;
import dev.fanout.spring.boot.FanoutScheduled;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.springframework.jdbc.core.JdbcTemplate;

/**
 * A {@code @FanoutScheduled} method that is due every second in the first release, and every other second in the next. It continues
 * after each fault, no due time is stored twice, and no run is early or has a tenant.
 */
final class ScheduledRuns implements Feature {

    private static final String NAME = "report";

    record Report(JdbcTemplate jdbc, Gate gate) {

        @FanoutScheduled(name = NAME, cron = "*/${release} * * * * *", zone = "UTC", lease = "5s")
        public void write(Instant dueAt) throws InterruptedException {
            if (!jdbc.queryForList("select from report_failure").isEmpty()) {
                throw new IllegalStateException("the printer is jammed");
            }
            for (String name :
                    jdbc.queryForList("select name from closed_gate where name like 'run-%'", String.class)) {
                gate.pass(name);
            }
            jdbc.update(
                    "insert into report_run values (?, clock_timestamp(), ?)",
                    dueAt.getEpochSecond(),
                    TenantContext.current());
        }
    }

    private final Cluster cluster;

    /** A run that is due after this time has to finish. */
    private Instant lastWrite = Instant.EPOCH;

    ScheduledRuns(Cluster cluster) {
        this.cluster = cluster;
    }

    @Override
    public String tables() {
        return """
                create table report_run (due_second bigint, ran_at timestamptz, tenant text);
                create table report_failure ()""";
    }

    @Override
    public Class<?> bean() {
        return Report.class;
    }

    @Override
    public void write() {
        lastWrite = cluster.now();
    }

    @Override
    public List<Step> steps() {
        return List.of(new Step("fail scheduled runs", this::failRuns));
    }

    private void failRuns() {
        cluster.database.execute("insert into report_failure default values");
        cluster.eventually(() -> assertThat(cluster.problems()).anySatisfy(problem -> {
            assertThat(problem.kind()).isEqualTo("queue_items_stalled");
            assertThat(problem.cause()).contains("the printer is jammed");
        }));
        cluster.database.execute("delete from report_failure");
        lastWrite = cluster.now();
    }

    @Override
    public Optional<String> blockCall() {
        return Optional.of(cluster.closeGate("run"));
    }

    @Override
    public void verify() {
        List<Long> ran = cluster.database.column("select distinct due_second from report_run").stream()
                .map(Long::valueOf)
                .toList();
        assertThat(ran).as("a new run").anyMatch(second -> second > lastWrite.getEpochSecond());
        List<Long> due = cluster.operator().history(EntityRef.of(Schedules.ENTITY, NAME), 0, 1_000).events().stream()
                .map(event -> Schedules.dueAt(event).getEpochSecond())
                .toList();
        assertThat(due).as("stored due times").doesNotHaveDuplicates().containsAll(ran);
        assertThat(cluster.database.column(
                        "select due_second from report_run where ran_at < to_timestamp(due_second) or tenant <> ?",
                        TenantContext.NONE))
                .as("runs that were early or had a tenant")
                .isEmpty();
        // An old replica may have set one last timer.
        cluster.deployedAt()
                .ifPresent(deployed -> assertThat(due)
                        .filteredOn(second -> second > deployed.getEpochSecond() && second % 2 == 1)
                        .as("due times of the old expression")
                        .hasSizeLessThanOrEqualTo(1));
    }
}
