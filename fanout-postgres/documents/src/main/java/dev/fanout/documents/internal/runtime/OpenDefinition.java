// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.runtime;

import dev.fanout.Fanout;
import dev.fanout.FanoutException;
import dev.fanout.OutageException;
import dev.fanout.StartRefusedException;
import dev.fanout.StoreUnavailableException;
import dev.fanout.documents.internal.analysis.AnalyzedDefinition;
import dev.fanout.documents.internal.analysis.CatalogReader;
import dev.fanout.documents.internal.analysis.DefinitionAnalyzer;
import dev.fanout.documents.internal.definition.Definition;
import dev.fanout.documents.internal.sql.Failures;
import dev.fanout.documents.internal.sql.Sql;
import dev.fanout.postgres.SqlFailedException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Holds a definition's engine and current plan in this process, and runs its transactions. */
public final class OpenDefinition {

    private final Definition definition;
    private final Sql sql;
    private final Transactions transactions;
    private final AccessCheck access;
    private volatile @Nullable Fanout<Connection> fanout;
    private volatile @Nullable AnalyzedDefinition plan;

    /** What a transaction does. */
    @FunctionalInterface
    public interface Work<R> {
        R run(Connection tx) throws Exception;
    }

    public OpenDefinition(Definition definition) {
        this.definition = definition;
        this.sql = new Sql(definition.schema);
        this.transactions = new Transactions(definition, sql);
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
            plan = known;
        }
        return known;
    }

    /** Derives the plan again if the view or its tables were altered. Keeps the old one and returns why if that fails. */
    public Optional<String> replan() {
        AnalyzedDefinition known = plan();
        if (!call(tx -> new CatalogReader(sql, tx).stamp(known.relations(), known.functions()))
                .equals(known.stamp())) {
            try {
                plan = analyze();
            } catch (StartRefusedException refused) {
                return Optional.of(Failures.message(refused));
            }
        }
        return access.fault(plan());
    }

    private AnalyzedDefinition analyze() {
        return call(tx -> transactions.describe(tx, unused -> new DefinitionAnalyzer(definition, sql, tx).analyze()));
    }

    /** Runs work in a READ COMMITTED transaction. */
    public <R> R call(Work<R> work) {
        try {
            return fanout().inTransaction(tx -> transactions.run(tx, work));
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
     */
    public void lock(Connection tx, AnalyzedDefinition current) throws SQLException {
        List<String> stored = Sql.texts(tx, sql.get("lock-definition"), name());
        if (stored.isEmpty()) {
            Sql.run(tx, sql.get("insert-definition"), name(), current.fingerprint());
            lock(tx, current);
        } else if (!stored.get(0).equals(current.fingerprint())) {
            Sql.run(tx, sql.get("replace-fingerprint"), current.fingerprint(), name());
        }
    }
}
