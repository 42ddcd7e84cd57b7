// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.append;

import dev.fanout.AppendRefusedException;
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
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Calls the database's batch append function. Appends, events and routes are bound as one array per column. Events and
 * routes refer to their append by its 1-based index in the batch.
 */
record AppendBatchCall(StoreContext storeContext) {

    /** Batches with more characters than this stream their text columns to the server. */
    private static final int LARGE = 1 << 20;

    /** PostgreSQL drops the connection at a message of 1 GiB. The rest is left for the other columns. */
    private static final long MAX_STREAMED_BYTES = 900L << 20;

    private record Numbered<V>(int nth, V value) {}

    List<Result> run(Connection tx, List<EntityAppend> batch) throws SQLException {
        boolean large = isLarge(batch);
        try (NamedStatement call =
                storeContext.prepare(tx, large ? "append/append-large-batch" : "append/append-batch")) {
            TextColumns texts = new TextColumns(tx, call, large);
            bindAppends(tx, call, texts, batch);
            bindEvents(tx, call, texts, flatten(batch, EntityAppend::events));
            List<Numbered<Route>> routes = flatten(batch, SingleEntityAppendCall::routes);
            bindRoutes(tx, call, routes);
            SingleEntityAppendCall.bindWakes(
                    call, storeContext, tx, routes.stream().map(Numbered::value).toList());
            try (ResultSet rows = call.executeQuery()) {
                return readResults(batch, rows);
            }
        }
    }

    /** Returns whether the driver's copies of the batch would take a significant amount of heap. */
    static boolean isLarge(List<EntityAppend> batch) {
        long characters = 0;
        for (EntityAppend append : batch) {
            characters +=
                    append.entity().id().length() + append.state().orElse("").length();
            for (NewEvent event : append.events()) {
                characters += event.type().length() + event.payload().length() + NewEvent.size(event.headers());
            }
            if (characters > LARGE) {
                return true;
            }
        }
        return false;
    }

    /** Binds the text columns of one call, as arrays or as streams. */
    private static final class TextColumns {
        private final Connection tx;
        private final NamedStatement call;
        private final boolean streamed;
        private long streamedBytes;

        TextColumns(Connection tx, NamedStatement call, boolean streamed) {
            this.tx = tx;
            this.call = call;
            this.streamed = streamed;
        }

        <V> void bind(String name, List<V> rows, Function<V, @Nullable String> column) throws SQLException {
            if (!streamed) {
                AppendBatchCall.bind(tx, call, name, "text", rows, column);
                return;
            }
            TextArrayStream<V> literal = new TextArrayStream<>(rows, column);
            long length = literal.length();
            streamedBytes += length;
            if (streamedBytes > MAX_STREAMED_BYTES) {
                throw new AppendRefusedException("the batch is over the limit of " + MAX_STREAMED_BYTES
                        + " bytes for one PostgreSQL statement. Nothing was written: split it into smaller batches");
            }
            call.setStream(name, literal, (int) length);
        }
    }

    private static <V> List<Numbered<V>> flatten(List<EntityAppend> batch, Function<EntityAppend, List<V>> part) {
        List<Numbered<V>> all = new ArrayList<>();
        for (int i = 0; i < batch.size(); i++) {
            for (V value : part.apply(batch.get(i))) {
                all.add(new Numbered<>(i + 1, value));
            }
        }
        return all;
    }

    private static void bindAppends(Connection tx, NamedStatement call, TextColumns texts, List<EntityAppend> batch)
            throws SQLException {
        texts.bind("tenants", batch, append -> append.entity().tenant());
        texts.bind("types", batch, append -> append.entity().type());
        texts.bind("ids", batch, append -> append.entity().id());
        bind(tx, call, "expected_versions", "bigint", batch, append -> boxed(append.expecting()));
        bind(tx, call, "source_versions", "bigint", batch, append -> boxed(append.sourceVersion()));
        texts.bind("states", batch, SingleEntityAppendCall::state);
        texts.bind("keys", batch, append -> append.key().orElse(null));
    }

    private static void bindEvents(
            Connection tx, NamedStatement call, TextColumns texts, List<Numbered<NewEvent>> events)
            throws SQLException {
        bind(tx, call, "event_appends", "integer", events, Numbered::nth);
        bind(tx, call, "event_ids", "uuid", events, event -> event.value().id());
        texts.bind("event_types", events, event -> event.value().type());
        texts.bind("payloads", events, event -> event.value().payload());
        texts.bind("headers", events, event -> HeaderJson.encode(event.value().headers()));
        bind(tx, call, "tombstones", "boolean", events, event -> event.value().deleted());
    }

    private static void bindRoutes(Connection tx, NamedStatement call, List<Numbered<Route>> routes)
            throws SQLException {
        bind(tx, call, "route_appends", "integer", routes, Numbered::nth);
        bind(tx, call, "lanes", "integer", routes, route -> route.value().lane());
        bind(tx, call, "streams", "integer", routes, route -> route.value().stream());
        bind(tx, call, "partitions", "integer", routes, route -> OutboxPartition.of(route.value()));
    }

    private static <V> void bind(
            Connection tx, NamedStatement call, String name, String type, List<V> values, Function<V, ?> part)
            throws SQLException {
        call.set(name, tx.createArrayOf(type, values.stream().map(part).toArray()));
    }

    private static @Nullable Long boxed(OptionalLong value) {
        return value.isPresent() ? value.getAsLong() : null;
    }

    /**
     * Reads all rows before returning a result, because a conflict is the last row and invalidates the earlier ones.
     */
    private static List<Result> readResults(List<EntityAppend> batch, ResultSet rows) throws SQLException {
        Result[] results = new Result[batch.size()];
        while (rows.next()) {
            int nth = rows.getInt("nth") - 1;
            results[nth] = SingleEntityAppendCall.readResult(batch.get(nth), rows);
        }
        return List.copyOf(Arrays.asList(results));
    }
}
