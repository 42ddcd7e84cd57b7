// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.cursor;

import dev.fanout.internal.store.AttemptLimit;
import dev.fanout.internal.store.EventAttempts;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Reads and ends the attempts that {@code park-entities.sql} counts in {@code parked_entity}. */
public record PostgresEventAttempts(StoreContext context) implements EventAttempts {

    @Override
    public Map<Long, Count> counts(Attachment attachment, List<Long> entities) {
        return context.callByIndex("reading the attempts of parked events", "cursor/read-event-attempts", call -> {
            call.setLongs("entities", entities, Long::longValue).set("attachment", attachment.no());
            return call.results()
                    .toMap(
                            row -> row.getLong(7),
                            row -> new Count(
                                    row.getLong(1),
                                    row.getInt(2),
                                    row.getString(3),
                                    row.getBoolean(4),
                                    row.getString(5),
                                    Duration.ofMillis(row.getLong(6))));
        });
    }

    @Override
    public void endAttempts(Attachment attachment, int partition, @Nullable Long entityNo, AttemptLimit limit) {
        String name = limit.hasFallback() ? "cursor/start-fallbacks" : "cursor/end-retries";
        context.callByIndex("ending the attempts of parked events", name, call -> {
            call.set("attachment", attachment.no())
                    .set("partition", partition)
                    .set("first_entity", Objects.requireNonNullElse(entityNo, 0L))
                    .set("last_entity", Objects.requireNonNullElse(entityNo, Long.MAX_VALUE))
                    .set("calls", limit.calls());
            return call.execute();
        });
    }

    @Override
    public void storeLimit(Attachment attachment, AttemptLimit limit) {
        context.call("storing a limit of attempts", "cursor/store-attempt-limit", call -> {
            call.set("attachment", attachment.no())
                    .set("calls", limit.calls())
                    .set("has_fallback", limit.hasFallback());
            return call.execute();
        });
    }

    @Override
    public Map<Integer, AttemptLimit> limits() {
        return context.call(
                "reading the limits of attempts",
                "cursor/read-attempt-limits",
                call -> call.results()
                        .toMap(row -> row.getInt(1), row -> new AttemptLimit(row.getInt(2), row.getBoolean(3))));
    }
}
