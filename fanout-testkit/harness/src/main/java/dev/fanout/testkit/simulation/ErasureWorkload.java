// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.testkit.simulation.AttachmentModel.EntityModel;
import dev.fanout.testkit.simulation.PartitionLog.Entry;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.Optional;
import java.util.Set;

/**
 * Erases entities and tenants from any process. Checks that their content leaves the history and the nodes' caches, and
 * that each derived store with content receives the tombstone, whatever its filter.
 */
record ErasureWorkload(SimulationContext context) implements FeatureWorkload {

    private static final Duration INTERVAL = Duration.ofSeconds(8);

    /** Six reconcile intervals, and time for a survey that a nested call delays. */
    private static final Duration CACHED_FOR = Duration.ofSeconds(10);

    /** The faults that can delay a survey or a running call beyond any bound. */
    private static final Set<Fault> DELAYING =
            Set.of(Fault.STALLS, Fault.PAUSES, Fault.OUTAGES, Fault.CRASHES, Fault.SLOW_CHILDREN, Fault.KILLS);

    @Override
    public void start(Cluster cluster) {
        context.schedule(context.randomDuration(INTERVAL), () -> {
            if (context.isInjectingFaults()) {
                start(cluster);
                Node node = cluster.randomNode()
                        .filter(one -> one.isServing()
                                && !one.process().isStopped()
                                && context.random().nextBoolean())
                        .orElse(cluster.appendOnlyNode());
                context.tryRequest(() -> erase(node));
            }
        });
    }

    private void erase(Node node) {
        String tenant =
                context.tenants().get(context.random().nextInt(context.tenants().size()));
        try {
            if (context.random().nextInt(6) == 0 && !context.options().has(Use.TIMERS)) {
                node.fanout().eraseTenant(tenant);
            } else {
                node.fanout()
                        .erase(new EntityRef(
                                tenant,
                                "asset",
                                "e" + context.random().nextInt(context.options().entities())));
            }
        } catch (IllegalStateException closed) {
            if (node.isServing()) {
                throw closed;
            }
        }
    }

    /** Checks and records a projection call. */
    static void delivering(SimulationContext context, Child child, int generation, Event event) {
        if (!context.options().has(Use.ERASURES)) {
            return;
        }
        ErasureModel erasures = context.model().erasures;
        erasures.delivered(child, generation, event);
        Optional<Long> erasedAt = erasures.erasedAt(event);
        boolean overdue =
                erasedAt.filter(at -> context.now() - at > CACHED_FOR.toNanos()).isPresent()
                        && Collections.disjoint(context.faultCounts().keySet(), DELAYING);
        if (event.erased() ? erasedAt.isEmpty() : overdue) {
            context.violated(
                    Invariant.ERASURE,
                    child.name() + " received v" + event.version() + " of " + event.entity()
                            + (event.erased()
                                    ? " as erased without an erasure"
                                    : " with its content long after its erasure"));
        }
    }

    @Override
    public void check() {
        context.model().erasures.tombstones().forEach((entity, tombstone) -> {
            if (context.database().history(entity).stream()
                    .anyMatch(event -> event.erased() != (event.version() <= tombstone))) {
                context.violated(
                        Invariant.ERASURE, "the history of " + entity + " is not erased exactly up to v" + tombstone);
            }
            for (AttachmentModel child : context.model().current()) {
                child.partition(0).log.entriesOf(entity).stream()
                        .filter(entry -> entry.version() == tombstone)
                        .forEach(entry -> checkStore(child, entry));
            }
        });
    }

    private void checkStore(AttachmentModel target, Entry tombstone) {
        EntityRef entity = tombstone.entity();
        Collection<Long> stored = target.child.isTransactional()
                ? context.model().effects().versions(target.child, entity)
                : context.externalStores().versions(target.child, target.attachment.generation(), entity);
        boolean holdsContent = stored.stream()
                .anyMatch(version -> version < tombstone.version()
                        && context.model().erasures.receivedContent(target, entity, version));
        if (holdsContent && !stored.contains(tombstone.version()) && isOwed(target, tombstone)) {
            context.violated(Invariant.ERASURE, target + " holds " + stored + " and lacks the tombstone " + tombstone);
        }
    }

    /** The other checks already require every event at a child without a filter. */
    private static boolean isOwed(AttachmentModel target, Entry tombstone) {
        EntityModel outcomes = target.entityModel(tombstone.entityNo());
        return !target.child.acceptsTombstones()
                && tombstone.position() >= target.partition(tombstone.log().partition()).startPosition
                && !tombstone.log().wasRemoved(tombstone.position())
                && !target.isParked(tombstone)
                && outcomes.discardUpTo < tombstone.version()
                && !outcomes.acknowledged.containsKey(tombstone.version());
    }
}
