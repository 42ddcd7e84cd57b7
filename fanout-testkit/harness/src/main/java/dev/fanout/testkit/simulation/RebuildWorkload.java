// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.Rebuild;
import dev.fanout.Rebuilds;
import dev.fanout.Rebuilds.Option;
import dev.fanout.internal.problem.IncompleteRebuilds;
import dev.fanout.internal.store.Attachments;
import dev.fanout.internal.store.RebuildRecords;
import dev.fanout.internal.store.Storage;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.simulation.AttachmentModel.EntityModel;
import dev.fanout.testkit.simulation.AttachmentModel.PartitionModel;
import dev.fanout.testkit.simulation.PartitionLog.Entry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Simulates operators who rebuild children at random times from any process, in place or side by side, and checks the
 * results.
 */
final class RebuildWorkload {

    private final SimulationContext context;
    private final Cluster cluster;
    private final List<Child> children;
    private final Set<Child> mayBeIncomplete = new HashSet<>();

    RebuildWorkload(SimulationContext context, Cluster cluster) {
        this.context = context;
        this.cluster = cluster;
        this.children = context.options().has(Use.REBUILDS)
                ? cluster.allChildren().stream().filter(Child::isProjection).toList()
                : List.of();
    }

    void start() {
        if (!children.isEmpty()) {
            context.schedule(context.randomDuration(context.options().chaos()), this::next);
        }
    }

    private void next() {
        if (context.isInjectingFaults()) {
            Child child = children.get(context.random().nextInt(children.size()));
            cluster.randomNode()
                    .filter(node -> !node.process().isStopped())
                    .ifPresent(node ->
                            context.tryRequest(() -> startOrCancel(node.fanout().rebuilds(), child)));
            context.schedule(context.randomDuration(Duration.ofSeconds(10)), this::next);
        }
    }

    private void startOrCancel(Rebuilds<MemoryTransaction> rebuilds, Child child) {
        if (context.random().nextInt(8) == 0) {
            rebuilds.cancel(child.name());
        } else {
            rebuilds.start(child.name(), options(child).toArray(Option[]::new));
        }
    }

    private List<Option> options(Child child) {
        List<Option> options = new ArrayList<>();
        if (!child.isTransactional() && context.random().nextBoolean()) {
            options.add(context.random().nextInt(4) == 0 ? Option.DRILL : Option.BESIDE);
        }
        if (context.random().nextInt(6) == 0) {
            options.add(Option.SIDE_EFFECTS);
        }
        if (context.options().has(Use.HISTORY_POLICIES) && context.random().nextInt(3) == 0) {
            options.add(Option.INCOMPLETE);
            mayBeIncomplete.add(child);
        }
        return options;
    }

    /** Returns whether no rebuild is in progress. Forces each switch that is blocked, as an operator would. */
    boolean isDone() {
        for (Rebuild rebuild : inProgress()) {
            if (rebuild.cause()
                    .filter(cause -> cause.startsWith("not switching"))
                    .isPresent()) {
                cluster.appendOnlyNode().store().rebuilds().forceSwitch(rebuild.child());
            }
        }
        return inProgress().isEmpty();
    }

    List<Rebuild> inProgress() {
        return children.stream()
                .flatMap(child -> latest(child).stream())
                .filter(rebuild -> !rebuild.state().isOver())
                .toList();
    }

    private Optional<Rebuild> latest(Child child) {
        RebuildRecords rebuilds = cluster.appendOnlyNode().store().rebuilds();
        return rebuilds.latest(child.name());
    }

    /**
     * Compares each rebuilt store with its stream's full history. A store that was reset too late must be complete
     * again or marked for rebuild.
     */
    void check() {
        for (AttachmentModel attached : context.model().current()) {
            if (attached.isBackfilled()
                    && !attached.isCancelled()
                    && !(attached.wasReset() && needsRebuild(attached))) {
                attached.partitions().values().forEach(partitionModel -> check(attached, partitionModel));
            }
        }
    }

    private boolean needsRebuild(AttachmentModel attached) {
        return cluster.appendOnlyNode().store().attachments().all().stream()
                .filter(stored -> stored.attachment().no() == attached.attachment.no())
                .anyMatch(Attachments.Stored::needsRebuild);
    }

    private void check(AttachmentModel attached, PartitionModel partitionModel) {
        for (long at = 0; at < partitionModel.log.head(); at++) {
            Entry entry = partitionModel.log.get(at);
            boolean lost = at >= partitionModel.startPosition && partitionModel.log.wasRemoved(at);
            if (attached.child.accepts(entry.type()) && !lost && !isAccountedFor(attached, entry)) {
                checkMissing(attached, entry);
            }
        }
    }

    private void checkMissing(AttachmentModel attached, Entry entry) {
        if (attached.mayFilterErased(entry)) {
            return;
        }
        if (!context.isPruned(entry.entity(), entry.version())) {
            context.violated(Invariant.REBUILT, attached + " was rebuilt and lacks " + entry);
        } else if (!isSuperseded(attached, entry) && !isKnownIncomplete(attached)) {
            context.violated(Invariant.HISTORY, attached + " lacks the pruned " + entry + " without a report");
        }
    }

    private boolean isSuperseded(AttachmentModel attached, Entry entry) {
        return attached.partition(0).history.entriesOf(entry.entity()).stream()
                .anyMatch(later -> later.version() > entry.version() && attached.child.accepts(later.type()));
    }

    /** After a window, a rebuild needs the operator's consent. Otherwise it needs a report. */
    private boolean isKnownIncomplete(AttachmentModel attached) {
        Storage<?> store = cluster.appendOnlyNode().store();
        String subject = IncompleteRebuilds.subject(attached.child.name(), attached.attachment.generation());
        // A window can pass a stalled start, or precede the restart after a late reset. The status shows its cutoff.
        boolean unchecked = context.occurrences(Fault.STALLS) > 0;
        return ((unchecked || mayBeIncomplete.contains(attached.child))
                        && store.pruning().pruned().containsKey(attached.partition(0).history.stream()))
                || store.lag().read().problems().stream()
                        .anyMatch(problem -> problem.kind().equals(IncompleteRebuilds.KIND)
                                && problem.subject().equals(subject));
    }

    private boolean isAccountedFor(AttachmentModel attached, Entry entry) {
        EntityModel entityModel = attached.entityModel(entry.entityNo());
        Collection<Long> versions = storedVersions(attached, entry);
        return versions.contains(entry.version())
                || entityModel.parked.containsKey(entry.version())
                || entityModel.discarded.contains(entry.version())
                || (attached.child.latestOnly() && versions.stream().anyMatch(version -> version > entry.version()));
    }

    private Collection<Long> storedVersions(AttachmentModel attached, Entry entry) {
        return attached.child.isTransactional()
                ? context.model().effects().versions(attached.child, entry.entity())
                : context.externalStores().versions(attached.child, attached.attachment.generation(), entry.entity());
    }
}
