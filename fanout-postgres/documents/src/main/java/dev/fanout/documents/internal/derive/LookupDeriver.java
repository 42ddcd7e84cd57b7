// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.derive;

import dev.fanout.documents.internal.sql.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Set;

/** Derives the lookups of a view. */
public final class LookupDeriver {
    private LookupDeriver() {}

    public static Derivation derive(Sql sql, Connection tx, long view, List<String> idColumns) throws SQLException {
        return derive(sql, tx, view, idColumns, Set.of());
    }

    static Derivation derive(Sql sql, Connection tx, long view, List<String> idColumns, Set<BindingRule> broken)
            throws SQLException {
        return new Derivation(
                List.of(),
                Sql.query(
                        tx,
                        sql.get("derive/read-tables"),
                        row -> new UnboundUse(row.getLong(1), row.getString(2), "fanout cannot analyze the query"),
                        view));
    }
}
