// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.doctor;

import dev.fanout.internal.text.Units;
import dev.fanout.postgres.Doctor.Severity;
import dev.fanout.postgres.internal.jdbc.PoolerDetector;
import dev.fanout.postgres.internal.jdbc.SqlFailures;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.UUID;
import org.postgresql.PGConnection;
import org.postgresql.PGNotification;

/** Checks where the data source leads: to a standby, through a transaction pooler, or past notifications. */
record ConnectionChecks(Database database, Server server, Limits limits) {

    private static final String USE_DIRECT =
            "Give PostgresStore.Builder.direct(..) a data source that connects straight to the primary, or set WakeMode.NEVER to poll.";

    void checkWritable(Report report) throws SQLException {
        if (server.standby()) {
            report.add(
                    Severity.ERROR,
                    "The server is a standby, and fanout needs the primary.",
                    "Connect to the primary. If the JDBC URL names several hosts, add targetServerType=primary&loadBalanceHosts=true.");
            return;
        }
        if (server.readOnly()) {
            report.add(
                    Severity.ERROR,
                    "Sessions of role " + server.login() + " are read-only: default_transaction_read_only is on.",
                    "If the application uses this role, run in a writable session, and reconnect:",
                    "alter role " + server.login() + " in database " + server.database()
                            + " set default_transaction_read_only = off;");
        }
        try (Database.Session session = database.connect()) {
            if (session.connection().isReadOnly()) {
                report.add(
                        Severity.ERROR,
                        "The data source returns read-only connections.",
                        "Remove readOnly=true from the JDBC URL and from the pool's settings.");
            }
        }
    }

    void checkPooler(Report report) throws SQLException {
        try (Database.Session session = database.connect()) {
            if (!isBehindTransactionPooler(session)) {
                return;
            }
            boolean prepares = session.connection().unwrap(PGConnection.class).getPrepareThreshold() != 0;
            report.add(
                    Severity.WARNING,
                    "A pooler in transaction mode shares server sessions between connections, so fanout polls instead of listening."
                            + (prepares
                                    ? " The driver also prepares statements, which can fail with SQLState 42P05 or 26000."
                                    : ""),
                    (prepares
                                    ? "Add prepareThreshold=0 to the JDBC URL, unless the pooler tracks prepared statements. "
                                    : "")
                            + USE_DIRECT);
        }
    }

    void checkNotify(Report report) throws SQLException {
        try (Database.Session listener = database.connect()) {
            // LISTEN would stay on a server session that other clients share.
            if (isBehindTransactionPooler(listener)) {
                report.add(
                        Severity.WARNING,
                        "Notifications cannot be received through a pooler in transaction mode.",
                        USE_DIRECT);
            } else if (!roundTrip(listener)) {
                report.add(
                        Severity.WARNING,
                        "A notification did not reach a second connection within " + Units.duration(limits.timeout())
                                + ". A proxy drops notifications, or the connections lead to different databases.",
                        USE_DIRECT);
            }
        } catch (SQLException e) {
            if (SqlFailures.forbidden(e)) {
                report.add(
                        Severity.ERROR,
                        "Role " + server.role() + " may not send notifications: " + SqlFailures.reason(e),
                        "Run as a superuser:",
                        "grant execute on function pg_catalog.pg_notify(text, text) to " + server.role() + ";");
            } else if ("0A000".equals(e.getSQLState()) || "54000".equals(e.getSQLState())) {
                report.add(
                        Severity.ERROR,
                        "The server refuses LISTEN or NOTIFY: " + SqlFailures.reason(e),
                        "If the notification queue is full, end the listening session that stays in a transaction. Otherwise set WakeMode.NEVER.");
            } else {
                throw e;
            }
        }
    }

    private boolean isBehindTransactionPooler(Database.Session session) throws SQLException {
        if (!PoolerDetector.isProxied(session.connection())) {
            return false;
        }
        try (Database.Session second = database.connect()) {
            return PoolerDetector.shareSessions(session.connection(), second.connection());
        }
    }

    private boolean roundTrip(Database.Session listener) throws SQLException {
        String channel = "fanout_doctor_" + UUID.randomUUID().toString().replace("-", "");
        PGConnection driver = listener.connection().unwrap(PGConnection.class);
        listener.execute(sql("notify/listen", channel));
        try (Database.Session sender = database.connect()) {
            sender.execute(sql("doctor/send-probe", channel));
            return awaitNotification(driver, channel);
        } finally {
            listener.execute(sql("doctor/unlisten", channel));
        }
    }

    private boolean awaitNotification(PGConnection driver, String channel) throws SQLException {
        long deadline = System.nanoTime() + limits.timeout().toNanos();
        // getNotifications(0) would wait forever.
        for (long left = limits.timeout().toMillis(); left > 0; left = (deadline - System.nanoTime()) / 1_000_000) {
            PGNotification[] received = driver.getNotifications((int) left);
            if (received != null
                    && Arrays.stream(received).anyMatch(each -> each.getName().equals(channel))) {
                return true;
            }
        }
        return false;
    }

    private String sql(String name, String channel) {
        return database.sql(name).replace("${channel}", channel);
    }
}
