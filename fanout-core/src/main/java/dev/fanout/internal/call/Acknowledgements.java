// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.call;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Outcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the acknowledgements that a sink received behind a batch's first failure. The engine delivers those events again,
 * and the sink then answers without sending them. Thread-safe.
 *
 * <p>The engine cannot settle such events itself: a projection that wraps the sink may rely on their redelivery. The sink
 * cannot own this memory either, because it may serve several children and outlives a rebuild. Each partition's worker
 * therefore has one instance. Losing an entry costs only a repeat.
 */
public final class Acknowledgements {

    private static final ScopedValue<Acknowledgements> CURRENT = ScopedValue.newInstance();
    private static final int MAX_ENTITIES = 8_192;

    /** Equal to {@link Outcome#applied()}, and recognized by identity. */
    private static final Outcome APPLIED_EARLIER = new Outcome.Done();

    /** Sends events to a store or broker. */
    @FunctionalInterface
    public interface Sender<X extends Exception> {

        /** Returns the outcomes by index, also behind a failure. An unanswered event's outcome is null or missing. */
        List<? extends @Nullable Outcome> send(List<Event> events) throws X;
    }

    private record Key(Object sink, EntityRef entity) {}

    /** The hash distinguishes an erased or transformed event from its original, without retaining the payload. */
    private record EventKey(UUID id, long gateVersion, int hash) {

        EventKey(Event event) {
            this(event.id(), event.gateVersion(), event.hashCode());
        }
    }

    /** Oldest first. Guarded by this. */
    private final SequencedMap<Key, Map<EventKey, Outcome>> kept = new LinkedHashMap<>();

    /** Runs a projection, and lets the sinks that it calls on this thread use this instance. */
    public <R> R call(Callable<R> projection) throws Exception {
        return ScopedValue.where(CURRENT, this).call(projection::call);
    }

    /**
     * Sends the events that are not yet acknowledged. Outside a delivery, sends all.
     *
     * @param sink distinguishes the sinks that one projection calls
     * @return the outcomes up to and including the first that is no acknowledgement
     */
    public static <X extends Exception> List<Outcome> sendUnacknowledged(
            Object sink, List<Event> batch, Sender<X> sender) throws X {
        return (CURRENT.isBound() ? CURRENT.get() : new Acknowledgements()).send(sink, batch, sender);
    }

    /** Returns whether the outcome stems from an earlier call, and so does not show that the target is up. */
    @SuppressWarnings("ReferenceEquality")
    public static boolean isEarlier(Outcome outcome) {
        return outcome == APPLIED_EARLIER;
    }

    private <X extends Exception> List<Outcome> send(Object sink, List<Event> batch, Sender<X> sender) throws X {
        @Nullable Outcome[] outcomes = new Outcome[batch.size()];
        List<Event> unsent = recall(sink, batch, outcomes);
        if (!unsent.isEmpty()) {
            List<? extends @Nullable Outcome> answers = sender.send(unsent);
            for (int i = 0, next = 0; i < outcomes.length && next < answers.size(); i++) {
                if (outcomes[i] == null) {
                    outcomes[i] = answers.get(next++);
                }
            }
        }
        List<Outcome> prefix = new ArrayList<>(outcomes.length);
        int acknowledged = 0;
        for (Outcome outcome : outcomes) {
            // The engine would count a missing outcome as a failure of its event.
            prefix.add(outcome == null ? Outcome.retry(Duration.ZERO) : outcome);
            if (outcome == null || !outcome.acknowledged()) {
                break;
            }
            acknowledged++;
        }
        forget(sink, batch.subList(0, acknowledged));
        keep(sink, batch, outcomes, acknowledged);
        return prefix;
    }

    /** Fills in the kept outcomes, and returns the other events. */
    private synchronized List<Event> recall(Object sink, List<Event> batch, @Nullable Outcome[] outcomes) {
        if (kept.isEmpty()) {
            return batch;
        }
        List<Event> unsent = new ArrayList<>();
        for (int i = 0; i < outcomes.length; i++) {
            Event event = batch.get(i);
            Key key = new Key(sink, event.entity());
            Map<EventKey, Outcome> ofEntity = kept.get(key);
            if (ofEntity != null) {
                outcomes[i] = ofEntity.get(new EventKey(event));
            }
            if (outcomes[i] == null) {
                // The entity's later events MUST follow this one again, even if another call delivers them.
                kept.remove(key);
                unsent.add(event);
            }
        }
        return unsent;
    }

    /** Also drops the older events, which a latest-only child never delivers again. */
    private synchronized void forget(Object sink, List<Event> reported) {
        for (int i = 0; i < reported.size() && !kept.isEmpty(); i++) {
            Event event = reported.get(i);
            kept.computeIfPresent(new Key(sink, event.entity()), (key, ofEntity) -> {
                ofEntity.keySet().removeIf(one -> one.gateVersion() <= event.gateVersion());
                return ofEntity.isEmpty() ? null : ofEntity;
            });
        }
    }

    /** An event that overtook an unacknowledged one of its entity MUST be sent again, so that it arrives last. */
    private synchronized void keep(Object sink, List<Event> batch, @Nullable Outcome[] outcomes, int from) {
        int end = outcomes.length;
        // A rate limit charges for each event that is read from the batch.
        while (end > from && outcomes[end - 1] == null) {
            end--;
        }
        Set<EntityRef> failed = new HashSet<>();
        for (int i = from; i < end; i++) {
            Event event = batch.get(i);
            Outcome outcome = outcomes[i];
            if (outcome == null || !outcome.acknowledged()) {
                failed.add(event.entity());
            } else if (!failed.contains(event.entity())) {
                kept.computeIfAbsent(new Key(sink, event.entity()), key -> new HashMap<>())
                        .put(new EventKey(event), outcome instanceof Outcome.Done ? APPLIED_EARLIER : outcome);
            }
        }
        while (kept.size() > MAX_ENTITIES) {
            kept.pollFirstEntry();
        }
    }
}
