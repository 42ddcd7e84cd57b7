// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import dev.fanout.Status.Problem;
import java.util.List;
import java.util.Set;

/**
 * Records that an operator accepts an incomplete store. It is separate from {@code Lag.resolve}, which nodes also
 * call to replace or withdraw their own reports.
 */
public interface AcceptedLosses {

    /** Hides a problem until the next loss. Does nothing for a kind that cannot be accepted, or during a rebuild in place. */
    void accept(String kind, String subject);

    /** Returns whether an operator has accepted, for every child of a stream, that it lacks events of an entity type. */
    boolean acceptsUnrouted(int stream, String entityType);

    /**
     * Stores a stream's {@code events_not_routed} until it is resolved. Atomically keeps the stored report instead if that
     * has an entity type of the stream that the new one lacks.
     *
     * @return the entity types of the stream that are stored afterwards
     */
    List<String> reportUnrouted(Problem problem, Set<String> entityTypes);
}
