// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.sweep;

import dev.fanout.documents.internal.definition.Definition;
import dev.fanout.documents.internal.load.DeletionGuard;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;

/**
 * Deletes or holds the documents that a whole pass has found absent.
 *
 * <p>If a table is emptied near the end of a pass, that pass sees only a share within the deletion limit. More than a few
 * deletions therefore wait for the count of a second pass, unless one batch has covered all documents.
 */
final class SweepDeletions {

    private record Counts(long absent, long documents, boolean held) {}

    private final long pass;
    private final boolean singleBatch;
    private final Counts counts;

    SweepDeletions(SweepTransaction tx, long pass, boolean singleBatch) throws SQLException {
        this.pass = pass;
        this.singleBatch = singleBatch;
        this.counts = tx.query(
                        "count-absent",
                        row -> new Counts(row.getLong(1), row.getLong(2), row.getBoolean(3)),
                        pass,
                        tx.name())
                .getFirst();
    }

    /** Deletes one page, and returns whether more may remain. After a migration or a deploy, the next pass counts again. */
    boolean step(SweepTransaction tx) throws Exception {
        Definition definition = tx.definition();
        if (counts.absent() == 0) {
            return false;
        }
        if (counts.held() || !DeletionGuard.isWithinLimit(definition, counts.absent(), counts.documents())) {
            tx.run("hold-absent", tx.name(), pass, definition.pageSize);
            return false;
        }
        if (!tx.lock()) {
            return false;
        }
        boolean counted = singleBatch || counts.absent() <= DeletionGuard.FEW || definition.deletionLimit >= 1;
        List<String> ids = tx.ids("take-absent", tx.name(), pass, counted ? 1 : 2, definition.pageSize);
        Map<String, String> stored = tx.lockDocuments(ids);
        stored.values().removeIf(SweepTransaction.ERASED::equals);
        List<String> admitted = new DeletionGuard(tx.context(), tx.plan(), tx.connection(), tx.history())
                .admit(List.copyOf(stored.keySet()));
        tx.run("record-results", tx.publish(admitted, true).size(), null, null, tx.name());
        return ids.size() == definition.pageSize;
    }
}
