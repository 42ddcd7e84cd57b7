// SPDX-License-Identifier: Apache-2.0
package com.example.schedules;

import static com.example.support.Applications.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.example.support.Applications;
import dev.fanout.spring.boot.FanoutScheduled;
import dev.fanout.testkit.EmbeddedPostgres;
import dev.fanout.testkit.TestDatabase;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.support.GenericApplicationContext;

/** Counts the statements of an application with 10 schedules, and of one with 100. */
@Tag("long")
@Tag("timing")
class SchedulesCostTest {

    /** Covers two checks for missing timers. */
    private static final Duration IDLE = Duration.ofSeconds(10);

    /** A new consumer polls with a backoff, before it leaves that to the shared poll. */
    private static final Duration BACKOFF = Duration.ofSeconds(4);

    private static final int RUNS = 5;

    /** Each bean is a schedule of its own, because the placeholder yields a new name each time. */
    record Yearly(AtomicInteger runs) {
        @FanoutScheduled(name = "s${random.value}", cron = "0 0 0 1 1 *")
        void run() {
            runs.incrementAndGet();
        }
    }

    private record Statements(long start, long idle, long runs) {}

    @Test
    void the_start_is_linear_and_further_schedules_add_little_to_idling_or_to_a_run() {
        try (EmbeddedPostgres server = EmbeddedPostgres.builder()
                .set("shared_preload_libraries", "pg_stat_statements")
                .start()) {
            Statements few = count(server, 10);
            Statements many = count(server, 100);

            assertThat(many.start()).as("%s and %s", few, many).isLessThan(10 * few.start());
            assertThat(many.idle()).as("%s and %s", few, many).isLessThan(few.idle() * 3 / 2);
            assertThat(many.runs()).as("%s and %s", few, many).isLessThan(2 * few.runs());
        }
    }

    private static Statements count(EmbeddedPostgres server, int schedules) {
        AtomicInteger runs = new AtomicInteger();
        ApplicationContextInitializer<GenericApplicationContext> beans = context -> {
            for (int i = 0; i < schedules; i++) {
                context.registerBean("yearly" + i, Yearly.class, () -> new Yearly(runs));
            }
        };
        try (TestDatabase database = server.createDatabase()) {
            database.execute("create extension pg_stat_statements");
            try (var _ = Applications.of(database).initializers(beans).run()) {
                pass(BACKOFF);
                long start = takeCount(database);
                pass(IDLE);
                long idle = takeCount(database);
                for (int run = 1; run <= RUNS; run++) {
                    int expected = run;
                    database.execute("update fanout.timer set due_at = now(), fire_at = now() where entity_id ="
                            + " (select distinct entity_id from fanout.timer order by 1 offset " + run + " limit 1)");
                    await().atMost(PATIENCE).until(() -> runs.get() == expected);
                }
                return new Statements(start, idle, takeCount(database));
            }
        }
    }

    private static void pass(Duration time) {
        await().pollDelay(time).atMost(PATIENCE).until(() -> true);
    }

    /** Returns the number of statements since the last call. */
    private static long takeCount(TestDatabase database) {
        long calls = database.number("select sum(calls)::bigint from pg_stat_statements where toplevel"
                + " and dbid = (select oid from pg_database where datname = current_database())");
        database.execute("select pg_stat_statements_reset()");
        return calls;
    }
}
