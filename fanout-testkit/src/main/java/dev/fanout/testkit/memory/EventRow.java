// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.Appended;
import dev.fanout.Codec;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Payload;
import dev.fanout.internal.store.Appends;
import dev.fanout.internal.store.Appends.NewEvent;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A stored event, shared by all tables that refer to it. {@code seq} gives the insertion order. Only an erasure replaces the content. */
record EventRow(
        long seq,
        EntityRef entity,
        long entityNo,
        long version,
        AtomicReference<NewEvent> content,
        Instant occurredAt) {

    EventRow(long seq, EntityRef entity, long entityNo, long version, NewEvent facts, Instant occurredAt) {
        this(seq, entity, entityNo, version, new AtomicReference<>(facts), occurredAt);
    }

    NewEvent facts() {
        return Objects.requireNonNull(content.get());
    }

    Event event(Codec codec) {
        return event(codec, 0);
    }

    Event event(Codec codec, long tenantSequence) {
        return new Event(
                facts().id(),
                entity,
                version,
                facts().type(),
                Payload.of(facts().payload(), codec),
                facts().headers(),
                occurredAt,
                facts().deleted(),
                0,
                tenantSequence,
                false);
    }

    /** Returns the lowest version of each entity. */
    static Map<Long, Long> lowest(Stream<EventRow> events) {
        return events.collect(Collectors.toMap(EventRow::entityNo, EventRow::version, Math::min));
    }

    /** Returns the highest {@code seq}, or 0 if the list is empty. */
    static long last(List<EventRow> events) {
        return events.stream().mapToLong(EventRow::seq).max().orElse(0);
    }

    /** Returns the streams that the event was appended to. */
    Set<Integer> streams() {
        return facts().routes().stream().map(Appends.Route::stream).collect(Collectors.toSet());
    }

    Appended.Id id() {
        return new Appended.Id(facts().id(), version);
    }

    int size() {
        return facts().size();
    }
}
