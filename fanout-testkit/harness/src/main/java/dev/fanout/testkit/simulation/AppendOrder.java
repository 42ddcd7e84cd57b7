// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.Appended;
import dev.fanout.EntityRef;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The partial order of committed events, from the application's calls alone. Uses no position or sequence of the store. */
final class AppendOrder {

    private final Map<UUID, Long> appendTimes = new HashMap<>();
    private final Map<UUID, Committed> byId = new HashMap<>();
    private final List<Committed> events = new ArrayList<>();
    private long time;

    /** An event with its index in commit order. The times are logical, and a transaction's events share a commit time. */
    record Committed(
            int index, EntityRef entity, long version, Set<String> streams, long appendedAt, long committedAt) {

        boolean precedes(Committed other) {
            return (committedAt < other.appendedAt
                            || (committedAt == other.committedAt && appendedAt < other.appendedAt))
                    && entity.tenant().equals(other.entity.tenant())
                    && streams.equals(other.streams);
        }

        @Override
        public String toString() {
            return entity + " v" + version;
        }
    }

    /** Records an append of an open transaction. The appends of a batch must arrive in the caller's order. */
    void appended(Appended append) {
        append.events().forEach(id -> appendTimes.put(id.event(), ++time));
    }

    /**
     * Records a commit. Timers and erasures report only their commits, in any order, so those between two steps of the
     * application get the same time.
     */
    void committed(List<Appended> appends) {
        boolean isTimed = appendTimes.containsKey(appends.get(0).last().event());
        long now = isTimed ? ++time : time;
        for (Appended append : appends) {
            for (Appended.Id id : append.events()) {
                long appendedAt = appendTimes.getOrDefault(id.event(), now);
                Committed event =
                        new Committed(events.size(), append.entity(), id.version(), append.streams(), appendedAt, now);
                events.add(event);
                byId.put(id.event(), event);
            }
        }
        time += isTimed ? 1 : 0;
    }

    @Nullable
    Committed find(UUID id) {
        return byId.get(id);
    }

    Committed get(int index) {
        return events.get(index);
    }
}
