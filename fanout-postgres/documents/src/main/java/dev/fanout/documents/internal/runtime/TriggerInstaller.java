// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.runtime;

import dev.fanout.FanoutException;
import dev.fanout.StartRefusedException;
import dev.fanout.documents.internal.analysis.CatalogReader;
import dev.fanout.documents.internal.capture.InstalledTrigger;
import dev.fanout.documents.internal.capture.TriggerScript;
import dev.fanout.documents.internal.sql.Failures;
import dev.fanout.documents.internal.sql.Sql;
import dev.fanout.postgres.SqlFailedException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;

/** Installs the triggers that a node needs. Never narrows a trigger, because nodes of another version may rely on it. */
record TriggerInstaller(OpenDefinition context) {

    private static final int INSTALL_ATTEMPTS = 10;

    /** Locks one table at a time and only briefly, so that writers neither deadlock nor queue up behind a long wait. */
    void install(TriggerScript triggers) {
        for (int attempt = 1; ; attempt++) {
            try {
                context.callAsOwner(tx -> installIfNeeded(tx, triggers));
                return;
            } catch (SqlFailedException e) {
                boolean busy = "55P03".equals(e.sqlState());
                if (!busy && Failures.isTransient(e)) {
                    throw e;
                }
                if (!busy || attempt == INSTALL_ATTEMPTS) {
                    throw StartRefusedException.of(
                            "documents " + context.name() + ": cannot install the triggers of table "
                                    + FanoutException.oneLine(triggers.table()) + ": " + Failures.describe(e),
                            (busy
                                    ? "end the transaction that writes to it, and start again"
                                    : "remove installTriggers(), and run triggerSql(..) as the table's owner;"
                                            + " the command fanout documents trigger-sql prints the same SQL"),
                            e);
                }
            }
        }
    }

    /** Leaves disabled triggers alone, because an operator may have disabled them for a bulk load. */
    private boolean installIfNeeded(Connection tx, TriggerScript needed) throws SQLException {
        context.sql().execute(tx, "trigger/lock", needed.function());
        String fault = new CatalogReader(context.sql(), tx).fault(needed).orElse("");
        Optional<InstalledTrigger> installed = InstalledTrigger.read(context.sql(), tx, needed);
        TriggerScript triggers =
                installed.map(function -> function.widen(needed)).orElse(needed);
        if ("missing".equals(fault) || "outdated".equals(fault)) {
            Sql.script(tx, context.sql().get("trigger/limit-lock-wait") + triggers.script());
        } else if (installed.isPresent() && installed.get().canBeImproved(needed)) {
            replaceWithoutRefresh(tx, triggers);
        }
        return true;
    }

    /** The installed function works, so a busy definition postpones the replacement to the next start. */
    private void replaceWithoutRefresh(Connection tx, TriggerScript triggers) throws SQLException {
        String token = token(tx, triggers);
        Sql.attempt(tx, e -> !"55P03".equals(e.getSQLState()), false, _ -> {
            Sql.script(tx, context.sql().get("trigger/limit-lock-wait") + triggers.functionScript());
            context.sql().execute(tx, "trigger/replace-token", token, token(tx, triggers), context.name());
            return true;
        });
    }

    private String token(Connection tx, TriggerScript triggers) throws SQLException {
        return context.sql()
                .column(tx, "trigger/read-token", triggers.schema(), triggers.function())
                .getFirst();
    }
}
