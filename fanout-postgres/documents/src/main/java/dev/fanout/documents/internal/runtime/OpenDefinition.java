// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.runtime;

import dev.fanout.Fanout;
import dev.fanout.FanoutException;
import dev.fanout.OutageException;
import dev.fanout.StartRefusedException;
import dev.fanout.StoreUnavailableException;
import dev.fanout.documents.internal.analysis.AnalyzedDefinition;
import dev.fanout.documents.internal.analysis.DefinitionAnalyzer;
import dev.fanout.documents.internal.analysis.DocumentQuery;
import dev.fanout.documents.internal.analysis.Fingerprints;
import dev.fanout.documents.internal.capture.TriggerScript;
import dev.fanout.documents.internal.definition.Definition;
import dev.fanout.documents.internal.sql.Failures;
import dev.fanout.documents.internal.sql.Sql;
import dev.fanout.internal.bridge.DirectAppends;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.jdbc.internal.MultiResults;
import dev.fanout.postgres.SqlFailedException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/** Holds a definition's engine and current plan in this process, and runs its transactions. */
public final class OpenDefinition {

    /** How long a transaction is repeated while a migration holds its tables. Below the default handler timeout. */
    private static final Duration LONGEST_LOCK_WAIT = Duration.ofSeconds(20);

    private final Definition definition;
    private final String declaration;
    private final Sql sql;
    private final Transactions transactions;
    private final AccessCheck access;
    private volatile @Nullable Fanout<Connection> fanout;
    private volatile @Nullable AnalyzedDefinition plan;
    private volatile @Nullable DataSource owner;
    private volatile @Nullable List<String> initialFunctions;

    /** What a transaction does. */
    @FunctionalInterface
    public interface Work<R> {
        R run(Connection tx) throws Exception;
    }

    public OpenDefinition(Definition definition) {
        this.declaration = Fingerprints.declaration(definition);
        this.sql = new Sql(definition.schema);
        this.transactions = new Transactions(definition, sql);
        this.definition = transactions.withCheckedLoader();
        this.access = new AccessCheck(this, transactions);
    }

    public Definition definition() {
        return definition;
    }

    public String name() {
        return definition.name;
    }

    public AccessCheck access() {
        return access;
    }

    /** Returns the hash of what this process declares. */
    public String declaration() {
        return declaration;
    }

    public Sql sql() {
        return sql;
    }

    public synchronized void bind(Fanout<Connection> engine) {
        if (fanout != null && !engine.equals(fanout)) {
            throw new IllegalStateException(
                    "documents " + name() + " are open in another engine; call declare(..) once for each builder");
        }
        fanout = engine;
    }

    public DirectAppends<Connection> engine() {
        return EngineAccess.of(fanout());
    }

    public Fanout<Connection> fanout() {
        Fanout<Connection> engine = fanout;
        if (engine == null) {
            throw new IllegalStateException(
                    "documents " + name() + " are not open; call DocumentStream.open(fanout) before fanout.start()");
        }
        return engine;
    }

    /** Returns the plan. The first call checks the definition, and installs triggers if that was requested. */
    public AnalyzedDefinition plan() {
        AnalyzedDefinition known = plan;
        return known != null ? known : prepare();
    }

    private synchronized AnalyzedDefinition prepare() {
        AnalyzedDefinition known = plan;
        if (known == null) {
            known = analyze();
            new StartupChecks(this, known).run();
            initialFunctions =
                    known.triggers().stream().map(TriggerScript::signature).toList();
            plan = known;
        }
        return known;
    }

    boolean isPrepared() {
        return plan != null;
    }

    /** Returns whether a migration has added, renamed or moved the table since this process started. */
    boolean isAddedByMigration(TriggerScript table) {
        List<String> initial = initialFunctions;
        return initial != null && !initial.contains(table.signature());
    }

    /** Derives the plan again if the view or its tables were altered. Keeps the old one and returns why if that fails. */
    public Optional<String> replan() {
        AnalyzedDefinition known = plan();
        if (!call(tx -> known.scope().read(sql, tx)).equals(known.snapshot())) {
            try {
                plan = analyze();
            } catch (StartRefusedException refused) {
                return Optional.of(Failures.message(refused));
            }
        }
        return access.fault(plan());
    }

    private AnalyzedDefinition analyze() {
        return call(tx -> transactions.describe(tx, _ -> new DefinitionAnalyzer(definition, sql, tx).analyze()));
    }

    /**
     * Runs work in a READ COMMITTED transaction, and again after a lock timeout or a policy's correction. The
     * rollback releases the tables that a migration may be waiting for, before PostgreSQL would abort the migration as a deadlock.
     */
    public <R> R call(Work<R> work) {
        R result = poll(work);
        fanout().committed();
        return result;
    }

    /** Runs one query as a {@link #call}. */
    public <R> List<R> rows(String name, MultiResults.Reader<R> mapper, Object... parameters) {
        return call(tx -> sql.rows(tx, name, mapper, parameters));
    }

    public List<String> column(String name, Object... parameters) {
        return rows(name, row -> row.getString(1), parameters);
    }

    /** Like {@link #call}, for periodic work that rarely appends. It does not wake the local relay. */
    public <R> R poll(Work<R> work) {
        long start = System.nanoTime();
        while (true) {
            try {
                return pollOnce(work);
            } catch (SqlFailedException e) {
                if (!("55P03".equals(e.sqlState()) || Transactions.isRecovery(e.getCause()))
                        || Thread.currentThread().isInterrupted()
                        || System.nanoTime() - start > LONGEST_LOCK_WAIT.toNanos()) {
                    throw e;
                }
            }
        }
    }

    /** Runs work in a READ COMMITTED transaction, which fails if it waits 200 ms for a lock. */
    public <R> R callOnce(Work<R> work) {
        R result = pollOnce(work);
        fanout().committed();
        return result;
    }

    public void setOwner(DataSource owner) {
        this.owner = owner;
    }

    /** Like {@link #callOnce}, as the role that installs triggers. The engine's role may own a table that the other does not. */
    <R> R callAsOwner(Work<R> work) {
        DataSource source = owner;
        if (source == null) {
            return callOnce(work);
        }
        try (Connection tx = source.getConnection()) {
            tx.setAutoCommit(false);
            try {
                R result = transactions.run(tx, work);
                tx.commit();
                return result;
            } finally {
                tx.rollback();
            }
        } catch (Exception failure) {
            if (failure instanceof SQLException busy && "55P03".equals(busy.getSQLState())) {
                throw new SqlFailedException("installing the triggers of documents " + name(), busy);
            }
            try {
                return callOnce(work);
            } catch (RuntimeException second) {
                second.addSuppressed(failure);
                throw second;
            }
        }
    }

    /** Like {@link #callOnce}, but does not wake the local relay. */
    public <R> R pollOnce(Work<R> work) {
        try {
            engine().awaitOpen();
            return engine().inQuietTransaction(tx -> transactions.run(tx, work));
        } catch (RuntimeException e) {
            throw e;
        } catch (SQLException e) {
            access.recheckIfDenied(e);
            String what = "working on documents " + name();
            throw Failures.stateClass(e).equals("08")
                    ? new StoreUnavailableException(what + ": " + Failures.describe(e), e)
                    : new SqlFailedException(what, e);
        } catch (Exception e) {
            if (e instanceof InterruptedException) {
                Thread.currentThread().interrupt();
            }
            throw new FanoutException("loading documents " + name() + ": " + Failures.describe(e), e);
        }
    }

    /** Wraps a child's failure so that the engine retries. A change must never be parked, since it affects many documents. */
    public OutageException outage(RuntimeException failure) {
        access.loadFailed(failure, plan);
        String message = "documents " + name() + ": " + Failures.describe(failure);
        if (Failures.isGeneral(failure)) {
            return new OutageException(message, failure);
        }
        // The engine stores the messages of causes, and this one may quote a row. It only logs suppressed exceptions.
        OutageException outage = new OutageException(message, null);
        outage.addSuppressed(failure);
        return outage;
    }

    /**
     * Locks the definition until the transaction ends. If the previous holder had another version of it, the documents may
     * now be a mixture of both, so this requests a refresh. That holds for a rolling deploy and for a rollback alike.
     * If only a migration lies between the two, the monitor requests the refresh, once for all nodes.
     */
    public void lock(Connection tx, AnalyzedDefinition current) throws SQLException {
        record Holder(@Nullable String fingerprint, boolean sameDeclaration) {}
        Holder previous = sql.row(
                tx, "lock-definition", row -> new Holder(row.getString(1), row.getBoolean(2)), declaration, name());
        String fingerprint = current.fingerprint();
        if (fingerprint.equals(previous.fingerprint())) {
            return;
        }
        if (previous.fingerprint() == null) {
            sql.execute(tx, "insert-definition", name(), fingerprint, definition.partialChildren);
            lock(tx, current);
        } else if (previous.sameDeclaration()) {
            requireSameKey(tx, current.source());
        } else {
            sql.execute(tx, "replace-fingerprint", fingerprint, declaration + fingerprint, name());
        }
    }

    /** Stores the partial children for the processes that run a child without this definition. */
    public void storePartialChildren(Connection tx) throws SQLException {
        sql.execute(tx, "store-partial-children", definition.partialChildren, name(), definition.partialChildren);
    }

    /** A plan from before a migration still loads the right documents, unless their id or tenant has changed. */
    private void requireSameKey(Connection tx, DocumentQuery planned) throws SQLException {
        DocumentQuery actual = new DefinitionAnalyzer(definition, sql, tx).source();
        if (!actual.id().equals(planned.id())
                || actual.hasTenant() != planned.hasTenant()
                || !actual.document().equals(planned.document())) {
            throw new OutageException(
                    "a migration has changed the id, tenant or document column; this node resumes after its next check",
                    null);
        }
    }
}
