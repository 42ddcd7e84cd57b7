// SPDX-License-Identifier: Apache-2.0
package dev.fanout.redis;

import static dev.fanout.redis.Assets.asset;
import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import redis.clients.jedis.AbstractPipeline;
import redis.clients.jedis.Response;
import redis.clients.jedis.UnifiedJedis;

/**
 * Compares the drain of a backlog with two hand-written pipeline loops that run the same script on the same records. One
 * has the records in memory, and the other reads them from a PostgreSQL table. The test prints the ratios and asserts
 * only the stored contents.
 */
@Tag("long")
@FanoutTest
class RedisSpeedTest {

    private static final int EVENTS = 30_000;
    private static final int LOOP_BATCH = 1_000;
    private static final int ROUNDS = Boolean.getBoolean("fanout.speed") ? 3 : 1;
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final String VALUE = "\"" + "x".repeat(198) + "\"";

    private record Row(String id, String version, String value) {}

    private interface Run {
        /** Returns the elapsed nanoseconds. */
        long nanos() throws Exception;
    }

    @Test
    void a_backlog_drains_completely(TestDatabase database, @TempDir Path directory) throws Exception {
        try (RedisServer server = new RedisServer(directory);
                UnifiedJedis client = Clients.single(server.port());
                HikariDataSource pool = database.pool(4)) {
            fillLog(pool);
            database.execute(
                    "create table backlog as select n, 'a' || n as id, 1::bigint as version, ?::text as value"
                            + " from generate_series(0, ?) n",
                    VALUE,
                    EVENTS - 1);
            database.execute("alter table backlog add primary key (n)");
            database.execute("vacuum analyze");
            List<Row> rows = IntStream.range(0, EVENTS)
                    .mapToObj(i -> new Row("a" + i, "1", VALUE))
                    .toList();
            String sha = client.scriptLoad(BatchWriter.SCRIPT);

            // Round 0 warms up all three variants.
            double[][] rates = new double[3][ROUNDS + 1];
            for (int round = 0; round <= ROUNDS; round++) {
                int number = round;
                rates[0][round] = rate(client, () -> drain(pool, client, number));
                rates[1][round] = rate(client, () -> loopFromMemory(client, sha, rows));
                rates[2][round] = rate(client, () -> loopFromTable(client, sha, pool));
            }
            double sink = median(rates[0]);
            System.out.printf(
                    Locale.ROOT,
                    "events/s: sink %.0f, loop from memory %.0f (ratio %.2f), loop from a table %.0f (ratio %.2f)%n",
                    sink,
                    median(rates[1]),
                    sink / median(rates[1]),
                    median(rates[2]),
                    sink / median(rates[2]));
        }
    }

    /** Appends the backlog and waits until it is in the log. */
    private static void fillLog(DataSource pool) throws Exception {
        var builder = Fanout.builder(PostgresStore.of(pool)).stream("assets", s -> s.entities("asset"));
        CountDownLatch published = new CountDownLatch(EVENTS);
        builder.child(
                "counter",
                c -> c.of("assets").selfGated(event -> {
                    published.countDown();
                    return Outcome.applied();
                }));
        try (Fanout<Connection> fanout = builder.build()) {
            fanout.start();
            for (int from = 0; from < EVENTS; from += 5_000) {
                List<Append> batch = IntStream.range(from, from + 5_000)
                        .mapToObj(i -> Append.to(asset(i)).eventJson("asset.changed", VALUE))
                        .toList();
                fanout.inTransaction(tx -> fanout.append(tx, batch));
            }
            assertThat(published.await(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isTrue();
        }
    }

    /** Times a new engine, with empty caches, from the return of {@code start()} to the last acknowledgement. */
    private static long drain(DataSource pool, UnifiedJedis client, int round) throws Exception {
        RedisSink sink = RedisSink.builder(client, "assets").build();
        CountDownLatch remaining = new CountDownLatch(EVENTS);
        AtomicLong firstCall = new AtomicLong(Long.MAX_VALUE);
        AtomicLong inSink = new AtomicLong();
        Projection counted = new Projection() {
            @Override
            public Outcome apply(Event event) {
                return apply(List.of(event)).get(0);
            }

            @Override
            public List<Outcome> apply(List<Event> batch) {
                firstCall.accumulateAndGet(System.nanoTime(), Math::min);
                long before = System.nanoTime();
                List<Outcome> outcomes = sink.apply(batch);
                inSink.addAndGet(System.nanoTime() - before);
                outcomes.stream().filter(Outcome::acknowledged).forEach(outcome -> remaining.countDown());
                return outcomes;
            }
        };
        try (Fanout<Connection> fanout = Fanout.builder(PostgresStore.of(pool)).stream(
                        "assets", s -> s.entities("asset"))
                .child("cache-" + round, c -> c.of("assets").fromBeginning().selfGated(counted))
                .build()) {
            fanout.start();
            long started = System.nanoTime();
            assertThat(remaining.await(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isTrue();
            long from = Math.min(started, firstCall.get());
            long elapsed = System.nanoTime() - from;
            System.out.printf(
                    Locale.ROOT,
                    "round %d: %.0f ms, of which %.0f ms before the first batch and %.0f ms in the sink%n",
                    round,
                    elapsed / 1e6,
                    (firstCall.get() - from) / 1e6,
                    inSink.get() / 1e6);
            return elapsed;
        }
    }

    private static long loopFromMemory(UnifiedJedis client, String sha, List<Row> rows) {
        long started = System.nanoTime();
        for (int from = 0; from < EVENTS; from += LOOP_BATCH) {
            write(client, sha, rows.subList(from, from + LOOP_BATCH));
        }
        return System.nanoTime() - started;
    }

    private static long loopFromTable(UnifiedJedis client, String sha, DataSource pool) throws SQLException {
        long started = System.nanoTime();
        try (Connection connection = pool.getConnection();
                PreparedStatement read = connection.prepareStatement(
                        "select id, version, value from backlog where n >= ? order by n limit ?")) {
            for (int from = 0; from < EVENTS; from += LOOP_BATCH) {
                read.setInt(1, from);
                read.setInt(2, LOOP_BATCH);
                List<Row> rows = new ArrayList<>();
                try (ResultSet row = read.executeQuery()) {
                    while (row.next()) {
                        rows.add(new Row(row.getString(1), row.getString(2), row.getString(3)));
                    }
                }
                write(client, sha, rows);
            }
        }
        return System.nanoTime() - started;
    }

    private static void write(UnifiedJedis client, String sha, List<Row> rows) {
        try (AbstractPipeline pipeline = client.pipelined()) {
            for (Row row : rows) {
                pipeline.evalsha(sha, 1, "assets:default:asset:" + row.id(), row.version(), "0", row.value());
            }
        }
    }

    private static double rate(UnifiedJedis client, Run run) throws Exception {
        client.flushAll();
        double rate = EVENTS * 1e9 / run.nanos();
        List<Response<String>> values;
        try (AbstractPipeline pipeline = client.pipelined()) {
            values = IntStream.range(0, EVENTS)
                    .mapToObj(i -> pipeline.hget("assets:default:asset:a" + i, "value"))
                    .toList();
        }
        assertThat(values.stream().filter(value -> VALUE.equals(value.get())).count())
                .isEqualTo(EVENTS);
        return rate;
    }

    private static double median(double[] rates) {
        return Arrays.stream(rates).skip(1).sorted().toArray()[ROUNDS / 2];
    }
}
