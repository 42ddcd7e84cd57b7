// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.EntityRef;
import dev.fanout.HistoryPolicy;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.Leases.Held;
import dev.fanout.internal.store.Pruning;
import dev.fanout.internal.store.Pruning.Rule;
import dev.fanout.internal.store.Storage;
import dev.fanout.testkit.simulation.PartitionLog.Entry;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Changes the streams' history policies, and checks that pruning keeps what they promise. {@link RebuildWorkload} checks
 * that each rebuild is complete or reported.
 *
 * <p>Events leave the logs only under {@link Fault#RETENTION} or {@link Fault#HOLES}. The engine prunes too rarely for a
 * short run, so this workload adds passes under the same lease.
 */
final class HistoryPolicyWorkload implements FeatureWorkload {

    private static final Duration INTERVAL = Duration.ofSeconds(3);
    private static final Duration WINDOW = Duration.ofSeconds(2);

    private final SimulationContext context;
    private @Nullable Cluster cluster;

    /** The policies that each stream may have had. A failed request may still have taken effect. */
    private final Map<String, Set<HistoryPolicy>> requested = new TreeMap<>();

    HistoryPolicyWorkload(SimulationContext context) {
        this.context = context;
    }

    @Override
    public void start(Cluster cluster) {
        this.cluster = cluster;
        requested.put(Child.ASSETS, new HashSet<>());
        if (context.options().twoStreams()) {
            requested.put(Child.ORDERS, new HashSet<>());
        }
        context.schedule(Duration.ZERO, () -> next(cluster));
    }

    private void next(Cluster cluster) {
        if (!context.isInjectingFaults()) {
            return;
        }
        context.schedule(context.randomDuration(INTERVAL), () -> next(cluster));
        Node operator = cluster.appendOnlyNode();
        requested.forEach((stream, pruning) -> {
            if (context.isDatabaseUp() && context.model().logModel.streamNo(stream) > 0) {
                expireReadRecords();
                context.tryRequest(() -> prune(operator.store(), stream));
                checkKept(stream);
                if (pruning.isEmpty() || context.random().nextInt(6) == 0) {
                    HistoryPolicy policy = randomPolicy();
                    pruning.add(policy);
                    if (policy.equals(HistoryPolicy.latest())) {
                        context.model().order.mayBeCompacted(stream);
                    }
                    context.tryRequest(() -> operator.fanout().rebuilds().setHistoryPolicy(stream, policy));
                }
            }
        });
    }

    private HistoryPolicy randomPolicy() {
        return switch (context.random().nextInt(6)) {
            case 0 -> HistoryPolicy.all();
            case 1 -> HistoryPolicy.window(WINDOW);
            default -> HistoryPolicy.latest();
        };
    }

    /** Removes the records that all children have passed, except each partition's last. */
    private void expireReadRecords() {
        if (!context.options().has(Fault.HOLES)) {
            return;
        }
        context.model().logModel.logs().forEach((at, log) -> {
            long end = context.model().current().stream()
                    .flatMap(child -> child.partitions().values().stream())
                    .filter(partition -> partition.log == log)
                    .mapToLong(partition -> partition.cursor.position())
                    .reduce(log.head() - 1, Math::min);
            if (end > log.first()) {
                context.database().removeRecords(at, 0, end);
                context.model().removed(at, 0, end);
            }
        });
    }

    private void prune(Storage<?> store, String stream) {
        int no = context.model().logModel.streamNo(stream);
        Pruning pruning = store.pruning();
        HistoryPolicy policy = pruning.policies().getOrDefault(no, HistoryPolicy.all());
        Instant now = context.clock().instant();
        Rule rule = policy.window().isPresent()
                ? new Rule(List.of(no), Set.of(), Set.of(no), policy.window().map(now::minus))
                : new Rule(List.of(no), Set.of(no), Set.of(), Optional.empty());
        for (Held held : store.leases().survey().leases()) {
            if (held.resource().equals("retention") && held.node().isPresent() && !policy.equals(HistoryPolicy.all())) {
                pruning.prune(new Lease(held.resource(), held.node().getAsLong(), held.token()), rule, now, 0, 1_000);
            }
        }
    }

    @Override
    public void check() {
        requested.keySet().forEach(this::checkKept);
        requested.keySet().forEach(this::checkRecorded);
    }

    /** The store must know that a stream was pruned, whatever its last policy is. */
    private void checkRecorded(String stream) {
        int no = context.model().logModel.streamNo(stream);
        PartitionLog log = context.model().logModel.anyLog(no);
        boolean pruned = log.entities().stream()
                .flatMap(entity -> log.entriesOf(entity).stream())
                .anyMatch(entry -> context.isPruned(entry.entity(), entry.version()));
        Storage<?> store = Objects.requireNonNull(cluster).appendOnlyNode().store();
        boolean recorded = store.pruning().pruned().containsKey(no)
                || store.pruning().compacted().containsKey(no);
        if (pruned && !recorded) {
            context.violated(Invariant.HISTORY, "stream " + stream + " was pruned without a record");
        }
    }

    private void checkKept(String stream) {
        Set<HistoryPolicy> pruning = requested.getOrDefault(stream, Set.of());
        PartitionLog log =
                context.model().logModel.anyLog(context.model().logModel.streamNo(stream));
        for (EntityRef entity : log.entities()) {
            NavigableSet<Long> stored = context.storedVersions(entity);
            for (Entry entry : log.entriesOf(entity)) {
                if (!stored.contains(entry.version())) {
                    boolean allowed = pruning.contains(HistoryPolicy.window(WINDOW))
                            || (pruning.contains(HistoryPolicy.latest()) && stored.higher(entry.version()) != null);
                    if (!allowed || isNeeded(entry)) {
                        context.violated(
                                Invariant.HISTORY,
                                entry + " was pruned " + (allowed ? "while it is needed" : "under " + pruning));
                    }
                }
            }
        }
    }

    /** The last record of a partition outlives its retention, and its event goes once the partition has ended. */
    private boolean isNeeded(Entry entry) {
        return (!entry.isRemoved() && entry.position() + 1 < entry.log().head())
                || context.model().current().stream().anyMatch(child -> child.isParked(entry));
    }
}
