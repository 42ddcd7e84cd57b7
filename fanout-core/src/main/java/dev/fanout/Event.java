// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;

/**
 * An immutable fact about one entity.
 *
 * @param id the event's unique id, the same in every delivery; a store that cannot compare versions can deduplicate by
 *     it
 * @param entity the entity that changed
 * @param version the entity's version after this event. Versions start at 1, have no gaps, and follow commit order
 * @param type the event type, such as {@code asset.renamed}
 * @param payload the event data, as JSON
 * @param headers metadata such as trace context or causation; may be empty
 * @param occurredAt the time of the append, by the database's clock; do not use it for ordering
 * @param deleted whether this is a tombstone, which deletes the entity at this version. A store that compares versions
 *     must keep the tombstone's version for as long as a delayed write can arrive
 * @param incarnation the database epoch at delivery. It starts at 0 and rises when commits may have been lost, after a
 *     restore or a standby promotion. It forms the high bits of {@link #gateVersion()}
 * @param tenantSequence the event's number among its tenant's events in the delivering stream, from 1 and without gaps.
 *     It is 0 if the stream is not partitioned by tenant, in a rebuild, and for a queue item that has waited longer
 *     than the stream's retention
 * @param replayed whether a rebuild or an audit's repair is delivering a past event, which may predate the child.
 *     If so, skip irreversible side effects such as emails
 *     or payments. fanout ignores timers and appends without an idempotency key. A parked event that has never succeeded
 *     is not a replay in a rebuild in place
 */
public record Event(
        UUID id,
        EntityRef entity,
        long version,
        String type,
        Payload payload,
        Map<String, String> headers,
        Instant occurredAt,
        boolean deleted,
        int incarnation,
        long tenantSequence,
        boolean replayed) {

    /** The header that holds an event's {@link #revision()} as a decimal number. */
    public static final String REVISION_HEADER = "fanout-revision";

    static final String ERASED_HEADER = "fanout-erased";

    private static final int VERSION_BITS = 48;

    /** Checks that nothing is null and copies the headers. */
    public Event {
        Objects.requireNonNull(id, "id");
        Objects.requireNonNull(entity, "entity");
        Objects.requireNonNull(type, "type");
        Objects.requireNonNull(payload, "payload");
        headers = Map.copyOf(headers);
        Objects.requireNonNull(occurredAt, "occurredAt");
    }

    /**
     * Creates an event with incarnation 0 and no tenant sequence that is not replayed.
     *
     * @param id the event's unique id
     * @param entity the entity that changed
     * @param version the entity's version after this event
     * @param type the event type
     * @param payload the event data
     * @param headers the metadata
     * @param occurredAt the time of the append, by the database's clock
     * @param deleted whether this is a tombstone
     */
    public Event(
            UUID id,
            EntityRef entity,
            long version,
            String type,
            Payload payload,
            Map<String, String> headers,
            Instant occurredAt,
            boolean deleted) {
        this(id, entity, version, type, payload, headers, occurredAt, deleted, 0, 0, false);
    }

    /**
     * Returns this event with the given incarnation.
     *
     * @param number the incarnation
     * @return the event
     */
    @CheckReturnValue
    public Event in(int number) {
        if (number == incarnation) {
            return this;
        }
        return new Event(
                id, entity, version, type, payload, headers, occurredAt, deleted, number, tenantSequence, replayed);
    }

    /**
     * Returns the revision of the payload's format, which {@link Upcaster}s raise.
     *
     * @return the value of the header {@link #REVISION_HEADER}, or 1 if there is none
     * @throws CodecException if the header is not a revision
     */
    public int revision() {
        String value = headers.get(REVISION_HEADER);
        int revision = value == null ? 1 : Revisions.parse(value);
        if (revision == 0) {
            throw new CodecException(
                    entity + " version " + version + " has an invalid header " + REVISION_HEADER + ": "
                            + Revisions.RULE,
                    null);
        }
        return revision;
    }

    /**
     * Returns whether this tombstone comes from {@link Fanout#erase}: it either replaces an erased event, or follows the
     * last of them. It reaches the children and queue instances that may hold the entity, whatever their filters. It has
     * the type {@code <entity type>.deleted} and the payload {@code null}. A deletion that the erasure has kept is no such
     * tombstone, but one follows it.
     *
     * @return whether the derived store must delete all that it holds of the entity
     */
    public boolean erased() {
        return deleted && "true".equals(headers.get(ERASED_HEADER));
    }

    /** {@return a copy of this event with {@link #replayed()} set} */
    @CheckReturnValue
    public Event asReplayed() {
        return new Event(
                id, entity, version, type, payload, headers, occurredAt, deleted, incarnation, tenantSequence, true);
    }

    /**
     * Returns this event without the headers that must stay in the application: those whose names start with {@code mdc-} or
     * {@code local-}, in any letter case. fanout's sinks and {@link AsyncSink} call this before they pass an event to a
     * function or send it. Call it in a projection of your own that forwards headers.
     *
     * @return the event with its other headers, including the trace context
     * @since 0.13.0
     */
    @CheckReturnValue
    public Event withoutLocalHeaders() {
        if (headers.keySet().stream().noneMatch(Event::isLocalHeader)) {
            return this;
        }
        Map<String, String> others = new HashMap<>(headers);
        others.keySet().removeIf(Event::isLocalHeader);
        return new Event(
                id, entity, version, type, payload, others, occurredAt, deleted, incarnation, tenantSequence, replayed);
    }

    private static boolean isLocalHeader(String name) {
        return name.regionMatches(true, 0, "mdc-", 0, 4) || name.regionMatches(true, 0, "local-", 0, 6);
    }

    /**
     * Returns the number that an external store compares to reject older writes, as an external version or in a
     * compare-and-set. It increases with {@link #version()} and is comparable only within one entity. The low 48 bits
     * hold the version, and the higher bits hold the incarnation.
     *
     * <p>Compare this number instead of the version. After the primary is restored, new events reuse the versions of
     * lost events that the store may still hold, but their gate versions are higher.
     *
     * @return the gate version, always positive
     */
    public long gateVersion() {
        return (long) incarnation << VERSION_BITS | version;
    }

    /**
     * Extracts the entity version from a {@link #gateVersion()}.
     *
     * @param gateVersion the gate version
     * @return the entity's version
     */
    public static long versionOf(long gateVersion) {
        return gateVersion & ((1L << VERSION_BITS) - 1);
    }
}
