// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.monitor;

import dev.fanout.documents.internal.analysis.AnalyzedDefinition;
import dev.fanout.documents.internal.load.ScanCheck;
import dev.fanout.documents.internal.runtime.OpenDefinition;
import java.sql.Connection;
import java.sql.SQLException;

/**
 * Summarizes the inputs of the periodic check in one statement, so that an idle node can skip the check and its lock.
 *
 * @param stamp the catalog stamp
 * @param hash covers the triggers, the cursors, the children, the stored definition and its problems
 * @param due whether a refresh or a retry may have to be scheduled
 * @param sizes changes when a large table doubles or gets other statistics or indexes; empty if no table is large
 */
record Probe(String stamp, long hash, boolean due, String sizes) {

    static Probe read(OpenDefinition context, AnalyzedDefinition plan, Connection tx) throws SQLException {
        return plan.scope()
                .bind(context.sql().call(tx, "probe-definition"))
                .set("definition", context.name())
                .set("children", context.definition().resolvingChildren())
                .set("declaration", context.declaration())
                .set("large_rows", ScanCheck.LARGE)
                .query(row -> new Probe(row.getString(1), row.getLong(2), row.getBoolean(3), row.getString(4)))
                .getFirst();
    }
}
