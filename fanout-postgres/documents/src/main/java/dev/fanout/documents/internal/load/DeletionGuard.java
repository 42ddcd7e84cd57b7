// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.load;

import dev.fanout.documents.internal.analysis.AnalyzedDefinition;
import dev.fanout.documents.internal.definition.Definition;
import dev.fanout.documents.internal.runtime.OpenDefinition;
import dev.fanout.documents.internal.runtime.RefreshQueue;
import dev.fanout.documents.internal.sql.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Publishes documents for changes, retries and repairs, and keeps those from deleting what a wrong query omits. The caller
 * holds the definition's lock.
 *
 * <p>A held document is never deleted here. Between a change of the query and the count of its refresh, a document is
 * deleted if its {@linkplain RootRows row} is gone, or by a change of at most ten documents while such deletions stay
 * within the deletion limit. The other deletions wait for the count.
 */
public record DeletionGuard(OpenDefinition context, AnalyzedDefinition plan, Connection tx, LoadHistory history) {

    /** So many deletions need no confirmation, unless no document would remain. */
    public static final int FEW = 10;

    private record State(Set<String> held, boolean uncounted, long deleted, long documents, boolean bulk) {}

    /** Returns whether so many deletions need no confirmation. */
    public static boolean isWithinLimit(Definition definition, long deletions, long documents) {
        return deletions <= definition.deletionLimit * (double) documents
                || (deletions <= FEW && deletions < documents);
    }

    /** Publishes a batch of ordinary changes, and returns the unfinished ids. */
    public List<String> publishChanges(Collection<String> ids) throws Exception {
        return publish(ids, false, ids.size() <= FEW);
    }

    /** Publishes a page of a job, and returns the unfinished ids. */
    public List<String> publish(Collection<String> ids, boolean force) throws Exception {
        return publish(ids, force, false);
    }

    private List<String> publish(Collection<String> ids, boolean force, boolean small) throws Exception {
        DocumentPublisher publisher = new DocumentPublisher(context, plan, tx, history, force, false);
        publisher.publish(ids);
        List<String> deletable = admit(publisher.deferred(), small);
        List<String> unfinished = new ArrayList<>(publisher.unfinished());
        if (!deletable.isEmpty()) {
            DocumentPublisher deleter = new DocumentPublisher(context, plan, tx, history, force, true);
            deleter.publish(deletable);
            unfinished.addAll(deleter.unfinished());
        }
        return unfinished;
    }

    /** Returns those of the absent documents that may be deleted now, and postpones the others. */
    public List<String> admit(List<String> absent) throws SQLException {
        return admit(absent, false);
    }

    private List<String> admit(List<String> absent, boolean small) throws SQLException {
        if (absent.isEmpty()) {
            return absent;
        }
        Sql sql = context.sql();
        State state = sql.row(
                tx,
                "read-guard",
                row -> new State(
                        Set.copyOf(Sql.strings(row, "held")),
                        row.getBoolean(2),
                        row.getLong(3),
                        row.getLong(4),
                        row.getBoolean(5)),
                absent,
                context.name());
        Set<String> refused = new HashSet<>(state.held());
        if (context.definition().deletionLimit < 1 && (state.uncounted() || isPlanOutdated())) {
            refused.addAll(refuseUnverified(without(absent, refused), state, small));
        }
        if (!refused.isEmpty()) {
            sql.execute(tx, "postpone-deletions", context.name(), refused, refused.equals(state.held()));
            new RefreshQueue(context, tx).wake();
        }
        return without(absent, refused);
    }

    /** A replaced view takes effect at once, seconds before the monitor notices it. */
    public boolean isPlanOutdated() throws SQLException {
        Sql sql = context.sql();
        return !plan.scope().read(sql, tx).equals(plan.snapshot())
                || sql.isTrue(
                        tx,
                        "is-unchecked",
                        context.name(),
                        plan.fingerprint(),
                        plan.snapshot().state());
    }

    private List<String> refuseUnverified(List<String> ids, State state, boolean small) throws SQLException {
        List<String> doubtful = without(ids, new RootRows(context, tx).deleted(plan.watches(), ids));
        if (doubtful.isEmpty()
                || !small
                || state.bulk()
                || !isWithinLimit(
                        context.definition(), state.deleted() + doubtful.size(), state.deleted() + state.documents())) {
            return doubtful;
        }
        context.sql().execute(tx, "add-unverified-deletions", doubtful.size(), context.name());
        return List.of();
    }

    private static List<String> without(List<String> ids, Set<String> excluded) {
        return ids.stream().filter(id -> !excluded.contains(id)).toList();
    }
}
