// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.internal.store.AttemptLimit;
import dev.fanout.internal.store.EventAttempts;
import dev.fanout.internal.store.Layout.Attachment;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Reads and ends the attempts that {@link ParkedTable} counts. */
record MemoryEventAttempts(MemoryDatabase database, NodeConnection connection) implements EventAttempts {

    @Override
    public Map<Long, Count> counts(Attachment attachment, List<Long> entities) {
        return connection.read(() -> {
            Map<Long, Count> counts = new HashMap<>();
            for (long entity : entities) {
                database.parked
                        .attempts(attachment, entity, database.clock.instant())
                        .ifPresent(count -> counts.put(entity, count));
            }
            return counts;
        });
    }

    @Override
    public void endAttempts(Attachment attachment, int partition, @Nullable Long entityNo, AttemptLimit limit) {
        connection.write(() -> {
            database.parked.endAttempts(attachment, partition, entityNo, limit);
            return limit;
        });
    }

    @Override
    public void storeLimit(Attachment attachment, AttemptLimit limit) {
        connection.write(() -> {
            database.parked.storeLimit(attachment, limit);
            return limit;
        });
    }

    @Override
    public Map<Integer, AttemptLimit> limits() {
        return connection.read(database.parked::limits);
    }
}
