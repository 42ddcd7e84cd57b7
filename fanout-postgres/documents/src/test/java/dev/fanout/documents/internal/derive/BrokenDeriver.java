// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.derive;

import dev.fanout.documents.internal.sql.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** A deriver that ignores one {@link BindingRule}, for tests outside this package. */
public record BrokenDeriver(String rule) {

    public static List<BrokenDeriver> all() {
        return Stream.of(BindingRule.values())
                .map(rule -> new BrokenDeriver(rule.name()))
                .toList();
    }

    public Derivation derive(Sql sql, Connection tx, long view, List<String> idColumns) throws SQLException {
        return LookupDeriver.derive(sql, tx, view, idColumns, Set.of(BindingRule.valueOf(rule)));
    }
}
