// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.append;

import dev.fanout.internal.store.Appends.EntityAppend;
import dev.fanout.internal.store.Appends.NewEvent;
import dev.fanout.internal.store.Appends.Route;
import dev.fanout.jdbc.internal.NamedStatement;
import dev.fanout.postgres.internal.jdbc.HeaderJson;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Types;
import java.util.List;
import java.util.OptionalLong;

/**
 * The fast path for one event with one route and no idempotency key. Its single statement takes a sixth less server
 * time than the append function. On a conflict it writes nothing and gives no reason; {@link SingleEntityAppendCall} then calls the
 * function to get one.
 */
record FastPathAppendCall(StoreContext storeContext) {

    static boolean supports(EntityAppend append, List<Route> routes) {
        return append.events().size() == 1 && routes.size() == 1 && append.key().isEmpty();
    }

    /** Returns the version written, or empty if nothing was written. */
    OptionalLong run(Connection tx, EntityAppend append, Route route) throws SQLException {
        boolean mustExist = append.expecting().isPresent() && append.expecting().getAsLong() > 0;
        try (NamedStatement call =
                storeContext.prepare(tx, mustExist ? "append/append-expected" : "append/append-one")) {
            bindEntity(call, append);
            if (mustExist) {
                SingleEntityAppendCall.bindLong(call, "expected_version", append.expecting());
            } else {
                call.set("must_be_new", append.expecting().isPresent());
            }
            bindEvent(call, append.events().getFirst(), route);
            SingleEntityAppendCall.bindWake(call, storeContext, tx, route.lane());
            try (ResultSet row = call.executeQuery()) {
                return row.next() ? OptionalLong.of(row.getLong(1)) : OptionalLong.empty();
            }
        }
    }

    /** Binds JSON as an untyped parameter, so that the server parses it directly as jsonb. */
    private static void bindEntity(NamedStatement call, EntityAppend append) throws SQLException {
        call.set("tenant", append.entity().tenant())
                .set("type", append.entity().type())
                .set("id", append.entity().id())
                .set("state", SingleEntityAppendCall.state(append), Types.OTHER);
        SingleEntityAppendCall.bindLong(call, "source_version", append.sourceVersion());
    }

    private static void bindEvent(NamedStatement call, NewEvent event, Route route) throws SQLException {
        call.set("event_id", event.id())
                .set("size", event.size())
                .set("event_type", event.type())
                .set("deleted", event.deleted())
                .set("payload", event.payload(), Types.OTHER)
                .set("headers", HeaderJson.encode(event.headers()), Types.OTHER)
                .set("lane", route.lane())
                .set("stream", route.stream())
                .set("partition", OutboxPartition.of(route));
    }
}
