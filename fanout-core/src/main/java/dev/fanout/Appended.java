// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;

/**
 * The result of one append. The events exist once the transaction commits, unless the append was {@linkplain #ignored() ignored}.
 *
 * @param entity the target entity
 * @param events the events in order, at least one
 * @param streams the streams that the events go to; empty for history only. For a repeated append, the streams of the
 *     earlier append that this process declares
 * @param repeated whether the idempotency key was already used; if so, nothing was written and these are the earlier
 *     append's events
 */
public record Appended(EntityRef entity, List<Id> events, Set<String> streams, boolean repeated) {

    /**
     * Identifies one appended event.
     *
     * @param event the event's id
     * @param version the entity's version after the event
     */
    public record Id(UUID event, long version) {

        /** Checks that the event id is not null. */
        public Id {
            Objects.requireNonNull(event, "event");
        }
    }

    /** Checks that there is at least one event, and copies the list. */
    public Appended {
        Objects.requireNonNull(entity, "entity");
        events = List.copyOf(events);
        streams = Set.copyOf(streams);
        if (events.isEmpty()) {
            throw new IllegalArgumentException("an append has at least one event");
        }
    }

    /**
     * Returns whether nothing was written, because the caller was applying a {@linkplain Event#replayed() replayed} event.
     * The events then have version 0, ids that no stored event has, and no streams. Waiting for them returns
     * {@link Applied#FILTERED} at once.
     *
     * @return whether the append was ignored
     * @since 0.13.0
     */
    public boolean ignored() {
        return version() == 0;
    }

    /** {@return the entity's version after the append, which the next append should expect} */
    public long version() {
        return last().version();
    }

    /**
     * Returns the last event. A child that has applied it has applied the whole append.
     *
     * @return the last event's id and version
     */
    public Id last() {
        return events.getLast();
    }

    /**
     * Returns a token that identifies this append, for a client to send with later {@linkplain Reads reads}. It
     * contains only letters, digits, '-' and '_', so it fits in a header, cookie or URL. Its length is about 40
     * characters (65 for several events) plus 4/3 of the length of the tenant, type, id and stream names. The token
     * grants no access, but those names can be decoded from it.
     *
     * @return the token, which is always the same for the same append
     */
    public String token() {
        return Tokens.of(this);
    }
}
