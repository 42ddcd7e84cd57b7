// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.runtime;

import dev.fanout.documents.internal.analysis.AnalyzedDefinition;
import dev.fanout.documents.internal.analysis.CatalogReader;
import dev.fanout.documents.internal.capture.InstalledTrigger;
import dev.fanout.documents.internal.capture.TriggerScript;
import dev.fanout.documents.internal.sql.Sql;
import dev.fanout.postgres.SqlFailedException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Widens triggers while nodes run: after a migration, and for a new version during a deploy. A wider trigger still serves
 * the other versions, so nodes cannot undo each other's work. Leaves alone what an operator has dropped or disabled.
 */
public record TriggerWidening(OpenDefinition context, AnalyzedDefinition plan) {

    /** Returns false if a table was busy or the role lacks a privilege. The status then keeps showing the trigger's fault. */
    public boolean run() {
        if (!context.definition().installTriggers) {
            return true;
        }
        boolean done = true;
        for (TriggerScript table : context.call(this::outdated)) {
            try {
                context.callAsOwner(tx -> widen(tx, table));
            } catch (SqlFailedException busyOrDenied) {
                done &= awaitOtherInstaller(table);
            }
        }
        return done;
    }

    /**
     * Returns whether another node or thread has widened the triggers meanwhile. Without this wait, the monitor would request
     * one refresh for the migration and a second for the triggers.
     */
    private boolean awaitOtherInstaller(TriggerScript table) {
        try {
            context.callOnce(tx -> {
                Sql.script(tx, context.sql().get("trigger/extend-lock-wait"));
                context.sql().execute(tx, "trigger/lock", table.function());
                return true;
            });
            return !context.callOnce(tx -> isOutdated(tx, table));
        } catch (SqlFailedException stillBusy) {
            return false;
        }
    }

    private List<TriggerScript> outdated(Connection tx) throws SQLException {
        List<TriggerScript> outdated = new ArrayList<>();
        for (TriggerScript table : plan.triggers()) {
            if (isOutdated(tx, table)) {
                outdated.add(table);
            }
        }
        return outdated;
    }

    private boolean isOutdated(Connection tx, TriggerScript table) throws SQLException {
        Optional<String> fault = new CatalogReader(context.sql(), tx).fault(table);
        if ((context.isAddedByMigration(table)
                        || (fault.isPresent() && context.isPrepared() && test(tx, "is-reset", context.name())))
                && InstalledTrigger.read(context.sql(), tx, table).isEmpty()) {
            return true;
        }
        return fault.isPresent()
                && test(tx, "can-widen-trigger", fault.get(), table.schema(), table.table(), table.function());
    }

    private boolean widen(Connection tx, TriggerScript needed) throws SQLException {
        context.sql().execute(tx, "trigger/lock", needed.function());
        if (!isOutdated(tx, needed)) {
            return false;
        }
        // The running version misses no change, and this one requests a refresh when it first takes the lock.
        boolean keepsCoverage = test(tx, "can-keep-coverage", context.name(), plan.fingerprint());
        if (keepsCoverage) {
            // Precedes the table's lock, so that writers do not wait for a load.
            context.sql().execute(tx, "lock-definition", context.declaration(), context.name());
        }
        List<String> before = keepsCoverage ? coverage(tx, needed) : List.of();
        Sql.script(
                tx,
                InstalledTrigger.read(context.sql(), tx, needed)
                        .map(function -> function.widen(needed))
                        .orElse(needed)
                        .script());
        if (keepsCoverage) {
            context.sql().execute(tx, "replace-coverage", before, coverage(tx, needed), context.name());
        }
        return true;
    }

    private List<String> coverage(Connection tx, TriggerScript table) throws SQLException {
        return context.sql().column(tx, "read-trigger-coverage", table.schema(), table.function());
    }

    private boolean test(Connection tx, String statement, Object... arguments) throws SQLException {
        return context.sql()
                .rows(tx, statement, row -> row.getBoolean(1), arguments)
                .contains(true);
    }
}
