// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.analysis;

import dev.fanout.documents.internal.analysis.CatalogReader.Read;
import dev.fanout.documents.internal.derive.UnboundUse;
import dev.fanout.documents.internal.sql.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * What row-level security policies read in addition to the query. Includes the policies of all roles, because the role
 * that generates the triggers may not be the node's.
 *
 * @param reads may name a relation several times, with different columns
 * @param unbound the tables that a policy reads in a subquery
 */
record PolicyReads(List<Read> reads, List<UnboundUse> unbound) {

    static final PolicyReads NONE = new PolicyReads(List.of(), List.of());

    private record Use(Read read, boolean inSubquery) {}

    static PolicyReads of(Sql sql, Connection tx, List<Read> queryReads) throws SQLException {
        CatalogReader catalog = new CatalogReader(sql, tx);
        List<Read> reads = new ArrayList<>();
        List<UnboundUse> unbound = new ArrayList<>();
        Set<Long> visited = new HashSet<>();
        Deque<Read> pending = new ArrayDeque<>(queryReads);
        while (!pending.isEmpty()) {
            Read table = pending.remove();
            if (!table.holdsRows() || !visited.add(table.oid())) {
                continue;
            }
            for (Use use : uses(sql, tx, table)) {
                List<Read> found = use.read().kind().equals("v")
                        ? catalog.reads(catalog.relation(use.read().oid()).orElseThrow())
                        : List.of(use.read());
                if (use.inSubquery()) {
                    found.stream()
                            .filter(Read::holdsRows)
                            .forEach(read -> unbound.add(
                                    new UnboundUse(read.oid(), "", "a policy of " + table.name() + " reads it")));
                    pending.addAll(found);
                }
                // Only WITH CHECK reads any other relation, and it hides no rows.
                if (use.inSubquery() || !use.read().isRelation() || use.read().oid() == table.oid()) {
                    reads.addAll(found);
                }
            }
        }
        return new PolicyReads(reads, unbound);
    }

    private static List<Use> uses(Sql sql, Connection tx, Read table) throws SQLException {
        return sql.rows(
                tx,
                "read-policy-dependencies",
                row -> new Use(
                        new Read(row.getLong(1), row.getString(2), row.getString(3), "", Sql.strings(row, "columns")),
                        row.getBoolean("in_subquery")),
                table.oid());
    }
}
