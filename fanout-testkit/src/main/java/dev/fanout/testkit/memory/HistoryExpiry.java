// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.internal.store.Pruning.Expired;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/** Implements one batch of {@link dev.fanout.internal.store.Pruning#expire}, within a transaction. */
final class HistoryExpiry {

    private final MemoryDatabase database;

    HistoryExpiry(MemoryDatabase database) {
        this.database = database;
    }

    Expired expire(Instant before, Set<Integer> needed, long after, int limit) {
        List<EventRow> examined = database.entities.inserted(after, limit);
        List<EventRow> expired = examined.stream()
                .filter(event -> event.occurredAt().isBefore(before))
                .toList();
        List<EventRow> superseded = expired.stream()
                .filter(event -> database.entities
                        .event(event.entity(), event.version() + 1)
                        .isPresent())
                .toList();
        Set<Integer> concerned = superseded.stream()
                .flatMap(event -> event.streams().stream())
                .filter(needed::contains)
                .collect(Collectors.toSet());
        Map<Long, Long> waiting = database.waiting();
        long oldestInTransit = database.oldestInTransit();
        long removed = 0;
        for (EventRow event : superseded) {
            if (Collections.disjoint(event.streams(), needed)
                    && event.version() < waiting.getOrDefault(event.entityNo(), Long.MAX_VALUE)
                    && database.entities
                            .event(event.entity(), event.version() - 1)
                            .isEmpty()) {
                if (event.seq() >= oldestInTransit) {
                    return new Expired(removed, event.seq() - 1, false, concerned);
                }
                database.entities.remove(event);
                database.rebuilds.pruned(event, before);
                removed++;
            }
        }
        boolean more = examined.size() == limit && EventRow.last(expired) == EventRow.last(examined);
        return new Expired(removed, Math.max(after, EventRow.last(expired)), more, concerned);
    }
}
