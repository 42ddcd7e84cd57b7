// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import dev.fanout.EntityRef;
import dev.fanout.ParkedEntity;
import dev.fanout.internal.store.Layout.Attachment;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Searches and selects parked entities for operators. */
public interface ParkedSelections {

    /** A bound that excludes nothing, and that every store can represent. */
    Instant UNBOUNDED = Instant.parse("9999-01-01T00:00:00Z");

    /**
     * A parked entity and the first of its parked events.
     *
     * @param upTo the version of the last of these events; 0 if there are none
     * @param events their number
     * @param publishedAt the latest publication time among them
     */
    record Selected(long entityNo, Instant parkedAt, long upTo, long events, Instant publishedAt) {}

    /** Reads the database's clock. */
    Instant now();

    /** Pages like {@link Parked#page}. An empty text matches all; the id and the cause match substrings, ignoring case. */
    List<Map.Entry<Parked.Position, ParkedEntity>> search(
            Attachment attachment, String tenant, String id, String cause, Parked.Position after, int limit);

    /**
     * Reads, in one snapshot and by entity number, the entities that were parked up to a time, each with its events up to
     * the last one that was published up to another time.
     */
    List<Selected> select(
            Attachment attachment,
            @Nullable String causeKey,
            @Nullable EntityRef entity,
            Instant parkedUntil,
            Instant publishedUntil);

    /**
     * Stores a request like {@link Parked#request} for each entity that is still parked, which covers its versions up to
     * {@link Selected#upTo()}. Returns the number of entities.
     */
    long requestSelected(Attachment attachment, List<Selected> selected, Parked.Action action);
}
