// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.volume;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.Rebuilds.Option;
import dev.fanout.internal.store.Cursors.ParkedRecord;
import dev.fanout.internal.store.Lag.OfHistory;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * What is asked of the distances costs the same after a long history as after a short one: every look is a probe of an index. With the
 * profile {@code volume} the history is 10,000,000 events long, and the time is held against the promise.
 */
@FanoutTest
@Tag("long")
class LongHistoryTest {

    private static final int EVENTS = Integer.getInteger("fanout.history", 40_000);
    private static final boolean AT_VOLUME = EVENTS >= 10_000_000;
    private static final Duration PROMISED = Duration.ofMillis(50);
    private static final int ENTITIES = EVENTS / 100;

    /** As an operator would ask. */
    private static final List<String> QUESTIONS = List.of(
            "select * from fanout.lag",
            "select * from fanout.audit",
            "select * from fanout.divergence",
            "select * from fanout.divergence where child = 'search' and why = 'pending'",
            "select * from fanout.blockers",
            // reads what is pending, and the reminders are all pending
            "select * from fanout.tenant_work where child <> 'reminders'");

    /**
     * The history as it would have grown: versions of each entity in turn, published a millisecond apart. Two children are 20 records behind
     * in each partition, one waits for a day and has everything before it, and 200 rows wait in the outbox behind 18,000 that were published and not yet vacuumed.
     */
    private static final String FILL = """
            insert into fanout.entity (version, deleted, tenant, type, id)
            select 100, false, '', 'asset', n from generate_series(1, %2$d) n;

            insert into fanout.event (entity_no, version, occurred_at, id, size, deleted, type, streams, payload)
            select 1 + (n - 1) %% %2$d, 1 + (n - 1) / %2$d, now() - (%1$d - n) * interval '1 millisecond',
                   gen_random_uuid(), 16, false, 'asset.renamed', '{1}', '{"name": "pump"}'
              from generate_series(1, %1$d) n;

            insert into fanout.log (stream, partition, position, event_seq, committed_at)
            select s.no, n %% 4, n / 4, n + 1, now() - (%1$d - n) * interval '1 millisecond'
              from fanout.stream s cross join generate_series(0, %1$d - 1) n;

            insert into fanout.gate (attachment, entity_no, version)
            select a.no, n, 99 from fanout.attachment a cross join generate_series(1, %2$d) n where a.delay = '0';

            insert into fanout.cursor (attachment, partition, step, position, anchor, applied, gated, skipped, filtered, parked, discarded, lost)
            select a.no, p, 1, at, 0, at, 0, 0, 0, 0, 0, 0
              from (select no, case when delay = '0' then %1$d / 4 - 20 else 0 end as at from fanout.attachment) a
             cross join generate_series(0, 3) p;

            insert into fanout.outbox (id, event_seq, lane, stream, partition)
            select n, n, 0, s.no, n %% 4 from fanout.stream s cross join generate_series(1, 18200) n;
            delete from fanout.outbox where id <= 18000;
            insert into fanout.frontier (lane, mark, missing_from, missing_to) values (0, 18000, '{17990}', '{17995}');
            """;

    /** A rebuild has set aside more than a quarter of the history, in one partition. */
    private static final String PARK = """
            insert into fanout.parked_event (attachment, partition, entity_no, version, position, committed_at)
            select r.attachment, 0, t.no, v, %d + v, now()
              from fanout.rebuild r cross join fanout.entity t cross join generate_series(1, 26) v;
            analyze fanout.parked_event;
            """;

    private final TestDatabase database;

    LongHistoryTest(TestDatabase database) {
        this.database = database;
    }

    @Test
    void what_is_asked_of_the_distances_does_not_read_the_history() throws Exception {
        try (Connection connection = database.connect();
                Statement statement = connection.createStatement();
                HikariDataSource pool = database.pool(2);
                Fanout<Connection> fanout = Engines.on(pool, 4)
                        .child("search", c -> c.of(Engines.STREAM).projection(event -> Outcome.applied()))
                        .child("graph", c -> c.of(Engines.STREAM).projection(event -> Outcome.applied()))
                        .child(
                                "reminders",
                                c -> c.of(Engines.STREAM)
                                        .delay(Duration.ofDays(1))
                                        .projection(event -> Outcome.applied()))
                        .build()) {
            database.execute(FILL.formatted(EVENTS, ENTITIES));
            database.execute("analyze");

            for (String question : QUESTIONS) {
                assertProbesOnly(question);
                report(question, median(() -> ask(statement, question)));
            }
            report("Fanout.status()", median(fanout::status));
            assertThat(fanout.status().waiting()).isEqualTo(200);

            fanout.rebuilds().start("graph", Option.SIDE_EFFECTS);
            for (String question : QUESTIONS) {
                report(question + " -- as a rebuild begins", median(() -> ask(statement, question)));
            }
            database.execute(PARK.formatted(ParkedRecord.OF_HISTORY));
            for (String question : List.of("select * from fanout.lag", "select * from fanout.audit")) {
                assertProbesOnly(question);
                report(question + " -- in a rebuild", median(() -> ask(statement, question)));
            }
            report("Fanout.status() in a rebuild", median(fanout::status));
            assertThat(database.number("select sum(unfilled) from fanout.lag")).isEqualTo(EVENTS);
            assertThat(database.number("select sum(parked) from fanout.lag")).isEqualTo(OfHistory.MOST_PARKED);
        }
    }

    /** By the statistics that the tables have, and not by what a planner is told to avoid. */
    private void assertProbesOnly(String question) {
        String plan = String.join("\n", database.column("explain analyze " + question));
        assertThat(plan)
                .as(question)
                .doesNotContainPattern("Seq Scan on (event|log|outbox|gate|entity)\\b")
                .doesNotContain("JIT:");
    }

    private static void report(String question, Duration took) {
        System.out.printf("%,d events: %.1f ms  %s%n", EVENTS, took.toNanos() / 1e6, question);
        if (AT_VOLUME) {
            assertThat(took).as(question).isLessThan(PROMISED);
        }
    }

    private static int ask(Statement statement, String question) throws SQLException {
        int rows = 0;
        try (ResultSet row = statement.executeQuery(question)) {
            while (row.next()) {
                rows++;
            }
        }
        return rows;
    }

    private interface Asking {
        Object ask() throws SQLException;
    }

    private static Duration median(Asking question) throws SQLException {
        long[] nanos = new long[9];
        for (int i = 0; i < nanos.length; i++) {
            long begun = System.nanoTime();
            assertThat(question.ask()).isNotNull();
            nanos[i] = System.nanoTime() - begun;
        }
        Arrays.sort(nanos);
        return Duration.ofNanos(nanos[nanos.length / 2]);
    }
}
