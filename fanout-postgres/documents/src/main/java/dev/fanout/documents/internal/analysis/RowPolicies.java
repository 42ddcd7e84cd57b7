// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.analysis;

import dev.fanout.documents.internal.sql.Failures;
import dev.fanout.documents.internal.sql.Sql;
import dev.fanout.jdbc.internal.QueryText;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Finds the row-level security policies that apply to a read, and tests whether they hide rows from this connection.
 *
 * <p>The catalogs cannot answer the latter, because a tenant policy often shows every row to a session without a tenant.
 * {@code EXPLAIN ANALYZE} can: it counts the rows that a policy removes from a scan. The scan reads a random sample of
 * pages, which bounds its cost and covers a small table completely. The sample is 256 kB in each transaction, and 32 MB
 * after a start or a migration. A transaction that deletes documents tests every row.
 */
public record RowPolicies(Sql sql, Connection tx) {
    /** The pages that each transaction samples: 256 kB. */
    public static final int QUICK = 32;

    /** The pages sampled at a start and after a migration: 32 MB. */
    public static final int THOROUGH = 4096;

    /** Covers every row: before a deletion, and once rows were hidden. Scans the table unless its policies pass any row. */
    public static final int ALL = Integer.MAX_VALUE;

    private static final Pattern TOKEN = Pattern.compile("[()]| OR ");

    /**
     * A table that a role reads through a policy other than {@code USING (true)}.
     *
     * @param testable whether the current role can read the table through the same policies
     */
    public record Filtered(String table, String role, boolean testable, String oid) {}

    /** Returns the filtered tables among the relations, given as oids, that some SQL of the current role reads. */
    public List<Filtered> find(Collection<?> relations, String queries) throws SQLException {
        return sql.rows(
                tx,
                "find-filtered-tables",
                row -> new Filtered(row.getString(1), row.getString(2), row.getBoolean(3), row.getString(4)),
                relations,
                queries);
    }

    /** Returns whether a sample of so many pages has no hidden row. A policy that fails or cannot be tested hides rows. */
    public boolean showsAll(Filtered filtered, int pages) throws SQLException {
        return filtered.testable() && showsAll(filtered.table(), pages);
    }

    /** Tests a table, named in SQL syntax, with the current role's policies. */
    public boolean showsAll(String table, int pages) throws SQLException {
        return pages == ALL
                ? showsAll(table, QUICK) && (holds(() -> passesAnyRow(table)) || holds(() -> sample(table, ALL)))
                : holds(() -> sample(table, pages));
    }

    private boolean sample(String table, int pages) throws SQLException {
        record Size(double percent, int tables) {}
        Size size = sql.row(tx, "size-policy-sample", row -> new Size(row.getDouble(1), row.getInt(2)), table, pages);
        List<String> plan = Sql.texts(tx, sql.get("sample-policy").formatted(table, size.percent()));
        return sql.isTrue(tx, "read-policy-sample", size.tables(), plan.getFirst());
    }

    /** Returns whether an alternative that reads no column, such as "no tenant is set", lets every row pass the policies. */
    private boolean passesAnyRow(String table) throws SQLException {
        List<String> probes = sql.rows(
                tx,
                "probe-policies",
                row -> row.getString(1)
                        + Sql.strings(row, "conditions").stream()
                                .map(RowPolicies::negateAlternatives)
                                .collect(Collectors.joining(" and ")),
                table);
        for (String probe : probes) {
            if (Sql.texts(tx, probe).stream()
                    .anyMatch(node -> node.contains("Function Scan") && !node.endsWith("(never executed)"))) {
                return false;
            }
        }
        return !probes.isEmpty();
    }

    /** Turns {@code (a OR b)} into {@code (a) is not true and (b) is not true}. */
    private static String negateAlternatives(String condition) {
        AtomicInteger depth = new AtomicInteger();
        String negated = QueryText.replace(condition, TOKEN, token -> {
            depth.addAndGet(token.equals("(") ? 1 : token.equals(")") ? -1 : 0);
            return depth.get() == 1 && token.equals(" OR ") ? ") is not true and (" : token;
        });
        return negated + " is not true";
    }

    /** Returns false if the test's SQL fails. */
    private boolean holds(Test test) throws SQLException {
        return Sql.attempt(tx, Failures::isTransient, false, before -> {
            boolean holds = test.run();
            tx.releaseSavepoint(before);
            return holds;
        });
    }

    private interface Test {
        boolean run() throws SQLException;
    }
}
