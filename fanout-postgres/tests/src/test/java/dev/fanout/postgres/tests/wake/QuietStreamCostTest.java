// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.wake;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Filter;
import dev.fanout.Outcome;
import dev.fanout.Settings;
import dev.fanout.Subscriber;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.internal.jdbc.ChannelNames;
import dev.fanout.postgres.internal.jdbc.SchemaName;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.EmbeddedPostgres;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests that an event costs the same number of statements with and without quiet streams. The services that a test
 * compares get their events in turn, so that a slow machine adds the same periodic statements to each.
 */
@Tag("long")
class QuietStreamCostTest {

    private static final int EVENTS = 40;
    private static final int QUIET = 10;
    private static final int HANDLERS = 3;
    private static final double PER_QUIET_STREAM = 0.15;

    /** The statements that append, publish, read and checkpoint an event. */
    private static final Pattern DELIVERY =
            Pattern.compile("(append|publish|advance)-.*|end-publication|read-(log|heads|upstream-waits)");

    /** A subscriber's poll costs statements per second, not per event. A deferred checkpoint depends on the pace. */
    private static final Settings SETTINGS = Settings.defaults()
            .pollInterval(Duration.ofHours(1))
            .linger(Duration.ZERO)
            .checkpointInterval(Duration.ZERO);

    private static EmbeddedPostgres server;
    /** Reads the statistics from another database, so that the test's own statements do not count. */
    private static TestDatabase monitor;

    @BeforeAll
    static void startServer() {
        server = EmbeddedPostgres.builder()
                .set("shared_preload_libraries", "pg_stat_statements")
                .set("autovacuum", "off")
                .start();
        monitor = server.createDatabase();
        monitor.execute("create extension pg_stat_statements");
    }

    @AfterAll
    static void stopServer() {
        server.close();
    }

    @Test
    void quiet_streams_cost_three_replicas_nothing_per_event() throws Exception {
        try (Service alone = new Service(3, 0, UnaryOperator.identity());
                Service beside = new Service(3, QUIET, UnaryOperator.identity());
                Service unnamed = new Service(3, 0, Stores::withoutStreamNumbers)) {
            run(alone, beside, unnamed);

            assertAtMost(beside, alone, QUIET * PER_QUIET_STREAM);
            // A query more on each replica would add three.
            assertAtMost(alone, unnamed, 1.5);
        }
    }

    @Test
    void quiet_streams_with_subscribers_cost_one_process_nothing_per_event() throws Exception {
        try (Service alone = new Service(1, 0, UnaryOperator.identity()).subscribe();
                Service beside = new Service(1, QUIET, UnaryOperator.identity()).subscribe()) {
            run(alone, beside);

            assertAtMost(beside, alone, QUIET * PER_QUIET_STREAM);
        }
    }

    @Test
    void a_notification_without_stream_numbers_wakes_every_reader() throws Exception {
        try (Service service = new Service(1, QUIET, UnaryOperator.identity()).subscribe()) {
            service.warmUp();
            String channel = new ChannelNames(service.database.name(), new SchemaName("fanout")).published();
            for (String payload : List.of("", "1,x")) {
                service.resetCounts();
                service.database.text("select pg_notify(?, ?) is null", channel, payload);

                await(() -> service.calls("read-log ") > QUIET && service.calls("read-heads ") > QUIET);
            }
        }
    }

    private static void run(Service... services) throws Exception {
        for (Service service : services) {
            service.warmUp();
        }
        for (int i = -5; i < EVENTS; i++) {
            if (i == 0) {
                List.of(services).forEach(Service::resetCounts);
            }
            for (Service service : services) {
                service.deliver(0);
            }
        }
        for (Service service : services) {
            service.counts = service.callsByName();
        }
    }

    private static void assertAtMost(Service service, Service baseline, double more) {
        String report = service.counts + "\ncompared with " + baseline.counts;
        assertThat(service.statementsPerEvent())
                .as("a delivery's statements per event: %s", report)
                .isGreaterThan(HANDLERS)
                .isLessThanOrEqualTo(baseline.statementsPerEvent() + more);
        // The services' rare periodic jobs fall inside or outside the measurement, but none runs once per event.
        service.counts.forEach((name, calls) -> {
            if (!DELIVERY.matcher(name).matches()) {
                assertThat(calls)
                        .as("the calls of %s: %s", name, report)
                        .isLessThan(baseline.counts.getOrDefault(name, 0L) + EVENTS);
            }
        });
    }

    private static void await(Callable<Boolean> condition) {
        Awaitility.await()
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(10))
                .atMost(Engines.PATIENCE)
                .until(condition);
    }

    /** Stream 0 is the busy one. Each replica declares its share of a stream's handlers, which fixes their placement. */
    private static final class Service implements AutoCloseable {
        final TestDatabase database = server.createDatabase();
        Map<String, Long> counts = Map.of();
        private final long oid = monitor.number("select oid from pg_database where datname = ?", database.name());
        private final List<Fanout<Connection>> replicas = new ArrayList<>();
        private final Semaphore received = new Semaphore(0);
        private final int streams;
        private int readers = HANDLERS;

        Service(int count, int quiet, UnaryOperator<Storage<Connection>> wrapper) {
            streams = 1 + quiet;
            for (int replica = 0; replica < count; replica++) {
                FanoutBuilder<Connection> builder = Fanout.builder(
                                wrapper.apply(Storage.of(PostgresStore.of(database.pool(4))))
                                        .asStore())
                        .settings(SETTINGS);
                for (int no = 0; no < streams; no++) {
                    String stream = "stream" + no;
                    builder.stream(stream, spec -> spec.entities(stream));
                    for (int handler = replica; handler < HANDLERS; handler += count) {
                        builder.child(
                                stream + "-" + handler,
                                child -> child.of(stream).projection(event -> {
                                    received.release();
                                    return Outcome.applied();
                                }));
                    }
                }
                replicas.add(builder.build());
            }
            replicas.forEach(Fanout::start);
        }

        Service subscribe() {
            readers++;
            for (int no = 0; no < streams; no++) {
                replicas.get(0).subscribe("stream" + no, Filter.anyType(), new Subscriber() {
                    @Override
                    public void onEvent(Event event, String token) {
                        received.release();
                    }

                    @Override
                    public void onGap(Gap gap, String token) {}
                });
            }
            return this;
        }

        /** Returns once every handler and subscriber has received an event. */
        void warmUp() throws Exception {
            for (int no = 0; no < streams; no++) {
                deliver(no);
            }
        }

        void deliver(int stream) throws Exception {
            Fanout<Connection> writer = replicas.get(0);
            writer.inTransaction(
                    tx -> writer.append(tx, Append.to("stream" + stream, "1").eventJson("saved", "{}")));
            assertThat(received.tryAcquire(readers, 1, TimeUnit.MINUTES)).isTrue();
        }

        void resetCounts() {
            monitor.text("select pg_stat_statements_reset(0, " + oid + ", 0) is null");
        }

        long calls(String name) {
            return monitor.number(
                    "select coalesce(sum(calls), 0)::bigint from pg_stat_statements where dbid = " + oid
                            + " and query like ?",
                    "%" + name + "%");
        }

        /** Leaves out the planner's settings, which precede periodic statements and those of a delivery alike. */
        Map<String, Long> callsByName() {
            Map<String, Long> calls = new TreeMap<>();
            for (String row :
                    monitor.column("select calls || ' ' || coalesce(substring(query from 'fanout (\\S+) \\*/'), query)"
                            + " from pg_stat_statements where dbid = " + oid
                            + " and query not like '%fanout plan-%'")) {
                String[] columns = row.split(" ", 2);
                calls.merge(columns[1], Long.valueOf(columns[0]), Long::sum);
            }
            return calls;
        }

        double statementsPerEvent() {
            return counts.entrySet().stream()
                            .filter(count -> DELIVERY.matcher(count.getKey()).matches())
                            .mapToLong(Map.Entry::getValue)
                            .sum()
                    / (double) EVENTS;
        }

        @Override
        public void close() {
            replicas.forEach(Fanout::close);
            database.close();
        }
    }
}
