// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Append;
import dev.fanout.ConsumerSpec;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Settings;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.TestDatabase;
import java.net.ConnectException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import javax.sql.DataSource;

/**
 * The application on both sides of the upgrade from schema V38. {@code ShippingDumpGenerator} and {@link
 * ReleasedRetriesTest} run it on the released jars, so it may use only the released API.
 *
 * <p>The projection "tracking" and the queue "mail" have the default retries. The projection "billing" and the queue
 * "labels" retry every hour. The queue "customs" does too, and only its instance's filter fails.
 */
final class ShippingApplication implements AutoCloseable {

    static final Duration TIMEOUT = Duration.ofSeconds(90);
    static final String WORKER = "worker";

    static final String CREATE_TABLE = """
            create table public.delivery (no bigint generated always as identity, child text, parcel text, version bigint)""";

    private static final Duration HOURLY = Duration.ofHours(1);
    private static final List<String> QUEUES = List.of("mail", "labels", "customs");

    final Fanout<Connection> fanout;
    private final DataSource pool;
    private final boolean failing;

    /**
     * If {@code failing} is set, the parcel "offline" meets a network error, "broken" meets another exception, and the
     * handlers park "rejected".
     */
    ShippingApplication(DataSource pool, boolean failing) {
        this.pool = pool;
        this.failing = failing;
        Settings settings = Settings.defaults()
                .attempts(2)
                .retryBackoff(Duration.ofMillis(50))
                .pollInterval(Duration.ofMillis(100))
                .reconcileInterval(Duration.ofMillis(200))
                .heartbeatInterval(Duration.ofMillis(500));
        fanout = Fanout.builder(PostgresStore.of(pool)).settings(settings).nodeName("shipping").stream(
                        "parcels", s -> s.entities("parcel").partitions(1))
                .instanceFilter("declared", config -> this::isDeclared)
                .child("tracking", c -> c.of("parcels").transactional((event, tx) -> handle("tracking", event, tx)))
                .child(
                        "billing",
                        c -> c.of("parcels").retrySchedule(HOURLY).projection(event -> handle("billing", event)))
                .child("mail", c -> c.of("parcels").queue())
                .child("labels", c -> c.of("parcels").retrySchedule(HOURLY).queue())
                .child("customs", c -> c.of("parcels").retrySchedule(HOURLY).queue())
                .build();
    }

    void register() {
        fanout.queue("mail").register(InstanceSpec.of(WORKER).inFlight(10));
        fanout.queue("labels").register(InstanceSpec.of(WORKER).inFlight(10));
        fanout.queue("customs").register(InstanceSpec.of(WORKER).inFlight(10).filter("declared"));
    }

    void start() {
        fanout.start();
        for (String queue : QUEUES) {
            fanout.queue(queue).consume(ConsumerSpec.of(item -> handle(queue, item.event())));
        }
    }

    void scan(String parcel) throws Exception {
        fanout.inTransaction(tx -> fanout.append(tx, Append.to("parcel", parcel).eventJson("parcel.scanned", "{}")));
    }

    /** Appends events that succeed until the assertion holds, because failures count only while other events succeed. */
    void scanUntil(Runnable assertion) {
        await().atMost(TIMEOUT).pollInterval(Duration.ofMillis(500)).untilAsserted(() -> {
            scan("healthy");
            assertion.run();
        });
    }

    /** Waits until a child has received exactly the versions 1 to {@code last} of a parcel, in order. */
    static void awaitDeliveries(TestDatabase database, String child, String parcel, long last) {
        List<String> expected = database.column("select generate_series(1, " + last + ")");
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(deliveries(database, child, parcel))
                        .as("versions of %s in %s", parcel, child)
                        .isEqualTo(expected));
    }

    static List<String> deliveries(TestDatabase database, String child, String parcel) {
        return database.column(
                "select version from public.delivery where child = ? and parcel = ? order by no", child, parcel);
    }

    private boolean isDeclared(Event event) {
        if (failing && event.entity().id().equals("broken")) {
            throw new IllegalStateException("no declaration yet");
        }
        return true;
    }

    private Outcome handle(String child, Event event) throws SQLException, ConnectException {
        try (Connection connection = pool.getConnection()) {
            return handle(child, event, connection);
        }
    }

    private Outcome handle(String child, Event event, Connection connection) throws SQLException, ConnectException {
        String parcel = event.entity().id();
        if (failing && !child.equals("customs")) {
            switch (parcel) {
                case "offline" -> throw new ConnectException("Connection refused");
                case "broken" -> throw new IllegalStateException("status 500");
                case "rejected" -> {
                    return Outcome.park("unknown address");
                }
                default -> {}
            }
        }
        try (PreparedStatement insert =
                connection.prepareStatement("insert into public.delivery (child, parcel, version) values (?, ?, ?)")) {
            insert.setString(1, child);
            insert.setString(2, parcel);
            insert.setLong(3, event.version());
            insert.executeUpdate();
        }
        return Outcome.applied();
    }

    @Override
    public void close() {
        fanout.close();
    }
}
