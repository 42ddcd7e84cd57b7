// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.analysis;

import dev.fanout.documents.internal.analysis.CatalogReader.Read;
import dev.fanout.documents.internal.definition.Definition;
import dev.fanout.documents.internal.sql.Failures;
import dev.fanout.documents.internal.sql.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Checks that the node's role can run a derived lookup. A view reads its tables as its owner, but a lookup does not. */
final class LookupAccess {

    private final Sql sql;
    private final Connection tx;
    private final CatalogReader catalog;
    private final List<Long> tables;

    /** Whether each transaction tests the policies, and so notices if one starts to hide rows from a lookup. */
    private final boolean tested;

    /** The tables whose policies can hide rows from this role although the query can see them. */
    private final Set<RowPolicies.Filtered> hidden;

    LookupAccess(Definition definition, Sql sql, Connection tx, List<Read> reads) throws SQLException {
        this.sql = sql;
        this.tx = tx;
        this.catalog = new CatalogReader(sql, tx);
        this.tables = reads.stream().filter(Read::holdsRows).map(Read::oid).toList();
        this.tested = !definition.allowRowSecurity;
        this.hidden = filtered(reads.stream().filter(Read::holdsRows), "");
        if (!hidden.isEmpty()) {
            hidden.removeAll(filtered(reads.stream().filter(Read::isRelation), Objects.toString(definition.query, "")));
        }
    }

    /** Returns why the lookup would fail or miss rows. Only a required lookup may read through an additional policy. */
    Optional<String> fault(String lookup, boolean required) throws SQLException {
        String from = Sql.subquery(lookup);
        Savepoint before = tx.setSavepoint();
        Optional<String> fault = Optional.empty();
        boolean permitted = false;
        try {
            int parameters = catalog.parameters(from).size();
            catalog.tryQuery(from, parameters);
            permitted = true;
            if (!hidden.isEmpty() && !(required && tested && showAllRows())) {
                Sql.script(tx, sql.get("forbid-row-security"));
                catalog.tryQuery(from, parameters);
            }
        } catch (SQLException e) {
            if (Failures.isTransient(e)) {
                throw e;
            }
            fault = Optional.of(
                    permitted
                            ? "its lookup needs BYPASSRLS, because row-level security can hide rows of "
                                    + hidden.stream()
                                            .map(table -> table.table() + " from role " + table.role())
                                            .collect(Collectors.joining(", "))
                            : "its lookup fails: " + Failures.describe(e)
                                    + (Failures.isDenied(e) ? ", unless you grant that privilege to the role" : ""));
        }
        tx.rollback(before);
        return fault;
    }

    /** Returns the GRANT statements that the role lacks for the lookup's tables. */
    List<String> missingGrants(String lookup) throws SQLException {
        return sql.column(tx, "suggest-grants", tables, lookup);
    }

    private boolean showAllRows() throws SQLException {
        for (RowPolicies.Filtered table : hidden) {
            if (!new RowPolicies(sql, tx).showsAll(table, RowPolicies.QUICK)) {
                return false;
            }
        }
        return true;
    }

    private Set<RowPolicies.Filtered> filtered(Stream<Read> relations, String query) throws SQLException {
        return new LinkedHashSet<>(
                new RowPolicies(sql, tx).find(relations.map(Read::oid).toList(), query));
    }
}
