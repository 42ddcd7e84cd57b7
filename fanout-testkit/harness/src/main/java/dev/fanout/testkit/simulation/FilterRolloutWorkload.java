// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.ChildSpec;
import dev.fanout.Event;
import dev.fanout.Filter;
import dev.fanout.Outcome;
import dev.fanout.internal.handler.TypeRouting;
import dev.fanout.internal.store.FilterHistories;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.simulation.AttachmentModel.EntityModel;
import dev.fanout.testkit.simulation.AttachmentModel.PartitionModel;
import dev.fanout.testkit.simulation.PartitionLog.Entry;
import java.util.HashMap;
import java.util.IdentityHashMap;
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
 *
 * <p>With {@link Use#ERASURES}, the child routes by type, and the wide release also adds the method for tombstones. Each tombstone
 * that was published after its declaration must then reach a node that has this method.
 */
final class FilterRolloutWorkload implements FeatureWorkload {

    private static final String CHILD = Child.REFILTERED.name();
    private static final String TOMBSTONE = "asset.deleted";

    private static final Filter OTHER = Filter.type(Child.EVEN, "changed.other");

    private final SimulationContext context;
    private final boolean erases;
    private final Filter wideFilter;
    /** The wide filter covers the second one, but not the third. */
    private final List<Filter> releases;

    private final IdentityHashMap<Node, Filter> filters = new IdentityHashMap<>();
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
        this.erases = context.options().has(Use.ERASURES);
        this.wideFilter = erases ? Filter.type(Child.EVEN, Child.ODD, TOMBSTONE) : Filter.type(Child.EVEN, Child.ODD);
        this.releases = List.of(wideFilter, Filter.type(Child.EVEN), OTHER);
    }

    @Override
    public SimulatedChild projection(Node node, Child child, SimulatedChild projection) {
        return erases && child.equals(Child.REFILTERED) ? new Routing(node, projection) : projection;
    }

    /** A projection that has a method for each type of its node's filter. */
    private final class Routing extends SimulatedChild implements TypeRouting {

        private final Node node;

        Routing(Node node, SimulatedChild projection) {
            super(projection);
            this.node = node;
        }

        @Override
        public List<Outcome> apply(List<Event> batch) {
            Filter own = filters.getOrDefault(node, Filter.anyType());
            batch.stream()
                    .filter(event -> !own.passesType(event.type()))
                    .forEach(FilterRolloutWorkload.this::checkSkipped);
            return super.apply(batch);
        }
    }

    private void checkSkipped(Event tombstone) {
        AttachmentModel attached = context.model().current(CHILD);
        Declared declared = wide;
        if (attached == null || declared == null) {
            return;
        }
        List<Entry> entries = attached.partition(0).log.entriesOf(tombstone.entity()).stream()
                .filter(entry -> entry.version() == tombstone.version())
                .toList();
        if (!entries.isEmpty() && entries.stream().allMatch(declared::precedes)) {
            context.violated(
                    Invariant.ROLLOUT,
                    CHILD + " skipped the tombstone " + entries + ", for which a release has a method");
        }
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
                : isOtherDeclared ? releases.get(context.random().nextInt(releases.size())) : OTHER;
        node.onOpened(() -> isOtherDeclared |= filter.equals(OTHER));
        filters.put(node, filter);
        if (filter.equals(wideFilter)) {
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
        return (entry.type().equals(Child.ODD) || (erases && entry.type().equals(TOMBSTONE)))
                && !entry.log().wasRemoved(entry.position())
                && !entity.acknowledged.containsKey(entry.version())
                && !attached.isParked(entry)
                && entry.version() > entity.discardUpTo;
    }
}
