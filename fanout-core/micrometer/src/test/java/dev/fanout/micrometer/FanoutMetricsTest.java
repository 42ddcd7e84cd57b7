// SPDX-License-Identifier: Apache-2.0
package dev.fanout.micrometer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.ChildSpec;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Filter;
import dev.fanout.InstanceSpec;
import dev.fanout.LagLimits;
import dev.fanout.Outcome;
import dev.fanout.Queue;
import dev.fanout.Status;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TcpProxy;
import dev.fanout.testkit.TestDatabase;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.Tags;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@FanoutTest
@Tag("long")
class FanoutMetricsTest {

    private static final Duration PATIENCE = Duration.ofSeconds(30);

    private final PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    private final Deque<AutoCloseable> resources = new ArrayDeque<>();
    private FanoutMetrics metrics = new FanoutMetrics(Duration.ofMillis(50), Tags.empty());
    private TestDatabase database;

    @BeforeEach
    void use(TestDatabase injected) {
        database = injected;
        database.reset();
    }

    @AfterEach
    void close() throws Exception {
        metrics.close();
        for (AutoCloseable resource : resources) {
            resource.close();
        }
    }

    @Test
    void the_documented_setup_registers_counters_at_zero_and_close_removes_everything() {
        DataSource dataSource = database.pool(4);
        FanoutMetrics metrics = new FanoutMetrics();
        var store = PostgresStore.of(dataSource);
        Fanout<Connection> fanout = Fanout.builder(store).stream("orders", s -> s.entities("order"))
                .child("view", c -> c.of("orders").projection(event -> Outcome.applied()))
                .addListener(metrics.listener())
                .build();
        metrics.bind(fanout, registry);
        fanout.start();
        try (fanout;
                metrics) {
            awaitValue("fanout_deliveries_total{child=\"view\",outcome=\"lost\"}", 0);
            awaitValue("fanout_deliveries_total{child=\"view\",outcome=\"parked\"}", 0);
            awaitValue("fanout_lease_changes_total{change=\"lost\"}", 0);
            awaitValue("fanout_published_events_total{lane=\"0\",source=\"backstop\"}", 0);
            awaitValue("fanout_lag_messages{child=\"view\",partition=\"0\"}", 0);
            awaitValue("fanout_due_lag_seconds{child=\"view\",partition=\"0\"}", 0);
            assertThatIllegalStateException()
                    .isThrownBy(() -> metrics.bind(fanout, registry))
                    .withMessageContaining("already bound");
        }
        assertThat(registry.getMeters()).isEmpty();
        assertThat(Thread.getAllStackTraces().keySet())
                .extracting(Thread::getName)
                .doesNotContain("fanout-metrics");
    }

    @Test
    void deliveries_are_counted_by_outcome_and_timed() throws Exception {
        Fanout<Connection> fanout = started(b -> b.child(
                "view",
                c -> c.of("orders").filter(Filter.type("order.*")).projection(event -> switch (event.type()) {
                    case "order.skipped" -> Outcome.skip("not needed");
                    case "order.broken" -> Outcome.park("broken");
                    default -> Outcome.applied();
                })));
        append(fanout, "order.placed", "order.paid", "order.skipped", "order.broken", "other");

        awaitValue("fanout_deliveries_total{child=\"view\",outcome=\"applied\"}", 2);
        awaitValue("fanout_deliveries_total{child=\"view\",outcome=\"skipped\"}", 1);
        awaitValue("fanout_deliveries_total{child=\"view\",outcome=\"filtered\"}", 1);
        awaitValue("fanout_deliveries_total{child=\"view\",outcome=\"parked\"}", 1);
        awaitValue("fanout_parked_events{child=\"view\"}", 1);
        awaitValue("fanout_delivery_latency_seconds_count{child=\"view\"}", 3);
        awaitValue("fanout_published_events_total", 5);
        assertThat(value("fanout_table_size_bytes{table=\"event\"}")).isPositive();
        assertThat(value("fanout_lease_changes_total{change=\"taken\"}")).isGreaterThanOrEqualTo(2);
        assertThat(registry.get("fanout.delivery.latency").timer().max(TimeUnit.SECONDS))
                .isPositive()
                .isLessThan(60);
    }

    @Test
    void a_fallback_is_counted_once_it_has_returned_and_is_only_a_warning_until_then() throws Exception {
        CountDownLatch mayReturn = new CountDownLatch(1);
        AtomicInteger fallbacks = new AtomicInteger();
        Fanout<Connection> fanout = started(b -> b.child(
                "charge",
                c -> c.of("orders")
                        .maxAttempts(1)
                        .fallback((event, cause) -> {
                            fallbacks.incrementAndGet();
                            mayReturn.await();
                        })
                        .projection(event -> Outcome.failed(new IllegalStateException("declined")))));
        try {
            append(fanout, "placed");
            await().atMost(PATIENCE).until(() -> fallbacks.get() == 1);
            awaitValue("fanout_parked_events{child=\"charge\"}", 1);
            awaitValue("fanout_parked_retrying{child=\"charge\"}", 1);
            awaitValue("fanout_severity", 1);
            assertThat(value("fanout_fallbacks_total{child=\"charge\"}")).isZero();
        } finally {
            mayReturn.countDown();
        }

        awaitValue("fanout_fallbacks_total{child=\"charge\"}", 1);
        awaitValue("fanout_deliveries_total{child=\"charge\",outcome=\"skipped\"}", 1);
        awaitValue("fanout_parked_events{child=\"charge\"}", 0);
        awaitValue("fanout_severity", 0);
        assertThat(fallbacks).hasValue(1);
        assertThat(registry.find("fanout.queue.items").gauge())
                .as("the gauge by which FanoutEventsParked recognizes a queue")
                .isNull();
    }

    @Test
    void an_exhausted_event_is_an_error_without_a_fallback_or_if_that_fails_for_good() throws Exception {
        Fanout<Connection> fanout = started(b -> b.child(
                        "none",
                        c -> c.of("orders")
                                .maxAttempts(1)
                                .projection(event -> Outcome.failed(new IllegalStateException("declined"))))
                .child(
                        "broken",
                        c -> c.of("orders")
                                .maxAttempts(1)
                                .noRetryOn(IllegalArgumentException.class)
                                .fallback((event, cause) -> {
                                    throw new IllegalArgumentException("no such order");
                                })
                                .projection(event -> Outcome.failed(new IllegalStateException("declined")))));
        append(fanout, "placed");

        await().atMost(PATIENCE)
                .until(() -> fanout.children().parked("broken").stream()
                        .anyMatch(parked -> parked.cause().contains("no such order")));
        for (String child : List.of("{child=\"none\"}", "{child=\"broken\"}")) {
            awaitValue("fanout_parked_events" + child, 1);
            awaitValue("fanout_parked_retrying" + child, 0);
            awaitValue("fanout_fallbacks_total" + child, 0);
        }
        awaitValue("fanout_severity", 2);
    }

    @Test
    void a_failing_child_lags_and_a_delayed_child_does_not() throws Exception {
        Fanout<Connection> fanout = started(b -> b.child(
                        "down", c -> c.of("orders").projection(event -> Outcome.retry(Duration.ofSeconds(1))))
                .child("later", c -> c.of("orders").delay(Duration.ofHours(1)).projection(event -> Outcome.applied())));
        append(fanout, "a", "b");

        awaitValue("fanout_lag_messages{child=\"down\",partition=\"0\"}", 2);
        awaitValue("fanout_pending_messages{child=\"later\",partition=\"0\"}", 2);
        assertThat(value("fanout_lag_messages{child=\"later\",partition=\"0\"}"))
                .isZero();
        await().atMost(PATIENCE).untilAsserted(() -> {
            assertThat(value("fanout_due_lag_seconds{child=\"down\",partition=\"0\"}"))
                    .isPositive()
                    .isLessThan(60);
            assertThat(value("fanout_deliveries_total{child=\"down\",outcome=\"failed\"}"))
                    .isPositive();
        });
    }

    @Test
    void an_outbox_without_a_relay_shows_its_depth_and_age() throws Exception {
        Fanout<Connection> fanout = bound(database.pool(2), b -> b);
        append(fanout, "a", "b", "c");

        awaitValue("fanout_outbox_depth{lane=\"0\"}", 3);
        await().atMost(PATIENCE).until(() -> value("fanout_outbox_age_seconds{lane=\"0\"}") > 0);
    }

    @Test
    void a_paused_child_becomes_stuck() throws Exception {
        Fanout<Connection> fanout = started(b -> b.lagLimits(
                        LagLimits.defaults().late(Duration.ofMillis(200)).stuck(Duration.ofMillis(200)))
                .child("view", c -> c.of("orders").projection(event -> Outcome.retry(Duration.ofSeconds(1)))));
        awaitValue("fanout_stuck{child=\"view\"}", 0);
        fanout.children().pause("view");
        append(fanout, "a");

        awaitValue("fanout_stuck{child=\"view\"}", 1);
    }

    @Test
    void a_restore_shows_as_a_needed_rebuild() {
        Fanout<Connection> fanout =
                started(b -> b.child("view", c -> c.of("orders").projection(event -> Outcome.applied())));
        awaitValue("fanout_needs_rebuild{child=\"view\"}", 0);

        fanout.restored();

        awaitValue("fanout_needs_rebuild{child=\"view\"}", 1);
    }

    @Test
    void a_broken_order_shows_for_any_generation_of_its_child_and_is_a_warning() {
        Fanout<Connection> fanout =
                started(b -> b.child("view", c -> c.of("orders").transactional((event, tx) -> Outcome.applied()))
                        .child("views", c -> c.of("orders").transactional((event, tx) -> Outcome.applied())));
        for (String subject : new String[] {"view", "view@2"}) {
            awaitValue("fanout_order_broken{child=\"view\"}", 0);
            fanout.report(
                    new Status.Problem("order_broken", subject, Status.Severity.WARNING, "a cause", "a remedy"),
                    Duration.ofHours(1));

            awaitValue("fanout_order_broken{child=\"view\"}", 1);
            awaitValue("fanout_order_broken{child=\"views\"}", 0);
            awaitValue("fanout_severity", 1);
            awaitValue("fanout_problem_warnings", 1);
            fanout.resolve("order_broken", subject);
        }
        awaitValue("fanout_order_broken", 0);
    }

    @Test
    void the_children_of_another_process_appear_and_disappear() {
        bound(database.pool(2), b -> b);
        Fanout<Connection> other = build(database.pool(4), b -> b);
        other.start();

        other.children()
                .attach(ChildSpec.<Connection>named("late").of("orders").projection(event -> Outcome.applied()));
        awaitValue("fanout_lag_messages{child=\"late\",partition=\"0\"}", 0);

        other.children().detach("late");
        await().atMost(PATIENCE).until(() -> !registry.scrape().contains("child=\"late\""));
    }

    @Test
    void queue_depth_sums_the_instances_and_follows_a_consumer_in_another_process() throws Exception {
        UnaryOperator<FanoutBuilder<Connection>> queue =
                b -> b.child("work", c -> c.of("orders").queue());
        Fanout<Connection> fanout = started(queue);
        fanout.queue("work").register(InstanceSpec.of("first").inFlight(10));
        fanout.queue("work").register(InstanceSpec.of("second"));
        append(fanout, "a", "b");
        awaitValue("fanout_queue_depth{child=\"work\"}", 4);
        assertThat(registry.getMeters())
                .filteredOn(meter -> !meter.getId().getName().startsWith("fanout.table."))
                .flatExtracting((Meter meter) -> meter.getId().getTags())
                .extracting(tag -> tag.getKey())
                .containsOnly("child", "partition", "lane", "outcome", "source", "change");
        // outlasts the recounts that the appends themselves have triggered
        await().during(Duration.ofSeconds(3)).atMost(PATIENCE).until(() -> value("fanout_queue_depth") == 4);

        Queue elsewhere = build(database.pool(2), queue).queue("work");
        elsewhere.acknowledge(elsewhere.claim(EntityRef.DEFAULT_TENANT, "first", 10, Duration.ofMinutes(1)));

        awaitValue("fanout_queue_depth{child=\"work\"}", 2);
    }

    @Test
    void the_queue_gauges_and_the_problems_share_one_reading() throws Exception {
        UnaryOperator<FanoutBuilder<Connection>> queue =
                b -> b.child("work", c -> c.of("orders").queue());
        try (Fanout<Connection> writer = build(database.pool(4), queue)) {
            writer.queue("work").register(InstanceSpec.of("only"));
            writer.start();
            append(writer, "a", "b");
            await().atMost(PATIENCE).until(() -> database.number("select count(*) from fanout.queue_item") == 2);
        }
        AtomicInteger readings = new AtomicInteger();
        metrics = new FanoutMetrics(Duration.ofHours(1), Tags.empty());
        metrics.bind(build(counting(DataSource.class, database.pool(2), "read-statistics", readings), queue), registry);

        awaitValue("fanout_queue_items{child=\"work\"}", 2);
        assertThat(readings).hasValue(1);
    }

    /** Wraps a data source or a connection, and counts the prepared statements that contain a text. */
    private static <T> T counting(Class<T> type, T target, String text, AtomicInteger count) {
        return type.cast(Proxy.newProxyInstance(
                FanoutMetricsTest.class.getClassLoader(), new Class<?>[] {type}, (proxy, method, args) -> {
                    if (method.getName().equals("prepareStatement") && ((String) args[0]).contains(text)) {
                        count.incrementAndGet();
                    }
                    Object result = method.invoke(target, args);
                    return method.getName().equals("getConnection")
                            ? counting(Connection.class, (Connection) result, text, count)
                            : result;
                }));
    }

    @Test
    void a_scrape_sends_no_query() {
        metrics = new FanoutMetrics(Duration.ofHours(1), Tags.empty());
        TcpProxy proxy = TcpProxy.inFrontOf(database.jdbcUrl());
        bound(poolBehind(proxy), b -> b);
        awaitValue("fanout_status_up", 1);

        long before = proxy.roundTrips();
        for (int i = 0; i < 20; i++) {
            assertThat(value("fanout_outbox_depth")).isZero();
        }

        assertThat(proxy.roundTrips()).isEqualTo(before);
    }

    @Test
    void gauges_are_unknown_while_the_database_refuses_connections() {
        TcpProxy proxy = TcpProxy.inFrontOf(database.jdbcUrl());
        bound(poolBehind(proxy), b -> b);
        awaitValue("fanout_status_up", 1);

        proxy.refuse();
        proxy.cut();
        awaitValue("fanout_status_up", 0);
        assertThat(value("fanout_outbox_depth")).isNaN();

        proxy.resume();
        awaitValue("fanout_outbox_depth", 0);
    }

    @Test
    void a_hanging_database_blocks_no_scrape_and_expires_the_gauges() {
        started(b -> b.child("view", c -> c.of("orders").projection(event -> Outcome.applied())));
        metrics.close();
        TcpProxy proxy = TcpProxy.inFrontOf(database.jdbcUrl());
        bound(poolBehind(proxy), b -> b);
        awaitValue("fanout_lag_messages", 0);

        proxy.blackHole();

        awaitValue("fanout_status_up", 0);
        assertThat(value("fanout_lag_messages")).isNaN();
        assertThat(value("fanout_stuck")).isNaN();
        proxy.cut();
        proxy.resume();
    }

    @Test
    void closing_the_engine_ends_the_refresh_thread() {
        bound(database.pool(2), b -> b).close();

        awaitValue("fanout_status_up", 0);
        await().atMost(PATIENCE)
                .until(() -> Thread.getAllStackTraces().keySet().stream()
                        .noneMatch(t -> t.getName().equals("fanout-metrics")));
    }

    @Test
    void a_refresh_interval_out_of_range_is_refused() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> new FanoutMetrics(Duration.ZERO, Tags.empty()))
                .withMessageContaining("refresh interval");
    }

    private DataSource poolBehind(TcpProxy proxy) {
        resources.push(proxy);
        HikariDataSource pool = new HikariDataSource();
        resources.push(pool);
        pool.setJdbcUrl(proxy.jdbcUrl());
        pool.setUsername(database.user());
        pool.setPassword(database.password());
        pool.setMinimumIdle(0);
        pool.setConnectionTimeout(2_000);
        return pool;
    }

    private Fanout<Connection> started(UnaryOperator<FanoutBuilder<Connection>> children) {
        Fanout<Connection> fanout = bound(database.pool(4), children);
        fanout.start();
        return fanout;
    }

    private Fanout<Connection> bound(DataSource dataSource, UnaryOperator<FanoutBuilder<Connection>> children) {
        Fanout<Connection> fanout = build(dataSource, b -> children.apply(b).addListener(metrics.listener()));
        metrics.bind(fanout, registry);
        return fanout;
    }

    private Fanout<Connection> build(DataSource dataSource, UnaryOperator<FanoutBuilder<Connection>> children) {
        Fanout<Connection> fanout = children.apply(Fanout.builder(PostgresStore.of(dataSource)).stream(
                        "orders", s -> s.entities("order").partitions(1)))
                .build();
        resources.push(fanout);
        return fanout;
    }

    /** Appends one event of each type, each to an entity of its own. */
    private static void append(Fanout<Connection> fanout, String... types) throws Exception {
        for (String type : types) {
            fanout.inTransaction(
                    tx -> fanout.append(tx, Append.to("order", type).event(type, Map.of())));
        }
    }

    private void awaitValue(String series, double expected) {
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(value(series)).as(series).isEqualTo(expected));
    }

    /** Scrapes, and sums the series that start with the given text. */
    private double value(String series) {
        return registry.scrape()
                .lines()
                .filter(line -> line.startsWith(series))
                .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1)))
                .reduce(Double::sum)
                .orElseThrow(() -> new AssertionError("no series " + series));
    }
}
