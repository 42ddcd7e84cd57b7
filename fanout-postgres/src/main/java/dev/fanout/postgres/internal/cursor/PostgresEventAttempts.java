// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.cursor;

import dev.fanout.internal.store.AttemptLimit;
import dev.fanout.internal.store.EventAttempts;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.jdbc.internal.NamedStatement;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Reads and ends the attempts that {@code park-entities.sql} counts in {@code parked_entity}. */
public record PostgresEventAttempts(StoreContext context) implements EventAttempts {

    @Override
    public Map<Long, Count> counts(Attachment attachment, List<Long> entities) {
        return context.connectionRunner().autocommit("reading the attempts of parked events", connection -> {
            try (NamedStatement call =
                    context.statements().prepare(connection, "jdbc/plan-by-index", "cursor/read-event-attempts")) {
                call.setLongs("entities", entities, Long::longValue).set("attachment", attachment.no());
                return call
                        .results()
                        .skip(1)
                        .all(row -> Map.entry(
                                row.getLong(7),
                                new Count(
                                        row.getLong(1),
                                        row.getInt(2),
                                        row.getString(3),
                                        row.getBoolean(4),
                                        row.getString(5),
                                        Duration.ofMillis(row.getLong(6)))))
                        .stream()
                        .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
            }
        });
    }

    @Override
    public void endAttempts(Attachment attachment, int partition, @Nullable Long entityNo, AttemptLimit limit) {
        context.connectionRunner().autocommit("ending the attempts of parked events", connection -> {
            try (NamedStatement call = limit.hasFallback()
                    ? context.statements().prepare(connection, "jdbc/plan-by-index", "cursor/start-fallbacks")
                    : context.statements().prepare(connection, "jdbc/plan-by-index", "cursor/end-retries")) {
                call.set("attachment", attachment.no())
                        .set("partition", partition)
                        .set(
                                "first_entity",
                                Objects.requireNonNullElse(entityNo, 0L).longValue())
                        .set(
                                "last_entity",
                                Objects.requireNonNullElse(entityNo, Long.MAX_VALUE)
                                        .longValue())
                        .set("calls", limit.calls());
                return call.execute();
            }
        });
    }

    @Override
    public void storeLimit(Attachment attachment, AttemptLimit limit) {
        context.connectionRunner().autocommit("storing a limit of attempts", connection -> {
            try (NamedStatement call = context.statements().prepare(connection, "cursor/store-attempt-limit")) {
                call.set("attachment", attachment.no())
                        .set("calls", limit.calls())
                        .set("has_fallback", limit.hasFallback());
                return call.execute();
            }
        });
    }

    @Override
    public Map<Integer, AttemptLimit> limits() {
        return context.connectionRunner().autocommit("reading the limits of attempts", connection -> {
            try (NamedStatement call = context.statements().prepare(connection, "cursor/read-attempt-limits")) {
                return call
                        .results()
                        .all(row -> Map.entry(row.getInt(1), new AttemptLimit(row.getInt(2), row.getBoolean(3))))
                        .stream()
                        .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
            }
        });
    }
}
