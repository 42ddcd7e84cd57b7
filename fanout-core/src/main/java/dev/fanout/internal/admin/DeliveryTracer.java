// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.admin;

import dev.fanout.EntityRef;
import dev.fanout.Inspector.Delivery;
import dev.fanout.Inspector.Delivery.State;
import dev.fanout.spi.Cursors.Gate;
import dev.fanout.spi.History;
import dev.fanout.spi.Layout;
import dev.fanout.spi.Layout.Attachment;
import dev.fanout.spi.Store;
import dev.fanout.spi.StreamPartition;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Finds how far one entity's events have reached each child.
 *
 * <p>An excluded event leaves no trace, and this process may not have the child's filter. An event therefore counts as
 * excluded if it is neither applied nor waiting anywhere. The stages MUST be read in the order in which an event passes
 * them (upstream child, outbox, log, gate), or an event that moves between two reads would be found in none.
 */
final class DeliveryTracer {

    /** How many records of a partition's backlog are searched for the entity. */
    private static final int SEARCH_LIMIT = 10_000;

    private final Store<?> store;
    private final Layout layout;
    private final EntityRef entity;
    private final History.Routed routed;
    private final Map<Integer, Boolean> unpublishedByStream = new HashMap<>();
    private final Map<String, Delivery> deliveries = new TreeMap<>();

    private DeliveryTracer(Store<?> store, EntityRef entity, History.Routed routed) {
        this.store = store;
        this.layout = store.leases().survey().layout();
        this.entity = entity;
        this.routed = routed;
    }

    static List<Delivery> trace(Store<?> store, EntityRef entity) {
        return store.history()
                .routed(entity)
                .map(routed -> new DeliveryTracer(store, entity, routed).traceAll())
                .orElse(List.of());
    }

    private List<Delivery> traceAll() {
        for (Layout.Stream stream : layout.streams()) {
            if (layout.feeding(stream).isEmpty()) {
                traceStream(stream, 0, false);
            }
        }
        return List.copyOf(deliveries.values());
    }

    /** A child stream can have events of its own, from before it got a parent. */
    private void traceStream(Layout.Stream stream, long upstreamVersion, boolean heldUpstream) {
        long version = Math.max(upstreamVersion, routed.versions().getOrDefault(stream.no(), 0L));
        for (Attachment child : layout.attachments()) {
            if (child.stream() != stream.no()) {
                continue;
            }
            State state = version == 0 ? State.EXCLUDED : traceChild(stream, child, version, heldUpstream);
            if (child.target().isPresent()) {
                boolean held = state != State.APPLIED && state != State.EXCLUDED;
                layout.stream(child.target().getAsInt()).ifPresent(target -> traceStream(target, version, held));
            }
        }
    }

    private State traceChild(Layout.Stream stream, Attachment child, long version, boolean heldUpstream) {
        Gate gate = store.cursors().gate(child, entity);
        boolean waiting = false;
        if (!gate.parked() && gate.version() < version) {
            waiting = heldUpstream || isUnpublished(stream) || mayBeInBacklog(stream, child);
            gate = store.cursors().gate(child, entity);
        }
        State state = state(child, gate, version, waiting);
        deliveries.put(child.child(), new Delivery(child.child(), gate.version(), state));
        return state;
    }

    private State state(Attachment child, Gate gate, long version, boolean waiting) {
        if (gate.parked()) {
            return State.PARKED;
        }
        if (gate.version() >= version) {
            return State.APPLIED;
        }
        if (layout.filling(child).isPresent()) {
            return State.REBUILDING;
        }
        if (!waiting) {
            return State.EXCLUDED;
        }
        return child.paused() ? State.PAUSED : State.PENDING;
    }

    private boolean isUnpublished(Layout.Stream stream) {
        return unpublishedByStream.computeIfAbsent(
                stream.no(), no -> store.history().unpublished(no).containsKey(routed.entityNo()));
    }

    private boolean mayBeInBacklog(Layout.Stream stream, Attachment child) {
        for (int set = layout.reading(child).index(); set < stream.setSizes().size(); set++) {
            int partition = stream.partition(entity, stream.set(set));
            long position = store.cursors().cursor(child, partition).position();
            History.Ahead ahead =
                    store.history().ahead(new StreamPartition(stream.no(), partition), position, SEARCH_LIMIT);
            if (ahead.versions().containsKey(routed.entityNo()) || ahead.next() - position >= SEARCH_LIMIT) {
                return true;
            }
        }
        return false;
    }
}
