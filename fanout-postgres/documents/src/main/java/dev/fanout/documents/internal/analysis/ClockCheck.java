// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.analysis;

import dev.fanout.Status;
import dev.fanout.documents.internal.definition.Definition;
import dev.fanout.documents.internal.sql.Sql;
import dev.fanout.internal.problem.ProblemKind;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * Finds out whether a query's result can change while its tables do not.
 *
 * @param readsClock whether the query, a nested view or a function reads the current time
 * @param isVolatile whether it calls a volatile function
 */
public record ClockCheck(boolean readsClock, boolean isVolatile) {

    /** The name in {@code unwatched(..)} with which an application accepts that only the sweep follows the clock. */
    static final String CLOCK = "now";

    public static ClockCheck of(Definition definition, Sql sql, Connection tx) throws SQLException {
        CatalogReader catalog = new CatalogReader(sql, tx);
        CatalogReader.Examination<ClockCheck> check = view -> of(definition, view, catalog.reads(view), sql, tx);
        return definition.view != null
                ? check.of(catalog.relation(definition.view).orElseThrow())
                : catalog.asView(Objects.requireNonNull(definition.query), check);
    }

    static ClockCheck of(
            Definition definition, CatalogReader.Relation view, List<CatalogReader.Read> reads, Sql sql, Connection tx)
            throws SQLException {
        List<Long> relations = new ArrayList<>(List.of(view.oid()));
        reads.stream().filter(CatalogReader.Read::isRelation).forEach(read -> relations.add(read.oid()));
        StringBuilder text = new StringBuilder(Objects.toString(definition.query, ""));
        reads.forEach(read -> text.append(read.body()));
        return sql.row(
                tx,
                "find-clock-reads",
                row -> new ClockCheck(row.getBoolean(1), row.getBoolean(2)),
                relations,
                text.toString());
    }

    List<Status.Problem> addWarning(Definition definition, List<Status.Problem> others) {
        if (!readsClock || definition.unwatched.contains(CLOCK)) {
            return others;
        }
        List<Status.Problem> warnings = new ArrayList<>(others);
        warnings.add(ProblemKind.DOCUMENT_CLOCK.problem(
                definition.name,
                "Documents " + definition.name
                        + ": the query reads the clock. Only the sweep updates a document as time passes"
                        + (definition.sweepBudget > 0 ? "." : ", and it is turned off."),
                "Put the timestamp into the document, and compare it when you read. To accept the delay, "
                        + "add \"now\" to unwatched(..)."));
        return warnings;
    }
}
