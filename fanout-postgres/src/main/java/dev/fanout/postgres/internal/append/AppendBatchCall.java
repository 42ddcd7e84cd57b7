// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.append;

import dev.fanout.AppendRefusedException;
import dev.fanout.postgres.internal.jdbc.HeaderJson;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import dev.fanout.spi.Appends.EntityAppend;
import dev.fanout.spi.Appends.NewEvent;
import dev.fanout.spi.Appends.Result;
import dev.fanout.spi.Appends.Route;
import java.sql.Connection;
import java.sql.PreparedStatement;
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
final class AppendBatchCall {

    /** Batches with more characters than this stream their text columns to the server. */
    private static final int LARGE = 1 << 20;

    /** PostgreSQL drops the connection at a message of 1 GiB. The rest is left for the other columns. */
    private static final long MAX_STREAMED_BYTES = 900L << 20;

    private final StoreContext storeContext;

    AppendBatchCall(StoreContext storeContext) {
        this.storeContext = storeContext;
    }

    private record Numbered<V>(int nth, V value) {}

    List<Result> run(Connection tx, List<EntityAppend> batch) throws SQLException {
        boolean large = isLarge(batch);
        try (PreparedStatement call = tx.prepareStatement(
                storeContext.statements().get(large ? "append/append-large-batch" : "append/append-batch"))) {
            TextColumns texts = new TextColumns(tx, call, large);
            bindAppends(tx, call, texts, batch);
            bindEvents(tx, call, texts, flatten(batch, EntityAppend::events));
            List<Numbered<Route>> routes = flatten(batch, SingleEntityAppendCall::routes);
            bindRoutes(tx, call, routes);
            SingleEntityAppendCall.bindWakes(
                    call,
                    18,
                    storeContext,
                    tx,
                    routes.stream().map(Numbered::value).toList());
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
        private final PreparedStatement call;
        private final boolean streamed;
        private long streamedBytes;

        TextColumns(Connection tx, PreparedStatement call, boolean streamed) {
            this.tx = tx;
            this.call = call;
            this.streamed = streamed;
        }

        <V> void bind(int at, List<V> rows, Function<V, @Nullable String> column) throws SQLException {
            if (!streamed) {
                AppendBatchCall.bind(tx, call, at, "text", rows, column);
                return;
            }
            TextArrayStream<V> literal = new TextArrayStream<>(rows, column);
            long length = literal.length();
            streamedBytes += length;
            if (streamedBytes > MAX_STREAMED_BYTES) {
                throw new AppendRefusedException("the batch is over the limit of " + MAX_STREAMED_BYTES
                        + " bytes for one PostgreSQL statement. Nothing was written: split it into smaller batches");
            }
            call.setBinaryStream(at, literal, (int) length);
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

    private static void bindAppends(Connection tx, PreparedStatement call, TextColumns texts, List<EntityAppend> batch)
            throws SQLException {
        texts.bind(1, batch, append -> append.entity().tenant());
        texts.bind(2, batch, append -> append.entity().type());
        texts.bind(3, batch, append -> append.entity().id());
        bind(tx, call, 4, "bigint", batch, append -> boxed(append.expecting()));
        bind(tx, call, 5, "bigint", batch, append -> boxed(append.sourceVersion()));
        texts.bind(6, batch, SingleEntityAppendCall::state);
        texts.bind(7, batch, append -> append.key().orElse(null));
    }

    private static void bindEvents(
            Connection tx, PreparedStatement call, TextColumns texts, List<Numbered<NewEvent>> events)
            throws SQLException {
        bind(tx, call, 8, "integer", events, Numbered::nth);
        bind(tx, call, 9, "uuid", events, event -> event.value().id());
        texts.bind(10, events, event -> event.value().type());
        texts.bind(11, events, event -> event.value().payload());
        texts.bind(12, events, event -> HeaderJson.encode(event.value().headers()));
        bind(tx, call, 13, "boolean", events, event -> event.value().deleted());
    }

    private static void bindRoutes(Connection tx, PreparedStatement call, List<Numbered<Route>> routes)
            throws SQLException {
        bind(tx, call, 14, "integer", routes, Numbered::nth);
        bind(tx, call, 15, "integer", routes, route -> route.value().lane());
        bind(tx, call, 16, "integer", routes, route -> route.value().stream());
        bind(tx, call, 17, "integer", routes, route -> OutboxPartition.of(route.value()));
    }

    private static <V> void bind(
            Connection tx, PreparedStatement call, int at, String type, List<V> values, Function<V, ?> part)
            throws SQLException {
        call.setArray(at, tx.createArrayOf(type, values.stream().map(part).toArray()));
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
