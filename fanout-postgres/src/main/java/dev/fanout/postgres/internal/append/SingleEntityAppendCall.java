// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.append;

import dev.fanout.Appended;
import dev.fanout.VersionConflictException;
import dev.fanout.WakeMode;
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
            OptionalLong version = fastPath.run(tx, append, routes.get(0));
            if (version.isPresent()) {
                return new Result.Written(version.getAsLong());
            }
        }
        return runFunction(tx, append, routes);
    }

    private Result runFunction(Connection tx, EntityAppend append, List<Route> routes) throws SQLException {
        try (PreparedStatement call =
                tx.prepareStatement(storeContext.statements().get("append/append"))) {
            bindEntity(call, append);
            bindFirst(call, append.events().get(0), routes);
            bindWakes(call, 18, storeContext, tx, routes);
            bindMore(tx, call, append.events());
            try (ResultSet row = call.executeQuery()) {
                row.next();
                return readResult(append, row);
            }
        }
    }

    private static void bindEntity(PreparedStatement call, EntityAppend append) throws SQLException {
        call.setString(1, append.entity().tenant());
        call.setString(2, append.entity().type());
        call.setString(3, append.entity().id());
        bindLong(call, 4, append.expecting());
        bindLong(call, 5, append.sourceVersion());
        call.setString(6, state(append));
        call.setBoolean(7, last(append).deleted());
        call.setBoolean(8, append.events().stream().anyMatch(NewEvent::deleted));
        call.setString(9, append.key().orElse(null));
    }

    private static void bindFirst(PreparedStatement call, NewEvent event, List<Route> routes) throws SQLException {
        call.setObject(10, event.id());
        call.setString(11, event.type());
        call.setString(12, event.payload());
        call.setString(13, HeaderJson.encode(event.headers()));
        call.setBoolean(14, event.deleted());
        call.setObject(15, routes.stream().mapToInt(Route::lane).toArray());
        call.setObject(16, routes.stream().mapToInt(Route::stream).toArray());
        call.setObject(17, routes.stream().mapToInt(OutboxPartition::of).toArray());
    }

    private static void bindMore(Connection tx, PreparedStatement call, List<NewEvent> events) throws SQLException {
        call.setInt(21, events.size());
        List<NewEvent> more = events.subList(1, events.size());
        bindArray(tx, call, 22, "uuid", more, NewEvent::id);
        bindArray(tx, call, 23, "text", more, NewEvent::type);
        bindArray(tx, call, 24, "text", more, NewEvent::payload);
        bindArray(tx, call, 25, "text", more, event -> HeaderJson.encode(event.headers()));
        bindArray(tx, call, 26, "boolean", more, NewEvent::deleted);
    }

    private static void bindArray(
            Connection tx, PreparedStatement call, int at, String type, List<NewEvent> more, Function<NewEvent, ?> part)
            throws SQLException {
        if (more.isEmpty()) {
            call.setNull(at, Types.ARRAY);
        } else {
            call.setArray(at, tx.createArrayOf(type, more.stream().map(part).toArray()));
        }
    }

    private static NewEvent last(EntityAppend append) {
        return append.events().get(append.events().size() - 1);
    }

    /** Returns the state to store. A deleted entity has none, even if the tombstone came with one. */
    static @Nullable String state(EntityAppend append) {
        return last(append).deleted() ? null : append.state().orElse(null);
    }

    static void bindLong(PreparedStatement call, int at, OptionalLong value) throws SQLException {
        if (value.isPresent()) {
            call.setLong(at, value.getAsLong());
        } else {
            call.setNull(at, Types.BIGINT);
        }
    }

    /** Binds three parameters: the lane's wake lock key, its channel, and whether to notify unconditionally. */
    static void bindWake(PreparedStatement call, int at, StoreContext storeContext, Connection tx, int lane)
            throws SQLException {
        WakeMode mode = storeContext.settings().wakeMode();
        if (mode == WakeMode.NEVER) {
            call.setNull(at, Types.BIGINT);
            call.setString(at + 1, null);
        } else {
            StoreContext.AppendWake wake = storeContext.appendWake(tx, lane);
            call.setLong(at, wake.key());
            call.setString(at + 1, wake.channel());
        }
        call.setBoolean(at + 2, mode == WakeMode.ALWAYS);
    }

    /** Like {@link #bindWake}, for all lanes of the routes. Returns the number of parameters bound. */
    public static int bindWakes(
            PreparedStatement call, int at, StoreContext storeContext, Connection tx, Collection<Route> routes)
            throws SQLException {
        WakeMode mode = storeContext.settings().wakeMode();
        if (routes.isEmpty() || mode == WakeMode.NEVER) {
            call.setNull(at, Types.ARRAY);
            call.setNull(at + 1, Types.ARRAY);
        } else {
            List<StoreContext.AppendWake> wakes = new ArrayList<>();
            for (int lane : new TreeSet<>(routes.stream().map(Route::lane).toList())) {
                wakes.add(storeContext.appendWake(tx, lane));
            }
            call.setObject(
                    at, wakes.stream().mapToLong(StoreContext.AppendWake::key).toArray());
            call.setObject(
                    at + 1, wakes.stream().map(StoreContext.AppendWake::channel).toArray(String[]::new));
        }
        call.setBoolean(at + 2, mode == WakeMode.ALWAYS);
        return 3;
    }

    /** Returns the routes of an append, which must be the same for all its events. */
    static List<Route> routes(EntityAppend append) {
        List<Route> routes = append.events().get(0).routes();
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
