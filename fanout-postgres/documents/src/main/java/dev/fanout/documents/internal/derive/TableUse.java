// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.derive;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** One mention of a table in the expanded query. */
final class TableUse {

    final Table table;
    final String alias;

    /** Whether the query excludes inheritance children with ONLY. */
    final boolean only;

    final boolean sampled;

    /** Every row that matters to a document satisfies one of these edges. Empty while the use is unbound. */
    List<Edge> edges = List.of();

    /** The estimated cost of the way to the id. */
    double cost;

    /** The first obstacle to binding, for the user. */
    @Nullable
    String obstacle;

    TableUse(Table table, String alias, boolean only, boolean sampled) {
        this.table = table;
        this.alias = alias;
        this.only = only;
        this.sampled = sampled;
        this.obstacle = sampled ? "it is read with TABLESAMPLE" : null;
    }

    boolean isBound() {
        return !edges.isEmpty();
    }

    boolean canBind() {
        return !isBound() && !sampled;
    }

    void explain(String reason) {
        if (obstacle == null) {
            obstacle = reason;
        }
    }
}
