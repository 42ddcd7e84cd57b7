// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.append;

import dev.fanout.Appended;
import dev.fanout.VersionConflictException;
import dev.fanout.WakeMode;
import dev.fanout.internal.store.Appends.EntityAppend;
import dev.fanout.internal.store.Appends.NewEvent;
import dev.fanout.internal.store.Appends.Result;
import dev.fanout.internal.store.Appends.Route;
import dev.fanout.jdbc.internal.NamedStatement;
import dev.fanout.jdbc.internal.Parameters;
import dev.fanout.postgres.internal.jdbc.HeaderJson;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Types;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Appends to one entity. Tries the single-statement fast path ({@link FastPathAppendCall}) if the append qualifies. Calls
 * the database's append function otherwise, or if the fast path wrote nothing.
 */
public final class SingleEntityAppendCall {

    private final StoreContext storeContext;
    private final FastPathAppendCall fastPath;

    SingleEntityAppendCall(StoreContext storeContext) {
        this.storeContext = storeContext;
        this.fastPath = new FastPathAppendCall(storeContext);
    }

    Result run(Connection tx, EntityAppend append) throws SQLException {
        List<Route> routes = routes(append);
        if (FastPathAppendCall.supports(append, routes)) {
            OptionalLong version = fastPath.run(tx, append, routes.getFirst());
            if (version.isPresent()) {
                return new Result.Written(version.getAsLong());
            }
        }
        return runFunction(tx, append, routes);
    }

    private Result runFunction(Connection tx, EntityAppend append, List<Route> routes) throws SQLException {
        try (NamedStatement call = storeContext.prepare(tx, "append/append")) {
            bindEntity(call, append);
            bindFirst(call, append.events().getFirst(), routes);
            bindWakes(call, storeContext, tx, routes);
            bindMore(tx, call, append.events());
            return call.results().one(row -> readResult(append, row));
        }
    }

    private static void bindEntity(NamedStatement call, EntityAppend append) throws SQLException {
        call.set("tenant", append.entity().tenant());
        call.set("type", append.entity().type());
        call.set("id", append.entity().id());
        bindLong(call, "expected_version", append.expecting());
        bindLong(call, "source_version", append.sourceVersion());
        call.set("state", state(append));
        call.set("ends_deleted", append.events().getLast().deleted());
        call.set("has_tombstone", append.events().stream().anyMatch(NewEvent::deleted));
        call.set("key", append.key().orElse(null));
    }

    private static void bindFirst(NamedStatement call, NewEvent event, List<Route> routes) throws SQLException {
        call.set("event_id", event.id());
        call.set("event_type", event.type());
        call.set("payload", event.payload());
        call.set("headers", HeaderJson.encode(event.headers()));
        call.set("tombstone", event.deleted());
        call.setInts("lanes", routes, Route::lane);
        call.setInts("streams", routes, Route::stream);
        call.setInts("partitions", routes, OutboxPartition::of);
    }

    private static void bindMore(Connection tx, NamedStatement call, List<NewEvent> events) throws SQLException {
        call.set("event_count", events.size());
        List<NewEvent> more = events.subList(1, events.size());
        bindArray(tx, call, "more_ids", "uuid", more, NewEvent::id);
        bindArray(tx, call, "more_types", "text", more, NewEvent::type);
        bindArray(tx, call, "more_payloads", "text", more, NewEvent::payload);
        bindArray(tx, call, "more_headers", "text", more, event -> HeaderJson.encode(event.headers()));
        bindArray(tx, call, "more_tombstones", "boolean", more, NewEvent::deleted);
    }

    private static void bindArray(
            Connection tx, Parameters call, String name, String type, List<NewEvent> more, Function<NewEvent, ?> part)
            throws SQLException {
        call.set(
                name,
                more.isEmpty()
                        ? null
                        : tx.createArrayOf(type, more.stream().map(part).toArray()));
    }

    /** Returns the state to store. A deleted entity has none, even if the tombstone came with one. */
    static @Nullable String state(EntityAppend append) {
        return append.events().getLast().deleted() ? null : append.state().orElse(null);
    }

    static void bindLong(NamedStatement call, String name, OptionalLong value) throws SQLException {
        call.set(name, value.isPresent() ? value.getAsLong() : null, Types.BIGINT);
    }

    /** Binds the lane's wake lock key, its channel, and whether to notify unconditionally. */
    static void bindWake(NamedStatement call, StoreContext storeContext, Connection tx, int lane) throws SQLException {
        WakeMode mode = storeContext.settings().wakeMode();
        StoreContext.AppendWake wake = mode == WakeMode.NEVER ? null : storeContext.appendWake(tx, lane);
        call.set("wake_key", wake == null ? null : wake.key(), Types.BIGINT)
                .set("wake_channel", wake == null ? null : wake.channel())
                .set("wake_always", mode == WakeMode.ALWAYS);
    }

    /** Like {@link #bindWake}, for all lanes of the routes. */
    public static void bindWakes(
            NamedStatement call, StoreContext storeContext, Connection tx, Collection<Route> routes)
            throws SQLException {
        WakeMode mode = storeContext.settings().wakeMode();
        if (routes.isEmpty() || mode == WakeMode.NEVER) {
            call.set("wake_keys", null, Types.ARRAY).set("wake_channels", null, Types.ARRAY);
        } else {
            List<StoreContext.AppendWake> wakes = new ArrayList<>();
            for (int lane : new TreeSet<>(routes.stream().map(Route::lane).toList())) {
                wakes.add(storeContext.appendWake(tx, lane));
            }
            call.setLongs("wake_keys", wakes, StoreContext.AppendWake::key);
            call.setTexts("wake_channels", wakes, StoreContext.AppendWake::channel);
        }
        call.set("wake_always", mode == WakeMode.ALWAYS);
    }

    /** Returns the routes of an append, which must be the same for all its events. */
    static List<Route> routes(EntityAppend append) {
        List<Route> routes = append.events().getFirst().routes();
        for (NewEvent event : append.events()) {
            if (!event.routes().equals(routes)) {
                throw new IllegalArgumentException("append to " + append.entity() + ": events with different routes");
            }
        }
        return routes;
    }

    /** Maps the current row to a result, or throws if it reports a conflict. */
    static Result readResult(EntityAppend append, ResultSet row) throws SQLException {
        long first = row.getLong("first_version");
        return switch (row.getString("status")) {
            case "appended" -> new Result.Written(first + append.events().size() - 1);
            case "repeated" -> new Result.Repeated(earlierEventIds(first, row), Set.of());
            case "conflict" ->
                throw new VersionConflictException(
                        append.entity(), append.expecting().orElseThrow(), first, "version");
            case "regressed" ->
                throw new VersionConflictException(
                        append.entity(),
                        append.sourceVersion().orElseThrow(),
                        row.getLong("stored_source_version"),
                        "source version");
            default -> throw new IllegalStateException("unexpected append status: " + row.getString("status"));
        };
    }

    private static List<Appended.Id> earlierEventIds(long first, ResultSet row) throws SQLException {
        UUID[] ids = (UUID[]) row.getArray("event_ids").getArray();
        Appended.Id[] events = new Appended.Id[ids.length];
        for (int i = 0; i < ids.length; i++) {
            events[i] = new Appended.Id(ids[i], first + i);
        }
        return List.of(events);
    }
}
