// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.refresh;

import dev.fanout.documents.internal.analysis.AnalyzedDefinition;
import dev.fanout.documents.internal.runtime.OpenDefinition;
import dev.fanout.documents.internal.runtime.RefreshQueue;
import dev.fanout.documents.internal.sql.Failures;
import dev.fanout.documents.internal.sql.Keys;
import dev.fanout.documents.internal.sql.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.util.List;

/** Turns the condition of a refresh into ids, with no privileges that the condition's author lacks. */
public record RefreshConditions(OpenDefinition context, AnalyzedDefinition plan, Connection tx) {

    /** Evaluates a condition of this process, and requests a refresh of its ids. */
    public void request(String condition) throws SQLException {
        try {
            context.sql().execute(tx, "request-matching", context.name(), idQuery(), condition);
        } catch (SQLException e) {
            boolean writes = "25006".equals(e.getSQLState());
            boolean denied = "42501".equals(e.getSQLState());
            if (denied || (Failures.isTransient(e) && !writes)) {
                throw e;
            }
            throw new IllegalArgumentException(
                    "documents " + context.name() + ": the condition fails: " + Failures.describe(e)
                            + "; use the columns of the view or query",
                    e);
        }
        new RefreshQueue(context, tx).wake();
    }

    /** Stores the query with which the SQL function {@code refresh_documents} evaluates conditions. */
    void storeQuery() throws SQLException {
        context.sql().execute(tx, "store-id-query", idQuery(), plan.fingerprint(), context.name());
    }

    /** Resolves a stored condition. If it fails, its caller is gone, and a complete refresh covers whatever was meant. */
    void resolve(long job) throws SQLException {
        Savepoint before = tx.setSavepoint();
        try {
            context.sql().execute(tx, "resolve-condition", idQuery(), job);
        } catch (SQLException e) {
            if ("55P03".equals(e.getSQLState())) {
                throw e;
            }
            tx.rollback(before);
            boolean mistyped = Failures.stateClass(e).equals("42");
            context.sql().execute(tx, "drop-condition", !mistyped, job);
        }
    }

    /** The query is sent as a value, so its question marks must not be doubled as in the plan. */
    private String idQuery() {
        String query = context.definition().query;
        String from = query == null ? plan.source().from() : Sql.subquery(query);
        List<String> columns = plan.source().columns();
        return context.sql().get("id-query").formatted(Keys.expression(columns), from, String.join(", ", columns));
    }
}
