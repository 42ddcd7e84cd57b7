// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.ChildSpec;
import dev.fanout.Filter;
import dev.fanout.internal.store.FilterHistories;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.simulation.AttachmentModel.EntityModel;
import dev.fanout.testkit.simulation.AttachmentModel.PartitionModel;
import dev.fanout.testkit.simulation.PartitionLog.Entry;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Gives each new process one of three filters, so that every deploy and restart is a rollout or a rollback. Only one filter accepts
 * the odd events. After the faults, a node that accepts every event joins the others. Then:
 *
 * <ul>
 *   <li>The child must receive every later event, although the other nodes keep running.
 *   <li>It must have every odd event that was published after a process had declared the wide filter, and none may still wait for a
 *       release. No operator helps.
 * </ul>
 */
final class FilterRolloutWorkload implements FeatureWorkload {

    private static final String CHILD = Child.REFILTERED.name();
    private static final Filter WIDE = Filter.type(Child.EVEN, Child.ODD);

    private static final Filter OTHER = Filter.type(Child.EVEN, "changed.other");
    /** The wide filter covers the second one, but not the third. */
    private static final List<Filter> RELEASES = List.of(WIDE, Filter.type(Child.EVEN), OTHER);

    private final SimulationContext context;
    private @Nullable Cluster cluster;
    private @Nullable Declared wide;
    private @Nullable Declared last;
    private int processes;
    private boolean isOtherDeclared;
    private boolean stopped;

    /** The ends of the logs when a process had stored its filter. */
    private record Declared(Map<PartitionLog, Long> heads) {

        boolean precedes(Entry entry) {
            return entry.position() >= heads.getOrDefault(entry.log(), 0L);
        }
    }

    FilterRolloutWorkload(SimulationContext context) {
        this.context = context;
    }

    @Override
    public ChildSpec<MemoryTransaction> child(Node node, Child child, ChildSpec<MemoryTransaction> spec) {
        if (!child.equals(Child.REFILTERED) || stopped) {
            return spec;
        }
        // If the first filter were the wide one, declaring that again would start no history.
        // It is the newest, because a filter that was never declared before would give it up on purpose.
        Filter filter = processes++ == 0
                ? Filter.type(Child.EVEN)
                : isOtherDeclared ? RELEASES.get(context.random().nextInt(RELEASES.size())) : OTHER;
        node.onOpened(() -> isOtherDeclared |= filter.equals(OTHER));
        if (filter.equals(WIDE)) {
            node.onOpened(() -> wide = wide != null ? wide : declaredNow());
        }
        return spec.filter(filter);
    }

    private @Nullable Declared declaredNow() {
        AttachmentModel attached = context.model().current(CHILD);
        if (attached == null) {
            return null;
        }
        Map<PartitionLog, Long> heads = new HashMap<>();
        attached.partitions().values().forEach(partition -> heads.put(partition.log, partition.log.head()));
        return new Declared(heads);
    }

    @Override
    public void start(Cluster started) {
        cluster = started;
    }

    @Override
    public void stop() {
        stopped = true;
        Cluster nodes = Objects.requireNonNull(cluster);
        nodes.start(nodes.allChildren());
        last = declaredNow();
    }

    @Override
    public Optional<String> unfinished() {
        AttachmentModel attached = Objects.requireNonNull(context.model().current(CHILD));
        if (isWaiting()) {
            return Optional.of(attached + " has parked events that a running node accepts");
        }
        return firstMissedSince(wide).map(entry -> attached + " lacks " + entry + ", which a rollback has lost");
    }

    @Override
    public void check() {
        firstMissedSince(last)
                .ifPresent(entry -> context.violated(
                        Invariant.ROLLOUT, CHILD + " passed " + entry + ", which a running node accepts"));
    }

    private boolean isWaiting() {
        var store = Objects.requireNonNull(cluster).appendOnlyNode().store();
        FilterHistories histories = store.filterHistories();
        return store.leases()
                .survey()
                .layout()
                .attachment(CHILD)
                .map(histories::rejections)
                .filter(parked -> parked.waiting() + parked.requested() > 0)
                .isPresent();
    }

    private Optional<Entry> firstMissedSince(@Nullable Declared declared) {
        if (declared == null) {
            return Optional.empty();
        }
        AttachmentModel attached = Objects.requireNonNull(context.model().current(CHILD));
        boolean hasFullHistory = attached.isBackfilled()
                && !attached.isCancelled()
                && !context.options().has(Use.HISTORY_POLICIES);
        for (PartitionModel partition : attached.partitions().values()) {
            for (long at = hasFullHistory ? 0 : partition.startPosition; at < partition.cursor.position(); at++) {
                Entry entry = partition.log.get(at);
                if (declared.precedes(entry) && isMissed(attached, entry)) {
                    return Optional.of(entry);
                }
            }
        }
        return Optional.empty();
    }

    private boolean isMissed(AttachmentModel attached, Entry entry) {
        EntityModel entity = attached.entityModel(entry.entityNo());
        return entry.type().equals(Child.ODD)
                && !entry.log().wasRemoved(entry.position())
                && !entity.acknowledged.containsKey(entry.version())
                && !attached.mayFilterErased(entry)
                && !attached.isParked(entry)
                && entry.version() > entity.discardUpTo;
    }
}
