// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.append;

import dev.fanout.EntityRef;
import dev.fanout.internal.store.Appends.EntityAppend;
import dev.fanout.internal.store.Appends.NewEvent;
import dev.fanout.internal.store.Appends.Result;
import dev.fanout.internal.store.Appends.Route;
import dev.fanout.jdbc.internal.NamedStatement;
import dev.fanout.postgres.internal.jdbc.HeaderJson;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Appends one event to each of many distinct entities with a set-based statement. {@link AppendBatchCall} handles all
 * other batches, at three or four statements per entity.
 */
record DistinctBatchCall(StoreContext storeContext) {

    /** A smaller batch does not repay the statement's planning and set-up. */
    private static final int MIN_SIZE = 16;

    static boolean supports(List<EntityAppend> batch) {
        if (batch.size() < MIN_SIZE) {
            return false;
        }
        Set<EntityRef> entities = new HashSet<>();
        for (EntityAppend append : batch) {
            if (!FastPathAppendCall.supports(append, append.events().getFirst().routes())
                    || append.expecting().isPresent()
                    || append.sourceVersion().isPresent()
                    || !entities.add(append.entity())) {
                return false;
            }
        }
        return !AppendBatchCall.isLarge(batch);
    }

    List<Result> run(Connection tx, List<EntityAppend> batch) throws SQLException {
        List<NewEvent> events =
                batch.stream().map(append -> append.events().getFirst()).toList();
        List<Route> routes =
                events.stream().map(event -> event.routes().getFirst()).toList();
        try (NamedStatement call = storeContext.prepare(tx, "append/append-distinct-batch")) {
            bindTexts(tx, call, "tenants", batch, append -> append.entity().tenant());
            bindTexts(tx, call, "types", batch, append -> append.entity().type());
            bindTexts(tx, call, "ids", batch, append -> append.entity().id());
            bindTexts(tx, call, "states", batch, SingleEntityAppendCall::state);
            bindTexts(tx, call, "event_ids", events, event -> event.id().toString());
            bindTexts(tx, call, "event_types", events, NewEvent::type);
            bindTexts(tx, call, "payloads", events, NewEvent::payload);
            bindTexts(tx, call, "headers", events, event -> HeaderJson.encode(event.headers()));
            call.set(
                    "tombstones",
                    tx.createArrayOf(
                            "boolean", events.stream().map(NewEvent::deleted).toArray(Boolean[]::new)));
            call.setInts("lanes", routes, Route::lane);
            call.setInts("streams", routes, Route::stream);
            call.setInts("partitions", routes, OutboxPartition::of);
            SingleEntityAppendCall.bindWakes(call, storeContext, tx, routes);
            try (ResultSet row = call.executeQuery()) {
                row.next();
                return Arrays.stream((Long[]) row.getArray(1).getArray())
                        .<Result>map(Result.Written::new)
                        .toList();
            }
        }
    }

    /** The driver sends a {@code String[]} in binary, so neither side escapes or parses the elements. */
    private static <V> void bindTexts(
            Connection tx, NamedStatement call, String name, List<V> rows, Function<V, @Nullable String> column)
            throws SQLException {
        call.set(name, tx.createArrayOf("text", rows.stream().map(column).toArray(String[]::new)));
    }
}
