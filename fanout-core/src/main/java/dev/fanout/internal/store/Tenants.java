// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import dev.fanout.Event;
import java.util.List;

/**
 * Reads published events by tenant. A stream that is partitioned by tenant numbers each tenant's events in the
 * transaction that publishes them ({@link Event#tenantSequence()}). It keeps each tenant's last event permanently, so
 * that no number is reused.
 */
public interface Tenants {

    /**
     * Reads a tenant's events in sequence order, in one statement.
     *
     * @param stream the number of a stream that is partitioned by tenant
     * @param tenant the tenant
     * @param after the sequence number to start after; 0 for all
     * @param limit the maximum number of events
     * @param bytes the maximum size of payloads and headers; the first event is always returned
     * @return contiguous events, starting at the first retained one after {@code after}, with the current incarnation;
     *     empty at the end
     * @throws UnreadableException if the result is too large to read at once
     */
    List<Event> read(int stream, String tenant, long after, int limit, long bytes);
}
