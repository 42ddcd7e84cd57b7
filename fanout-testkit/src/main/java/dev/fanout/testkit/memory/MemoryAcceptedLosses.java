// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.spi.Layout.Attachment;
import dev.fanout.spi.internal.AcceptedLosses;
import dev.fanout.spi.internal.ProblemKind;

/** Implements {@link AcceptedLosses} in memory. */
record MemoryAcceptedLosses(MemoryDatabase database, NodeConnection nodeConnection) implements AcceptedLosses {

    @Override
    public void accept(ProblemKind kind, String subject) {
        nodeConnection.writeAsync(() -> {
            database.layout.child(subject).ifPresent(child -> accept(kind, child.attachment()));
            return true;
        });
    }

    private void accept(ProblemKind kind, Attachment child) {
        boolean reported = database.problems.cause(kind.id(), child.child()).isPresent();
        switch (kind) {
            case LOST_RECORDS, NEEDS_REBUILD, STORE_EMPTIED -> {
                if (!reported && !database.rebuilds.isRebuilding(child.no())) {
                    database.layout.acceptLoss(child);
                    database.rebuilds.acceptStoreId(child.no());
                }
            }
            case LATE_START -> {
                if (reported) {
                    database.problems.acceptLateStart(child.no());
                }
            }
            case QUEUE_LOST_RECORDS -> database.queues.acceptLostRecords(child.child());
            default -> {}
        }
    }
}
