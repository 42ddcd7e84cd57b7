// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.admin;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Filter;
import dev.fanout.Inspector.Delivery;
import dev.fanout.Inspector.Delivery.State;
import dev.fanout.internal.bridge.DeliveryTrace;
import dev.fanout.internal.lag.HandlerOutageStatusStore;
import dev.fanout.internal.runtime.FailureText;
import dev.fanout.internal.store.Cursors.Gate;
import dev.fanout.internal.store.EventOutcome;
import dev.fanout.internal.store.History;
import dev.fanout.internal.store.InstanceControls.Selection;
import dev.fanout.internal.store.Lag.Place;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.store.StreamPartition;
import dev.fanout.internal.topology.DeclaredFilter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Finds how far one entity's events have reached each child.
 *
 * <p>An excluded event leaves no trace, and this process may not have the child's filter function. An event therefore counts as
 * excluded if it is neither applied nor waiting anywhere. The stages MUST be read in the order in which an event passes
 * them (upstream child, outbox, log, gate), or an event that moves between two reads would be found in none.
 *
 * <p>A detailed trace finds the entity's streams in its newest {@value #PAGE} events. It reads all of them only if the child of
 * another stream has received the entity, or may still receive it. It thus omits a child that has excluded all of the entity's events,
 * if they are all older.
 */
final class DeliveryTracer {

    /** How many records of a partition's backlog are searched for the entity. */
    private static final int SEARCH_LIMIT = 10_000;

    /** How many of the entity's events are searched for one that a child takes. */
    private static final int EVENT_LIMIT = 1_000;

    private static final int PAGE = 100;

    private static final long BYTE_LIMIT = 4 << 20;

    private final Storage<?> store;
    private final Layout layout;
    private final EntityRef entity;
    private final History.Routed routed;
    private final boolean detailed;
    private final Map<Integer, Boolean> unpublishedByStream = new HashMap<>();
    private final Map<String, Filter> filters = new HashMap<>();
    private final Map<String, DeliveryTrace> deliveries = new TreeMap<>();
    private @Nullable List<Place> places;
    private boolean needsOlderEvents;

    private DeliveryTracer(Storage<?> store, EntityRef entity, History.Routed routed, boolean detailed) {
        this.detailed = detailed;
        this.store = store;
        this.layout = store.leases().survey().layout();
        this.entity = entity;
        this.routed = routed;
    }

    /** Unless it is {@code detailed}, only the {@link Delivery} of each result is valid, and no event is read. */
    static List<DeliveryTrace> trace(Storage<?> store, EntityRef entity, boolean detailed) {
        History.Routed newest = detailed ? store.history().routed(entity, PAGE).orElse(null) : null;
        if (newest != null) {
            DeliveryTracer tracer = new DeliveryTracer(store, entity, newest, true);
            List<DeliveryTrace> traces = tracer.traceAll();
            if (!tracer.needsOlderEvents) {
                return traces;
            }
        }
        return store.history()
                .routed(entity, Integer.MAX_VALUE)
                .map(routed -> new DeliveryTracer(store, entity, routed, detailed).traceAll())
                .orElse(List.of());
    }

    private List<DeliveryTrace> traceAll() {
        for (Layout.Stream stream : layout.streams()) {
            if (layout.feeding(stream).isEmpty()) {
                traceStream(stream, 0, false, type -> true);
            }
        }
        return List.copyOf(deliveries.values());
    }

    /** A child stream can have events of its own, from before it got a parent. */
    private void traceStream(
            Layout.Stream stream, long upstreamVersion, boolean heldUpstream, Predicate<String> forwarded) {
        long version = Math.max(upstreamVersion, routed.versions().getOrDefault(stream.no(), 0L));
        for (Attachment child : layout.attachments()) {
            if (child.stream() != stream.no()) {
                continue;
            }
            needsOlderEvents = needsOlderEvents || (version == 0 && routed.readFrom() > 0 && mayReceive(stream, child));
            Predicate<String> own = type -> filter(child).passesType(type);
            Predicate<String> takes = routed.versions().containsKey(stream.no()) ? own : forwarded.and(own);
            State state = version == 0 ? State.EXCLUDED : traceChild(stream, child, version, heldUpstream, takes);
            boolean held = state != State.APPLIED && state != State.EXCLUDED;
            layout.target(child).ifPresent(target -> traceStream(target, version, held, takes));
        }
    }

    /** Returns whether a child has received an event of the entity, or one may be on its way. */
    private boolean mayReceive(Layout.Stream stream, Attachment child) {
        return layout.filling(child).isPresent()
                || isUnpublished(stream)
                || firstInBacklog(stream, child, 0).isPresent()
                || !store.cursors().gate(child, entity).equals(Gate.OPEN);
    }

    private State traceChild(
            Layout.Stream stream, Attachment child, long version, boolean heldUpstream, Predicate<String> takes) {
        Gate gate = store.cursors().gate(child, entity);
        boolean waiting = false;
        OptionalLong backlog = OptionalLong.empty();
        if (!gate.parked() && gate.version() < version) {
            waiting = heldUpstream || isUnpublished(stream);
            backlog = waiting && !detailed ? backlog : firstInBacklog(stream, child, gate.version());
            waiting |= backlog.isPresent();
            gate = store.cursors().gate(child, entity);
        }
        long applied = gate.version();
        // MUST follow the gate, which is stored with a fallback's outcome.
        List<EventOutcome> outcomes = new ArrayList<>(store.eventOutcomes().outcomes(child, routed.entityNo()));
        // A new owner may have delivered a discarded event once more.
        outcomes.removeIf(one -> one.version() == applied && one.state() == EventOutcome.State.DISCARDED);
        State state = state(child, gate, version, waiting);
        if (state == State.APPLIED && outcomes.stream().anyMatch(one -> one.version() == applied)) {
            state = State.FELL_BACK;
        }
        long next = Math.max(applied + 1, backlog.orElse(0));
        boolean isBehind = detailed && next <= version;
        // An upcaster may turn a stored type into one that the child takes, and this process may not have it.
        Predicate<String> mayTake = isBehind && state == State.EXCLUDED && hasLost(stream, child) ? _ -> true : takes;
        if (isBehind) {
            Set<Long> givenUp = outcomes.stream().map(EventOutcome::version).collect(Collectors.toSet());
            long first = next;
            next = skip(next, event -> !mayTake.test(event.type()) || givenUp.contains(event.version()));
            // A skipped event may be a child stream's own, to which the parent's filter does not apply.
            needsOlderEvents |= next > first
                    && first < routed.readFrom()
                    && !routed.versions().containsKey(stream.no());
        }
        if (detailed && child.isQueue()) {
            outcomes.addAll(store.eventOutcomes().itemStates(child.child(), routed.entityNo()));
        }
        Delivery delivery = new Delivery(child.child(), applied, state);
        String obstacle = detailed ? obstacle(stream, child, state == State.PENDING && next <= version, outcomes) : "";
        next = next <= version ? next : 0;
        deliveries.put(child.child(), new DeliveryTrace(delivery, child.isQueue(), next, outcomes, mayTake, obstacle));
        return state;
    }

    private String obstacle(Layout.Stream stream, Attachment child, boolean pending, List<EventOutcome> outcomes) {
        List<EventOutcome> items = outcomes.stream()
                .filter(one -> one.state() == EventOutcome.State.WAITING)
                .toList();
        if (!items.isEmpty()) {
            for (var paused : store.instanceControls().statuses(child.child(), Selection.PAUSED, SEARCH_LIMIT)) {
                if (paused.tenant().equals(entity.tenant())
                        && items.stream().anyMatch(item -> paused.instance().equals(item.instance()))) {
                    return "waits because the instance " + paused.instance() + " is paused";
                }
            }
        } else if (!pending) {
            return "";
        }
        places = places == null ? store.lag().read().places() : places;
        int partition = stream.partition(entity, layout.reading(child));
        return places.stream()
                .filter(place -> place.child().equals(child.child()) && (!pending || place.partition() == partition))
                .flatMap(place -> place.failure().stream())
                .filter(failure -> pending ? failure.current() : HandlerOutageStatusStore.isReport(failure))
                .map(failure -> "waits because the handler is failing: " + FailureText.firstLine(failure.cause()))
                .findAny()
                .orElse("");
    }

    /** Returns whether a child has lost events in the entity's partitions. */
    private boolean hasLost(Layout.Stream stream, Attachment child) {
        return IntStream.range(0, stream.setSizes().size())
                .mapToObj(set -> store.cursors().cursor(child, stream.partition(entity, stream.set(set))))
                .anyMatch(cursor -> cursor.counts().lost() > 0);
    }

    /** Returns the first version, from the given one on, that is not known to need no delivery. */
    private long skip(long from, Predicate<Event> needsNoDelivery) {
        long next = from;
        // Usually the first event ends the search.
        for (int limit : List.of(1, EVENT_LIMIT - 1)) {
            for (Event event : store.history()
                    .readEntity(entity, next - 1, limit, BYTE_LIMIT)
                    .events()) {
                if (event.version() != next || !needsNoDelivery.test(event)) {
                    return next;
                }
                next++;
            }
        }
        return next;
    }

    private Filter filter(Attachment child) {
        return filters.computeIfAbsent(
                child.declared(),
                name -> DeclaredFilter.parse(
                                store.filterHistories().currentFilter(name).filter())
                        .declarative());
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

    /** Returns the lowest unapplied version that the cursor has yet to pass, or 0 if the backlog is too long to tell. */
    private OptionalLong firstInBacklog(Layout.Stream stream, Attachment child, long applied) {
        for (int set = layout.reading(child).index(); set < stream.setSizes().size(); set++) {
            int partition = stream.partition(entity, stream.set(set));
            long position = store.cursors().cursor(child, partition).position();
            OptionalLong first = store.history()
                    .firstAhead(
                            new StreamPartition(stream.no(), partition),
                            position,
                            SEARCH_LIMIT,
                            routed.entityNo(),
                            applied);
            if (first.isPresent()) {
                return first;
            }
        }
        return OptionalLong.empty();
    }
}
