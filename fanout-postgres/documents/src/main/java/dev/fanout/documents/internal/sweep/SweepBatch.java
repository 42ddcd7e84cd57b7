// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.sweep;

import dev.fanout.documents.internal.load.Difference;
import dev.fanout.documents.internal.load.DocumentComparer;
import dev.fanout.documents.internal.sweep.SweepBudget.Next;
import dev.fanout.documents.internal.sweep.SweepTransaction.Position;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Takes the ids between two positions through comparison, check and repair, and then stores the new position. The stored ids
 * reveal missed updates and deletes. The query's ids reveal missed inserts, and are loaded only if they have no document.
 */
final class SweepBatch {

    /** Listing an id costs less than comparing a document, and a query without an index is read in full for each range. */
    private static final int IDS_PER_DOCUMENT = 5;

    private static final int MIN_RANGE = 10_000;

    private final Position from;
    private final SweepBudget budget;
    private final boolean inQuery;

    /** Null if the batch ends the pass. */
    private final @Nullable String last;

    private final Map<String, Difference> differences = new LinkedHashMap<>();
    private List<String> unread;
    private @Nullable SuspectCheck check;
    private @Nullable SweepDeletions deletions;
    private boolean tooSmall;
    private boolean abandoned;

    SweepBatch(SweepTransaction tx, Position from, SweepBudget budget) throws SQLException {
        this.from = from;
        this.budget = budget;
        int size = budget.batchSize();
        unread = new ArrayList<>();
        if (!from.inQuery()) {
            unread.addAll(tx.ids("list-stored", tx.name(), Objects.toString(from.after(), ""), tx.name(), size));
        }
        inQuery = unread.size() < size;
        if (inQuery) {
            DocumentComparer.Missing missing = tx.comparer()
                    .findMissing(
                            from.inQuery() ? from.after() : null,
                            Math.max(MIN_RANGE, IDS_PER_DOCUMENT * size),
                            size - unread.size());
            unread.addAll(missing.ids());
            last = missing.last();
        } else {
            last = unread.get(size - 1);
        }
    }

    boolean continues(Position position) {
        return !abandoned && from.equals(position);
    }

    Next step(SweepTransaction tx) throws Exception {
        if (!unread.isEmpty()) {
            long start = System.nanoTime();
            int before = unread.size();
            unread = tx.comparer().compare(unread, differences);
            tooSmall = budget.resize(before - unread.size(), System.nanoTime() - start);
            if (!unread.isEmpty()) {
                return Next.AT_ONCE;
            }
        }
        if (check != null) {
            return checkAndRepair(tx, check);
        }
        if (!differences.isEmpty()) {
            List<Difference> page = differences.values().stream()
                    .limit(tx.definition().pageSize)
                    .toList();
            page.forEach(difference -> differences.remove(difference.id()));
            check = new SuspectCheck(tx, page);
            return Next.AT_ONCE;
        }
        if (last == null) {
            return finishPass(tx);
        }
        tx.run("advance", inQuery, last, tx.name(), from.pass());
        return tooSmall ? Next.AT_ONCE : Next.NEXT_INTERVAL;
    }

    private Next checkAndRepair(SweepTransaction tx, SuspectCheck current) throws Exception {
        if (!current.isFinished()) {
            return current.step(tx) ? Next.AT_ONCE : Next.AFTER_BACKOFF;
        }
        check = null;
        abandoned = !new DriftRepair(tx, from.pass()).run(current);
        return abandoned ? Next.NEXT_INTERVAL : Next.AT_ONCE;
    }

    private Next finishPass(SweepTransaction tx) throws Exception {
        if (deletions == null) {
            deletions = new SweepDeletions(tx, from.pass(), from.after() == null);
        }
        if (deletions.step(tx)) {
            return Next.AT_ONCE;
        }
        tx.run("finish-pass", tx.name(), from.pass());
        return Next.NEXT_INTERVAL;
    }
}
