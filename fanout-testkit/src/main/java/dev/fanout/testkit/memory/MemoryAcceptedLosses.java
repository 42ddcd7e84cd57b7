// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.Status.Problem;
import dev.fanout.internal.problem.ProblemKind;
import dev.fanout.internal.store.AcceptedLosses;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Layout.Attachment;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** Implements {@link AcceptedLosses} in memory. */
record MemoryAcceptedLosses(MemoryDatabase database, NodeConnection nodeConnection) implements AcceptedLosses {

    @Override
    public void accept(String kind, String subject) {
        nodeConnection.writeAsync(() -> {
            ProblemKind.of(kind)
                    .ifPresent(known ->
                            database.layout.child(subject).ifPresent(child -> accept(known, child.attachment())));
            if (kind.equals(ProblemKind.EVENTS_NOT_ROUTED.id())) {
                database.layout.layout().stream(subject).ifPresent(this::acceptUnrouted);
            }
            return true;
        });
    }

    private void acceptUnrouted(Layout.Stream stream) {
        reportedTypes(stream.name())
                .forEach(type -> children(stream.no()).forEach(child -> database.layout.acceptUnrouted(child, type)));
    }

    @Override
    public boolean acceptsUnrouted(int stream, String entityType) {
        return nodeConnection.read(() -> children(stream)
                .allMatch(child -> database.layout.unrouted(child).contains(entityType)));
    }

    @Override
    public List<String> reportUnrouted(Problem problem, Set<String> entityTypes) {
        return nodeConnection.writeAsync(() -> {
            if (entityTypes.containsAll(reportedTypes(problem.subject()))) {
                database.problems.report(
                        problem, database.clock.instant().plus(ProblemKind.UNTIL_RESOLVED), entityTypes);
            }
            return reportedTypes(problem.subject());
        });
    }

    private List<String> reportedTypes(String stream) {
        return database.layout.layout().stream(stream).stream()
                .flatMap(one -> one.entityTypes().stream())
                .filter(type -> database.problems.hasEntityType(ProblemKind.EVENTS_NOT_ROUTED.id(), stream, type))
                .toList();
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
