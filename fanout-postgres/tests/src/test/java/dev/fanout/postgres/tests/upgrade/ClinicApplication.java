// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.upgrade;

import dev.fanout.Append;
import dev.fanout.ConsumerSpec;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Filter;
import dev.fanout.Outcome;
import dev.fanout.ParkedEntity;
import dev.fanout.Queue;
import dev.fanout.Settings;
import dev.fanout.Status;
import dev.fanout.TransactionalProjection;
import dev.fanout.postgres.PostgresStore;
import java.net.ConnectException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import javax.sql.DataSource;

/**
 * The application on both sides of the upgrade from release 0.11.0. {@code ClinicDumpGenerator} runs it on the released
 * jars, so it may use only the released API.
 *
 * <ul>
 *   <li>The queue "reminders" receives the visits, and backs off by instance.
 *   <li>The projection "billing" receives the invoices.
 *   <li>The projections "register" and "archive" start from the history, and accept {@code patient.admitted}. In the
 *       second version, "register" gains {@code patient.moved}, and "archive" gains {@code patient.discharged}.
 * </ul>
 *
 * <p>Each successful call inserts a numbered row into the table {@code journal}, so a missed, repeated or reordered
 * event shows.
 */
final class ClinicApplication implements AutoCloseable {

    static final Duration TIMEOUT = Duration.ofSeconds(90);

    /** The instances of "reminders" that never fail. */
    static final List<String> HEALTHY = List.of("app", "letter", "mail");

    /** The instance of "reminders" that fails while {@link #smsIsDown}. */
    static final String SMS = "sms";

    /** The invoice that "billing" parks while {@link #rejectsInvoice}. */
    static final EntityRef REJECTED = EntityRef.of("invoice", "rejected");

    /** The invoice that fails transiently in "billing" while {@link #insurerIsDown}. */
    static final EntityRef INSURED = EntityRef.of("invoice", "insured");

    static final String CREATE_TABLE =
            "create table public.journal (no bigint generated always as identity, writer text, id text, version bigint)";

    final Fanout<Connection> fanout;
    final Queue reminders;

    volatile boolean smsIsDown;
    volatile boolean rejectsInvoice;
    volatile boolean insurerIsDown;

    private final DataSource pool;

    static ClinicApplication firstVersion(DataSource pool) {
        return new ClinicApplication(pool, Filter.type("patient.admitted"), Filter.type("patient.admitted"));
    }

    static ClinicApplication secondVersion(DataSource pool) {
        return new ClinicApplication(
                pool,
                Filter.type("patient.admitted", "patient.moved"),
                Filter.type("patient.admitted", "patient.discharged"));
    }

    private ClinicApplication(DataSource pool, Filter register, Filter archive) {
        this.pool = pool;
        fanout = Fanout.builder(PostgresStore.of(pool))
                .nodeName("clinic")
                .settings(Settings.defaults().attempts(3))
                .stream("visits", s -> s.entities("visit"))
                .stream("invoices", s -> s.entities("invoice").partitions(1))
                .stream("patients", s -> s.entities("patient"))
                .child("reminders", c -> c.of("visits").queue().backOffByInstance())
                .child("billing", c -> c.of("invoices").transactional(this::bill))
                .child(
                        "archive",
                        c -> c.of("patients")
                                .fromHistory()
                                .filter(archive)
                                .transactional((event, tx) -> insert(tx, "archive", event)))
                .child(
                        "register",
                        c -> c.of("patients").fromHistory().filter(register).transactional(new Register()))
                .build();
        reminders = fanout.queue("reminders");
    }

    /** Starts one consumer for all instances. */
    void consume() {
        reminders.consume(ConsumerSpec.of(item -> {
            if (smsIsDown && item.instance().equals(SMS)) {
                throw new ConnectException("the SMS gateway is down");
            }
            try (Connection connection = pool.getConnection()) {
                return insert(connection, item.instance(), item.event());
            }
        }));
    }

    void append(String type, String id, String change) throws Exception {
        fanout.inTransaction(tx -> fanout.append(tx, Append.to(type, id).eventJson(type + "." + change, "{}")));
    }

    Optional<ParkedEntity> parked(EntityRef invoice) {
        return fanout.children().parked("billing", invoice);
    }

    List<Status.Problem> problems(String kind) {
        return fanout.inspect().problems(fanout.status()).stream()
                .filter(problem -> problem.kind().equals(kind))
                .toList();
    }

    @Override
    public void close() {
        fanout.close();
    }

    private Outcome bill(Event event, Connection tx) throws SQLException, ConnectException {
        if (rejectsInvoice && event.entity().equals(REJECTED)) {
            return Outcome.park("unknown tariff");
        }
        if (insurerIsDown && event.entity().equals(INSURED)) {
            throw new ConnectException("the insurer is down");
        }
        return insert(tx, "billing", event);
    }

    private static Outcome insert(Connection connection, String writer, Event event) throws SQLException {
        try (PreparedStatement insert =
                connection.prepareStatement("insert into public.journal (writer, id, version) values (?, ?, ?)")) {
            insert.setString(1, writer);
            insert.setString(2, event.entity().id());
            insert.setLong(3, event.version());
            insert.executeUpdate();
        }
        return Outcome.applied();
    }

    private static final class Register implements TransactionalProjection<Connection> {

        @Override
        public Outcome apply(Event event, Connection tx) throws SQLException {
            return insert(tx, "register", event);
        }

        @Override
        public void reset(Connection tx) throws SQLException {
            try (Statement delete = tx.createStatement()) {
                delete.executeUpdate("delete from public.journal where writer = 'register'");
            }
        }
    }
}
