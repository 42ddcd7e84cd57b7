// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit;

import dev.fanout.Codec;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Payload;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Creates events for unit tests of projections, in the form that an engine delivers. */
public final class Events {

    private static final Codec CODEC = Codec.defaultCodec();

    private Events() {}

    /**
     * Creates an event.
     *
     * @param entity the entity
     * @param version the entity's version after this event
     * @param type the event type
     * @param payload the payload, encoded with Jackson 3; may be null
     * @return the event, whose id is derived from the entity and version
     */
    public static Event of(EntityRef entity, long version, String type, @Nullable Object payload) {
        return event(entity, version, type, payload, false);
    }

    /**
     * Creates a tombstone.
     *
     * @param entity the entity
     * @param version the entity's version after this event
     * @return the event, of type {@code <entity type>.deleted}
     */
    public static Event tombstone(EntityRef entity, long version) {
        return event(entity, version, entity.type() + ".deleted", null, true);
    }

    private static Event event(EntityRef entity, long version, String type, @Nullable Object payload, boolean deleted) {
        UUID id = UUID.nameUUIDFromBytes((entity + "@" + version).getBytes(StandardCharsets.UTF_8));
        Instant at = Instant.EPOCH.plusSeconds(version);
        return new Event(id, entity, version, type, Payload.of(CODEC.encode(payload), CODEC), Map.of(), at, deleted);
    }
}
