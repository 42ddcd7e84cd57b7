// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.Status.Problem;
import dev.fanout.internal.problem.ProblemKind;
import dev.fanout.internal.store.AcceptedLosses;
import dev.fanout.internal.store.Causes;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.StoredCauses;
import java.util.stream.Stream;

/** Implements {@link AcceptedLosses} in memory. */
record MemoryAcceptedLosses(MemoryDatabase database, NodeConnection nodeConnection) implements AcceptedLosses {

    @Override
    public void accept(ProblemKind kind, String subject) {
        nodeConnection.writeAsync(() -> {
            database.layout.child(subject).ifPresent(child -> accept(kind, child.attachment()));
            if (kind == ProblemKind.EVENTS_NOT_ROUTED) {
                database.layout.layout().stream(subject).ifPresent(this::acceptUnrouted);
            }
            return true;
        });
    }

    private void acceptUnrouted(Layout.Stream stream) {
        String cause = database.problems
                .cause(ProblemKind.EVENTS_NOT_ROUTED.id(), stream.name())
                .orElse("");
        stream.entityTypes().stream()
                .filter(type -> StoredCauses.namesUnroutedType(cause, type))
                .forEach(type -> children(stream.no()).forEach(child -> database.layout.acceptUnrouted(child, type)));
    }

    @Override
    public boolean acceptsUnrouted(int stream, String entityType) {
        return nodeConnection.read(() -> children(stream)
                .allMatch(child -> database.layout.unrouted(child).contains(entityType)));
    }

    @Override
    public String reportUnrouted(Problem problem) {
        return nodeConnection.writeAsync(() -> {
            String stored =
                    database.problems.cause(problem.kind(), problem.subject()).orElse("");
            String cause = Causes.storable(problem.cause());
            if (database.layout.layout().stream(problem.subject()).stream()
                    .flatMap(stream -> stream.entityTypes().stream())
                    .anyMatch(type -> StoredCauses.namesUnroutedType(stored, type)
                            && !StoredCauses.namesUnroutedType(cause, type))) {
                return stored;
            }
            database.problems.report(problem, database.clock.instant().plus(ProblemKind.UNTIL_RESOLVED));
            return cause;
        });
    }

    private Stream<String> children(int stream) {
        return database.layout.layout().attachments().stream()
                .filter(child -> child.stream() == stream)
                .map(Attachment::declared);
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
