// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.runtime;

import dev.fanout.FanoutException;
import dev.fanout.StartRefusedException;
import dev.fanout.documents.internal.analysis.AnalyzedDefinition;
import dev.fanout.documents.internal.analysis.CatalogReader;
import dev.fanout.documents.internal.definition.Definition;
import dev.fanout.documents.internal.sql.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.util.List;
import java.util.Optional;

/** Runs the checks that a process makes only once, and installs the triggers. */
final class StartupChecks {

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
            declarePartialChildren(tx);
            return true;
        });
        context.access().requireIfNew(plan);
        if (definition.installTriggers) {
            new TriggerWidening(context, plan).run();
            plan.triggers().forEach(new TriggerInstaller(context)::install);
        }
    }

    private void checkStreams(Connection tx) throws SQLException {
        if (new CatalogReader(sql, tx)
                .relation(sql.schema() + ".document_definition")
                .isEmpty()) {
            throw wrongSchema();
        }
        record Streams(boolean stored, Optional<String> rival) {}
        Streams streams = sql.row(
                tx,
                "find-streams",
                row -> new Streams(row.getBoolean(1), Optional.ofNullable(row.getString(2))),
                definition.changesStream(),
                definition.name,
                definition.name);
        if (streams.rival().isPresent()) {
            throw definition.refused(
                    "stream " + streams.rival().get() + " carries the entity type " + definition.name
                            + ", whose versions the documents would share",
                    "give the documents another name");
        }
        if (!streams.stored()) {
            throw wrongSchema();
        }
    }

    /** MUST precede the start, so that no child is backfilled or passes a document under an outdated list. */
    private void declarePartialChildren(Connection tx) throws SQLException {
        if (sql.isTrue(tx, "can-decline-backfill")) {
            context.storePartialChildren(tx);
            sql.execute(tx, "decline-backfill", definition.partialChildren);
        }
    }

    private StartRefusedException wrongSchema() {
        return definition.refused(
                "schema " + definition.schema + " does not have their streams",
                "open them with the engine"
                        + " of the builder that declares them, and pass the store's schema to Documents.schema(..)");
    }

    /**
     * Samples a new query for duplicate ids. Once it has run, a duplicate is one document's failure and must not keep the
     * application from restarting. Slow or failing rows are left to the backfill too.
     */
    private void checkDuplicates(Connection tx) throws SQLException {
        if (sql.isTrue(tx, "is-registered", definition.name, plan.fingerprint())) {
            return;
        }
        Savepoint before = tx.setSavepoint();
        List<String> duplicates;
        try {
            Sql.script(tx, sql.get("limit-sample"));
            duplicates = Sql.texts(tx, plan.source().duplicate());
            tx.rollback(before);
        } catch (SQLException slowOrFailing) {
            tx.rollback(before);
            return;
        }
        if (!duplicates.isEmpty()) {
            throw definition.refused(
                    "the query returns several rows with the id " + FanoutException.oneLine(duplicates.getFirst()),
                    "aggregate the joined rows, or name the whole key in idColumns(..)");
        }
    }
}
