// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.audit;

import dev.fanout.AuditSource;
import dev.fanout.AuditSource.Row;
import dev.fanout.AuditedStore;
import dev.fanout.DeliveryContext;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Payload;
import dev.fanout.internal.log.WithdrawnEvents;
import dev.fanout.internal.runtime.ContextCalls;
import dev.fanout.internal.runtime.SanitizingLogger;
import dev.fanout.internal.store.AuditRecords.EntityState;
import dev.fanout.internal.store.History;
import dev.fanout.internal.store.Withdrawals.Reader;
import dev.fanout.internal.topology.ChildFilter;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Computes the expected content of entities from a source's rows, from their events, or from both.
 *
 * <p>An event that the child has applied counts whatever the filters say now. If the filters reject the newest event, the
 * store keeps the last applied one. An erased entity has no entry, even if the source still has its row. Neither has a document that the
 * filters reject, unless the child is partial.
 */
final class Expectations {

    private static final SanitizingLogger LOG = SanitizingLogger.of(Expectations.class);

    private final AuditContext context;
    private final AuditedStore store;
    private final @Nullable Target target;
    private final @Nullable AuditSource source;
    private final WithdrawnEvents documents;
    private boolean warned;

    Expectations(AuditContext context, AuditedStore store, @Nullable Target target) {
        this.context = context;
        this.store = store;
        this.target = target;
        this.source = context.audit().source();
        this.documents = new WithdrawnEvents(context.store());
    }

    /** Reads the current expectations of distinct entities. */
    Map<EntityRef, Expected> read(List<EntityRef> entities) throws Exception {
        Map<EntityRef, EntityState> states = states(entities, true);
        return of(entities, states, rows(entities));
    }

    Map<EntityRef, EntityState> states(List<EntityRef> entities, boolean withEvents) {
        Map<EntityRef, EntityState> states = new HashMap<>();
        if (target != null && !entities.isEmpty()) {
            context.records()
                    .entities(target.scope(), entities, withEvents)
                    .forEach(state -> states.put(state.entity(), state));
        }
        return states;
    }

    Map<EntityRef, Row> rows(List<EntityRef> entities) throws Exception {
        Map<EntityRef, Row> rows = new HashMap<>();
        AuditSource from = source;
        if (from != null && !entities.isEmpty()) {
            context.call("AuditSource.read", () -> from.read(entities)).forEach(row -> rows.put(row.entity(), row));
        }
        return rows;
    }

    /** Computes expectations from what was read. The result has the order of the entities. */
    Map<EntityRef, Expected> of(List<EntityRef> entities, Map<EntityRef, EntityState> states, Map<EntityRef, Row> rows)
            throws Exception {
        Map<EntityRef, Long> behind = new HashMap<>();
        states.values().stream()
                .filter(state -> state.gate() > 0 && state.gate() < state.version())
                .forEach(state -> behind.put(state.entity(), state.gate()));
        List<Event> events =
                new ArrayList<>(behind.isEmpty() ? List.of() : context.records().events(behind));
        List<Long> documentNumbers = new ArrayList<>();
        for (EntityState state : states.values()) {
            Event newest = state.newest();
            if (newest != null && state.gate() >= state.version()) {
                events.add(newest);
            }
            if (newest != null && isFiltered() && documents.isDocument(newest)) {
                documentNumbers.add(state.no());
            }
        }
        Map<EntityRef, Event> received = new HashMap<>();
        Set<Long> mirrored = new HashSet<>();
        if (target != null) {
            documents.of(Reader.of(target.child()), events).forEach(event -> received.put(event.entity(), event));
            if (!documentNumbers.isEmpty()) {
                mirrored.addAll(
                        documents.stored().held(target.child(), documentNumbers).keySet());
            }
        }
        return context.call("the comparison", () -> {
            Map<EntityRef, Expected> expected = new LinkedHashMap<>();
            for (EntityRef entity : entities) {
                EntityState state = states.get(entity);
                boolean isMirrored = state != null && mirrored.contains(state.no());
                try {
                    expected.put(entity, of(entity, state, received.get(entity), rows.get(entity), isMirrored));
                } catch (InterruptedException timeout) {
                    throw timeout;
                } catch (Exception | AssertionError failure) {
                    warnOnce(entity, failure);
                    expected.put(entity, Expected.unknown(state));
                }
            }
            return expected;
        });
    }

    /** Returns whether the path has a filter, and this process knows all of its filters. */
    private boolean isFiltered() {
        ChildFilter filter = target == null ? null : target.filter();
        return filter != null && !filter.acceptsAll();
    }

    private Expected of(
            EntityRef entity,
            @Nullable EntityState state,
            @Nullable Event applied,
            @Nullable Row row,
            boolean isMirrored)
            throws Exception {
        Event newest = state == null ? null : state.newest();
        if (newest != null && newest.erased()) {
            return new Expected(true, null, newest, newest.version(), false, state);
        }
        if (source == null) {
            boolean mayBePruned = state == null && entity.id().startsWith(History.GENERATED_ID_PREFIX);
            return mayBePruned ? Expected.unknown(null) : ofEvents(state, applied, isMirrored);
        }
        String value = row == null ? null : row.value();
        // A tombstone that a history window has removed may have been an erasure.
        boolean mayBeErased = state != null && state.deleted() && state.pruned();
        if (row != null && (value == null || mayBeErased)) {
            return Expected.unknown(state);
        }
        long gate = state == null ? 0 : state.gate();
        if (!source.isPayload()) {
            return new Expected(true, value, upcast(applied), gate, false, state);
        }
        Event current = newest == null || newest.deleted() ? null : upcast(newest);
        if (value == null) {
            return state == null || state.deleted()
                    ? ofEvents(state, applied, isMirrored)
                    : new Expected(true, null, upcast(applied), gate, true, state);
        }
        if (current != null
                && ContentDiff.fields(value, current.payload().json()).isEmpty()) {
            return ofEvents(state, applied, isMirrored);
        }
        Event published = asEvent(entity, value, current);
        boolean passes = passes(published, gate);
        return passes || isMirrored
                ? new Expected(true, passes ? content(published) : null, upcast(applied), gate, true, state)
                : ofEvents(state, applied, isMirrored);
    }

    /** {@code isMirrored} says that the entity is a document, which the store holds only while it passes the filters. */
    private Expected ofEvents(@Nullable EntityState state, @Nullable Event applied, boolean isMirrored)
            throws Exception {
        if (state == null) {
            return Expected.NOTHING;
        }
        Event document = isMirrored ? upcast(state.newest()) : null;
        if (document != null && (document.deleted() || !passes(document, state.gate()))) {
            Event deletion = document.deleted() ? document : documents.stored().deletion(document);
            return new Expected(true, null, deletion, deletion.version(), false, state);
        }
        Event newest = state.routed() && state.gate() < state.version() ? upcast(state.newest()) : null;
        Event event = newest != null && passes(newest, state.gate()) ? newest : upcast(applied);
        if (event != null) {
            // A document that a repair only writes has no gate, so the child would get no deletion for it.
            boolean needsEvent = isMirrored && event.version() > state.gate();
            return new Expected(
                    true, event.deleted() ? null : content(event), event, event.version(), needsEvent, state);
        }
        // A history window removes gates with their events, so a missing gate does not always mean that nothing was
        // applied.
        boolean isDeleted = state.deleted() && (state.gate() >= state.version() || state.pruned());
        return isDeleted || (state.gate() == 0 && !state.pruned() && !state.expired())
                ? new Expected(true, null, null, state.gate(), false, state)
                : Expected.unknown(state);
    }

    /** Without all filters of the path, an entity counts as passing if the child has received it before. */
    private boolean passes(Event event, long gate) {
        if (target == null) {
            return true;
        }
        ChildFilter filter = target.filter();
        return filter == null ? gate > 0 && event.version() <= gate : filter.test(event);
    }

    /** Returns the event that would publish a row. It must be the same on each call, or no difference is confirmed. */
    private Event asEvent(EntityRef entity, String value, @Nullable Event like) {
        Payload payload = Payload.of(value, context.config().codec());
        return like == null
                ? new Event(
                        new UUID(0, 0), entity, 1, entity.type() + ".saved", payload, Map.of(), Instant.EPOCH, false)
                : new Event(
                        like.id(),
                        entity,
                        like.version(),
                        like.type(),
                        payload,
                        like.headers(),
                        like.occurredAt(),
                        false);
    }

    private @Nullable Event upcast(@Nullable Event stored) {
        return stored == null ? null : context.config().upcasters().upcast(stored);
    }

    private @Nullable String content(Event event) throws Exception {
        DeliveryContext tenants = target == null
                ? null
                : context.config().deliveryContext(context.audit().name());
        return ContextCalls.callFor(tenants, event.entity().tenant(), () -> store.content(event));
    }

    /** Logs only the exception's class, because its message may quote the payload. */
    private void warnOnce(EntityRef entity, Throwable failure) {
        if (!warned) {
            warned = true;
            LOG.warn(
                    "audit={} skips entity={} and others whose expected content cannot be computed cause={}",
                    context.audit().name(),
                    entity,
                    failure.getClass().getName());
        }
    }
}
