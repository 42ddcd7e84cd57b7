// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres;

import dev.fanout.Fanout;
import dev.fanout.Inspector;
import dev.fanout.LagLimits;
import dev.fanout.Settings;
import dev.fanout.Status.Problem;
import dev.fanout.postgres.internal.doctor.Examination;
import dev.fanout.postgres.internal.doctor.Limits;
import dev.fanout.postgres.internal.doctor.UnusedCodec;
import dev.fanout.postgres.internal.jdbc.SchemaName;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import javax.sql.DataSource;

/**
 * Examines a database for common faults, and gives a remedy for each. Immutable and thread-safe.
 *
 * <p>The doctor changes nothing, and also works where {@code build()} fails. Connect as
 * the application does: the checks of privileges, the pooler and notifications describe the given data source.
 *
 * <p>It does not know the application's {@code direct(..)} or wake mode, so it reports a transaction pooler even if you
 * have allowed for it. It sees neither a {@code SET} in another session nor a standby that is disconnected. Replication
 * slots and {@code hot_standby_feedback} also hold back vacuum, and are not checked.
 */
public final class Doctor {

    private static final Duration MIN_LEASE = Duration.ofMillis(100);

    private final DataSource dataSource;
    private final SchemaName schema;
    private final Duration longTransaction;
    private final LagLimits lagLimits;
    private final long bloatBytes;
    private final Duration timeout;

    private Doctor(
            DataSource dataSource,
            SchemaName schema,
            Duration longTransaction,
            LagLimits lagLimits,
            long bloatBytes,
            Duration timeout) {
        this.dataSource = dataSource;
        this.schema = schema;
        this.longTransaction = longTransaction;
        this.lagLimits = lagLimits;
        this.bloatBytes = bloatBytes;
        this.timeout = timeout;
    }

    /**
     * Creates a doctor with the default thresholds. Does not connect.
     *
     * @param dataSource the database; it must allow two connections at a time
     * @param schema the store's schema, usually {@code fanout}
     * @return the doctor
     * @throws IllegalArgumentException if the schema's name is invalid
     */
    public static Doctor of(DataSource dataSource, String schema) {
        return new Doctor(
                Objects.requireNonNull(dataSource, "dataSource"),
                new SchemaName(schema),
                Duration.ofMinutes(5),
                LagLimits.defaults(),
                64L << 20,
                Limits.DEFAULT_TIMEOUT);
    }

    /**
     * Sets the age from which a transaction is reported. The default is 5 minutes.
     *
     * @param age positive, and at most 365 days
     * @return a doctor with this threshold
     */
    public Doctor longTransaction(Duration age) {
        requireRange("longTransaction", age, Duration.ofDays(365));
        return new Doctor(dataSource, schema, age, lagLimits, bloatBytes, timeout);
    }

    /**
     * Sets the share of a stream's retention that a child's oldest unread record may reach. The default is 0.8.
     *
     * @param share above 0, and at most 1
     * @return a doctor with this threshold
     */
    public Doctor retentionUsed(double share) {
        return new Doctor(dataSource, schema, longTransaction, lagLimits.retentionUsed(share), bloatBytes, timeout);
    }

    /**
     * Sets the size below which a table is never reported as bloated. The default is 64 MiB. A bloated table also has
     * over 10,000 dead rows, which outnumber the live ones, and is reported only if autovacuum will not clean it.
     *
     * @param bytes zero or more
     * @return a doctor with this threshold
     */
    public Doctor bloatBytes(long bytes) {
        if (bytes < 0) {
            throw new IllegalArgumentException("bloatBytes must not be negative, but is " + bytes);
        }
        return new Doctor(dataSource, schema, longTransaction, lagLimits, bytes, timeout);
    }

    /**
     * Sets how long the doctor waits for a connection, a statement or a notification. The default is 5 seconds.
     *
     * @param timeout positive, and at most 1 hour
     * @return a doctor with this timeout
     */
    public Doctor timeout(Duration timeout) {
        requireRange("timeout", timeout, Duration.ofHours(1));
        return new Doctor(dataSource, schema, longTransaction, lagLimits, bloatBytes, timeout);
    }

    /**
     * Runs all checks. A check that cannot run yields a finding of severity {@link Severity#UNKNOWN}. The call takes
     * up to a heartbeat interval on a healthy database, and a lease length if a node has died or a child is late.
     *
     * @return the findings in the order of {@link Check}; empty if the database is healthy
     * @throws dev.fanout.FanoutException if the data source gives no connection
     */
    public List<Finding> examine() {
        return run(this::observeProblems);
    }

    /**
     * Runs all checks as {@link #examine()} does, with problems that the caller has already read. It does not wait for
     * heartbeats, and {@link #retentionUsed} has no effect.
     *
     * @param problems the result of {@link Inspector#problems} for this schema
     * @return the findings in the order of {@link Check}
     * @throws dev.fanout.FanoutException if the data source gives no connection
     */
    public List<Finding> examine(List<Problem> problems) {
        List<Problem> copy = List.copyOf(problems);
        return run(() -> copy);
    }

    private List<Finding> run(Supplier<List<Problem>> problems) {
        return Examination.run(
                dataSource,
                schema,
                new Limits(longTransaction, lagLimits.retentionUsed(), bloatBytes, timeout),
                problems);
    }

    private List<Problem> observeProblems() {
        // The store uses the lease length as the timeout of its statements.
        Duration lease = timeout.compareTo(MIN_LEASE) < 0 ? MIN_LEASE : timeout;
        try (Fanout<Connection> fanout = Fanout.builder(PostgresStore.forDoctor(dataSource, schema.value()))
                .codec(new UnusedCodec())
                .settings(Settings.defaults()
                        .heartbeatInterval(MIN_LEASE.dividedBy(4))
                        .leaseLength(lease))
                .lagLimits(lagLimits)
                .build()) {
            return fanout.inspect().problems(fanout.inspect().observeStatus());
        }
    }

    private static void requireRange(String name, Duration value, Duration most) {
        if (value.compareTo(Duration.ofMillis(1)) < 0 || value.compareTo(most) > 0) {
            throw new IllegalArgumentException(name + " must be between 1 ms and " + most + ", but is " + value);
        }
    }

    /** A kind of fault. Later releases may add constants. */
    public enum Check {
        /** The role lacks privileges that an appender or a runner needs, or an object has the wrong owner. */
        RIGHTS,
        /** The server is a standby, or the role's sessions are read-only. */
        STANDBY,
        /** The data source leads through a pooler in transaction mode. */
        POOLER,
        /** A notification sent on one connection does not arrive on another. */
        NOTIFY,
        /** An old transaction holds back vacuum. */
        LONG_TRANSACTION,
        /** A sequence is behind its data, or has unsafe settings. */
        SEQUENCES,
        /** The schema is absent, or is not the version of this release. */
        SCHEMA_VERSION,
        /** Autovacuum is disabled, or a table of the store is bloated. */
        VACUUM,
        /** No live node runs an attached child. */
        CHILD_NOT_RUN,
        /** A child or a queue instance has lost events to retention, or is about to. */
        RETENTION,
        /** Documents have faulty triggers, a lookup without an index, failing documents or a held refresh. */
        DOCUMENTS,
        /** {@link Inspector#problems} lists a problem that belongs to no other check. */
        STATUS,
        /** A crash or a failover can lose committed events, or commits wait for a missing standby. */
        DURABILITY,
        /** A setting disables triggers, prevents the start, or can disturb the engine's statements. */
        SETTINGS,
        /** fanout cannot detect a failover or a restore on this server, and a handler is neither transactional nor audited. */
        FAILOVER
    }

    /** How urgent a finding is. */
    public enum Severity {
        /** The check could not run, so the fault may or may not be present. */
        UNKNOWN,
        /** fanout works, but is slower or at risk. */
        WARNING,
        /** fanout cannot start, or data is lost, wrong or undeliverable. */
        ERROR
    }

    /**
     * A fault, or a check that could not run. The texts contain names from the database: escape them for display.
     *
     * @param check the check that reports it
     * @param severity how urgent it is
     * @param problem what is wrong
     * @param remedy what to do: one line of advice, then any SQL statements or commands, one per line
     * @param advice whether a correct installation can have it, such as an asynchronous standby or
     *     {@linkplain dev.fanout.Status.Severity#ADVICE advice about a declaration}. A probe should not count it
     */
    public record Finding(Check check, Severity severity, String problem, String remedy, boolean advice) {

        /**
         * Creates a finding that is not advice.
         *
         * @param check the check that reports it
         * @param severity how urgent it is
         * @param problem what is wrong
         * @param remedy what to do
         */
        public Finding(Check check, Severity severity, String problem, String remedy) {
            this(check, severity, problem, remedy, false);
        }
    }
}
