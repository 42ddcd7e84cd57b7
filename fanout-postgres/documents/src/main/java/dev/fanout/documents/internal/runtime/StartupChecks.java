// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.runtime;

import dev.fanout.FanoutException;
import dev.fanout.StartRefusedException;
import dev.fanout.documents.internal.analysis.AnalyzedDefinition;
import dev.fanout.documents.internal.analysis.CatalogReader;
import dev.fanout.documents.internal.capture.TriggerScript;
import dev.fanout.documents.internal.definition.Definition;
import dev.fanout.documents.internal.sql.Failures;
import dev.fanout.documents.internal.sql.Sql;
import dev.fanout.postgres.SqlFailedException;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.util.List;
import java.util.Optional;

/** Runs the checks that a process makes only once, and installs the triggers. */
final class StartupChecks {

    private static final int INSTALL_ATTEMPTS = 10;

    private final OpenDefinition context;
    private final Definition definition;
    private final Sql sql;
    private final AnalyzedDefinition plan;

    StartupChecks(OpenDefinition context, AnalyzedDefinition plan) {
        this.context = context;
        this.definition = context.definition();
        this.sql = context.sql();
        this.plan = plan;
    }

    void run() {
        context.call(tx -> {
            checkStreams(tx);
            checkDuplicates(tx);
            return true;
        });
        if (definition.installTriggers) {
            plan.triggers().forEach(this::install);
        }
    }

    private void checkStreams(Connection tx) throws SQLException {
        if (new CatalogReader(sql, tx)
                .relation(sql.schema() + ".document_definition")
                .isEmpty()) {
            throw wrongSchema();
        }
        record Streams(boolean stored, Optional<String> rival) {}
        Streams streams = Sql.query(
                        tx,
                        sql.get("find-streams"),
                        row -> new Streams(row.getBoolean(1), Optional.ofNullable(row.getString(2))),
                        definition.changesStream(),
                        definition.name,
                        definition.name)
                .get(0);
        if (streams.rival().isPresent()) {
            throw definition.refused("stream " + streams.rival().get() + " carries the entity type " + definition.name
                    + ", whose versions the documents would share; give the documents another name");
        }
        if (!streams.stored()) {
            throw wrongSchema();
        }
    }

    private StartRefusedException wrongSchema() {
        return definition.refused(
                "schema " + definition.schema + " does not have their streams; open them with the engine"
                        + " of the builder that declares them, and pass the store's schema to Documents.schema(..)");
    }

    /**
     * Samples a new query for duplicate ids. Once it has run, a duplicate is one document's failure and must not keep the
     * application from restarting. Slow or failing rows are left to the backfill too.
     */
    private void checkDuplicates(Connection tx) throws SQLException {
        if (Sql.query(tx, sql.get("is-registered"), row -> row.getBoolean(1), definition.name, plan.fingerprint())
                .get(0)) {
            return;
        }
        Savepoint before = tx.setSavepoint();
        List<String> duplicates;
        try {
            Sql.script(tx, "set local statement_timeout = '5s'");
            duplicates = Sql.texts(tx, plan.source().duplicate());
        } catch (SQLException slowOrFailing) {
            tx.rollback(before);
            return;
        }
        if (!duplicates.isEmpty()) {
            throw definition.refused(
                    "the query returns several rows with the id " + FanoutException.oneLine(duplicates.get(0))
                            + "; aggregate the joined rows, or name the whole key in idColumns(..)");
        }
    }

    /** Locks one table at a time and only briefly, so that writers neither deadlock nor queue up behind a long wait. */
    private void install(TriggerScript triggers) {
        for (int attempt = 1; ; attempt++) {
            try {
                context.call(tx -> installIfNeeded(tx, triggers));
                return;
            } catch (SqlFailedException e) {
                boolean busy = "55P03".equals(e.sqlState());
                if (!busy && Failures.isTransient(e)) {
                    throw e;
                }
                if (!busy || attempt == INSTALL_ATTEMPTS) {
                    throw new StartRefusedException(
                            "documents " + definition.name + ": cannot install the triggers of table "
                                    + FanoutException.oneLine(triggers.table()) + ": " + Failures.describe(e) + "; "
                                    + (busy
                                            ? "end the transaction that writes to it, and start again"
                                            : "remove installTriggers(), and run triggerSql(..) as the table's owner"),
                            e);
                }
            }
        }
    }

    /** Leaves disabled triggers alone, because an operator may have disabled them for a bulk load. */
    private boolean installIfNeeded(Connection tx, TriggerScript triggers) throws SQLException {
        Sql.run(tx, "select pg_advisory_xact_lock(hashtextextended(?, 0))", triggers.function());
        String fault = new CatalogReader(sql, tx).fault(triggers).orElse("");
        boolean needed = "missing".equals(fault) || "outdated".equals(fault);
        if (needed) {
            Sql.script(tx, "set local lock_timeout = '2s';\n" + triggers.script());
        }
        return needed;
    }
}
