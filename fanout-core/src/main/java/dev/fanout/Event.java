// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.time.Instant;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;

/**
 * One immutable fact about one entity.
 *
 * @param id the event's own identity, the same at every delivery: what a store that can't compare versions
 *     deduplicates by
 * @param entity what changed
 * @param version the entity's version that this event made: dense from 1, in the order in which the transactions of
 *     the entity committed
 * @param type what happened, a declared string such as {@code asset.renamed}
 * @param payload the facts, as JSON
 * @param headers text beside the facts (trace context, causation); never null, may be empty
 * @param occurredAt the database's clock when the event was appended; for people, never for order
 * @param deleted whether this is a tombstone: the entity is gone as of this version. A store that compares versions
 *     keeps the tombstone's for as long as a delayed write could still arrive
 * @param incarnation which life of the database delivers it, from 0: a new one begins when committed transactions may have
 *     been lost (a backup was restored, a standby promoted); it is in the high bits of {@link #gateVersion()}
 * @param tenantSequence the event's number among those of its tenant in the stream that delivers it, from 1 and without gaps; 0
 *     where the stream is not partitioned by tenant, in a rebuild, and for a queue item that has waited longer than
 *     the stream's retention
 * @param replayed whether it comes again because of a rebuild: what can't be taken back (a mail, a payment) was done when it was new,
 *     and is not to be done again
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
     * An event of a database that never was restored.
     *
     * @param id the event's own identity
     * @param entity what changed
     * @param version the entity's version that this event made
     * @param type what happened
     * @param payload the facts
     * @param headers text beside the facts
     * @param occurredAt the database's clock when the event was appended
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
     * Returns the event as another life of the database delivers it.
     *
     * @param number the incarnation
     * @return the event
     */
    public Event in(int number) {
        return number == incarnation
                ? this
                : new Event(
                        id,
                        entity,
                        version,
                        type,
                        payload,
                        headers,
                        occurredAt,
                        deleted,
                        number,
                        tenantSequence,
                        replayed);
    }

    /**
     * Returns the event as a rebuild delivers it.
     *
     * @return the event, {@link #replayed()}
     */
    public Event asReplayed() {
        return new Event(
                id, entity, version, type, payload, headers, occurredAt, deleted, incarnation, tenantSequence, true);
    }

    /**
     * Returns the number that a foreign store compares to refuse older writes (external version, compare-and-set). It
     * grows with {@link #version()} for one entity and means nothing between entities. Compare by it rather than by
     * the version: after a restore of the primary, versions are given anew that a store may hold already, with what was lost;
     * the new ones compare higher. The version is in the low 48 bits, the incarnation above them.
     *
     * @return the number to compare, always positive
     */
    public long gateVersion() {
        return (long) incarnation << VERSION_BITS | version;
    }

    /**
     * Returns the version within a {@link #gateVersion()}.
     *
     * @param gateVersion what a store compares
     * @return the entity's version
     */
    public static long versionOf(long gateVersion) {
        return gateVersion & ((1L << VERSION_BITS) - 1);
    }
}
