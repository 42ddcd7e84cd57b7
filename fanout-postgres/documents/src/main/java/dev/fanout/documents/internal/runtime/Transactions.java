// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.runtime;

import dev.fanout.documents.internal.analysis.RowPolicies;
import dev.fanout.documents.internal.definition.Definition;
import dev.fanout.documents.internal.definition.LoaderCall;
import dev.fanout.documents.internal.sql.DriverModes;
import dev.fanout.documents.internal.sql.Failures;
import dev.fanout.documents.internal.sql.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.StringJoiner;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Prepares a definition's transactions, and fails those from which row-level security hides rows. A hidden row looks like a
 * deleted one, so a policy could otherwise empty the stores.
 *
 * <p>In a database without policies, {@code row_security = off} lets the server reject such a read. Otherwise this class
 * {@linkplain RowPolicies tests} the tables that the transaction has locked, before it commits. Those locks keep the policies
 * from changing between the read and the test. Each transaction needs its own test, because a pooled connection may still
 * have a tenant. The test takes a sample, unless the transaction deletes documents.
 *
 * <p>No lock covers a role's rights or a policy's input. If an operator corrects them between a read and its test, the test
 * passes although the read missed rows. So a transaction also fails, with a serialization failure, if a table stops hiding rows
 * while it runs.
 */
public final class Transactions {

    private static final int MAX_BACKENDS = 1_000;

    private final Definition definition;
    private final Sql sql;

    /** The tables whose last test found hidden rows, which a smaller sample could miss. */
    private final Set<RowPolicies.Filtered> hiding = ConcurrentHashMap.newKeySet();

    /** The oids of the tables that have failed a test, and have not been read successfully since. */
    private final Set<String> failing = ConcurrentHashMap.newKeySet();

    /** Counts the times that a table left {@link #failing}. */
    private final AtomicInteger recoveries = new AtomicInteger();

    /** The digest of the roles' rights for which each server process has last discarded its plans. */
    private final Map<Integer, String> rightsByBackend = new ConcurrentHashMap<>();

    private final Set<Connection> deleting = ConcurrentHashMap.newKeySet();

    public Transactions(Definition definition, Sql sql) {
        this.definition = definition;
        this.sql = sql;
    }

    /** Returns a definition whose loader fails if a policy hides rows of a declared table, whichever connection it reads from. */
    public static Definition withCheckedLoader(Definition definition) {
        return new Transactions(definition, new Sql(definition.schema)).withCheckedLoader();
    }

    Definition withCheckedLoader() {
        Definition.Loader loader = definition.loader;
        if (loader == null) {
            return definition;
        }
        Definition checked = definition.copy();
        checked.loader = (ids, tx) -> {
            int before = recoveries.get();
            Map<String, ?> documents = LoaderCall.run(definition.name, () -> loader.load(ids, tx));
            checkLoaderTables(tx, RowPolicies.QUICK);
            requireNoRecoverySince(before);
            return documents;
        };
        return checked;
    }

    /** Runs work in a transaction that has run no statement yet. The caller ends it. */
    public <R> R run(Connection tx, OpenDefinition.Work<R> work) throws Exception {
        return DriverModes.withoutEarlyDescribe(tx, () -> runChecked(tx, work));
    }

    private <R> R runChecked(Connection tx, OpenDefinition.Work<R> work) throws Exception {
        int before = recoveries.get();
        record Begun(boolean needsCheck, @Nullable String rights, int backend) {}
        Begun begun = DriverModes.begin(
                        tx,
                        sql.get("begin"),
                        row -> new Begun(row.getBoolean(1), row.getString(2), row.getInt(3)),
                        definition.allowRowSecurity,
                        definition.loader == null ? "15s" : "60s")
                .getFirst();
        if (begun.rights() != null) {
            discardOutdatedPlans(tx, begun.backend(), begun.rights());
        }
        boolean needsCheck = begun.needsCheck();
        try {
            R result = work.run(tx);
            if (needsCheck && deleting.contains(tx)) {
                checkLoaderTables(tx, RowPolicies.ALL);
                checkLockedTables(tx, RowPolicies.ALL);
            } else if (needsCheck) {
                checkLockedTables(tx, RowPolicies.QUICK);
            }
            requireNoRecoverySince(before);
            return result;
        } finally {
            deleting.remove(tx);
        }
    }

    /**
     * PostgreSQL does not invalidate a cached plan when a role gets {@code BYPASSRLS} or a membership. The plan then keeps hiding
     * rows, although the test finds no policy that applies.
     */
    private void discardOutdatedPlans(Connection tx, int backend, String rights) throws SQLException {
        if (!rights.equals(rightsByBackend.get(backend))) {
            sql.execute(tx, "discard-plans");
            if (rightsByBackend.size() >= MAX_BACKENDS) {
                rightsByBackend.clear();
            }
            rightsByBackend.put(backend, rights);
        }
    }

    private void requireNoRecoverySince(int before) throws SQLException {
        if (recoveries.get() != before) {
            throw new RecoveredException();
        }
    }

    /** Returns whether a transaction has failed only because a table stopped hiding rows, and can be repeated at once. */
    public static boolean isRecovery(@Nullable Throwable failure) {
        return failure instanceof RecoveredException;
    }

    private static final class RecoveredException extends SQLException {
        private static final long serialVersionUID = 1L;

        RecoveredException() {
            super("a table stopped hiding rows while it was read", "40001");
        }
    }

    /** Records that the running transaction takes absent rows for deleted, so that its test must cover every row. */
    public void markDeleting(Connection tx) {
        deleting.add(tx);
    }

    /** Exempts work that only describes queries, and rolls it back. */
    <R> R describe(Connection tx, OpenDefinition.Work<R> work) throws Exception {
        Savepoint before = tx.setSavepoint();
        sql.execute(tx, "allow-row-security");
        R result = work.run(tx);
        tx.rollback(before);
        return result;
    }

    /** Tests the tables that the transaction has read with a large sample. */
    void checkThoroughly(Connection tx) throws SQLException {
        if (!definition.allowRowSecurity) {
            checkLockedTables(tx, RowPolicies.THOROUGH);
        }
    }

    private void checkLockedTables(Connection tx, int pages) throws SQLException {
        requireUnfiltered(tx, sql.column(tx, "read-locked-relations"), declaredSql(), pages);
    }

    /** Assumes that a loader reads the declared tables with the node's role. Runs after it, since it may set a policy's variables. */
    private void checkLoaderTables(Connection tx, int pages) throws SQLException {
        if (definition.loader != null && !definition.allowRowSecurity) {
            List<String> names = new ArrayList<>(definition.unwatched);
            names.addAll(definition.refreshAllOn);
            definition.tables.forEach(table -> names.add(table.name()));
            requireUnfiltered(tx, sql.column(tx, "find-secured-tables", names, !failing.isEmpty()), "", pages);
        }
    }

    private void requireUnfiltered(Connection tx, List<String> relations, String queries, int pages)
            throws SQLException {
        if (relations.isEmpty()) {
            return;
        }
        RowPolicies policies = new RowPolicies(sql, tx);
        List<String> filtered = new ArrayList<>();
        for (RowPolicies.Filtered table : policies.find(relations, queries)) {
            int sample = hiding.contains(table) ? RowPolicies.ALL : pages;
            if (!policies.showsAll(table, sample)) {
                hiding.add(table);
                failing.add(table.oid());
                filtered.add("table \"" + table.table() + "\" from role " + table.role());
            } else if (sample == RowPolicies.ALL) {
                hiding.remove(table);
            }
        }
        if (!filtered.isEmpty()) {
            throw new SQLException(
                    "row-level security can hide rows of " + String.join(", and of ", filtered), Failures.DENIED);
        }
        for (String table : relations) {
            if (failing.contains(table)) {
                // Count first, so that no other transaction sees neither the entry nor the new count.
                recoveries.incrementAndGet();
                failing.remove(table);
            }
        }
    }

    private String declaredSql() {
        StringJoiner text = new StringJoiner("\n").add(Objects.toString(definition.query, ""));
        definition.tables.forEach(table -> text.add(Objects.toString(table.lookup(), "")));
        definition.events.forEach(events -> text.add(Objects.toString(events.lookup(), "")));
        return text.toString();
    }
}
