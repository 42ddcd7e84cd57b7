// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.rebuild;

import dev.fanout.Rebuilds.Option;
import dev.fanout.internal.store.Causes;
import dev.fanout.internal.store.RebuildRecords.Order;
import dev.fanout.internal.store.RebuildRequests;
import dev.fanout.jdbc.internal.NamedStatement;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/** Implements {@link RebuildRequests} with the table {@code rebuild_request}. */
public final class PostgresRebuildRequests implements RebuildRequests {

    private final StoreContext storeContext;
    private final RebuildTransitions transitions;

    public PostgresRebuildRequests(StoreContext storeContext) {
        this.storeContext = storeContext;
        this.transitions = new RebuildTransitions(storeContext);
    }

    @Override
    public void submit(Request request, Duration timeout) {
        String channel = storeContext.channelNames().released();
        storeContext.openTransaction("requesting a rebuild", connection -> {
            try (NamedStatement call = storeContext.prepare(connection, "rebuild/submit-rebuild-request")) {
                call.set("id", request.id().toString())
                        .set("child", request.child())
                        .setTexts("options", request.options(), Option::name)
                        .set("timeout_micros", TimeUnit.MICROSECONDS.convert(timeout))
                        .set("channel", channel);
                return call.execute();
            }
        });
    }

    @Override
    public List<Request> pending() {
        return storeContext.call(
                "reading rebuild requests",
                "rebuild/list-rebuild-requests",
                call -> call.query(PostgresRebuildRequests::request));
    }

    private static Request request(ResultSet row) throws SQLException {
        Set<Option> options = Arrays.stream((String[]) row.getArray(3).getArray())
                .map(Option::valueOf)
                .collect(Collectors.toSet());
        return new Request(row.getObject(1, UUID.class), row.getString(2), options);
    }

    @Override
    public boolean begin(UUID id, Order order) {
        return transitions.beginRequested(id, order);
    }

    @Override
    public void refuse(UUID id, String reason) {
        storeContext.openTransaction("closing a rebuild request", connection -> {
            try (NamedStatement call = storeContext.prepare(connection, "rebuild/refuse-rebuild-request")) {
                call.addCause(Causes.storable(reason)).add(id.toString());
                return call.execute();
            }
        });
    }

    @Override
    public Optional<Answer> answer(UUID id) {
        return storeContext.call("reading the answer to a rebuild request", "rebuild/read-rebuild-answer", call -> {
            call.add(id.toString());
            return call.queryFirst(row -> new Answer(Optional.ofNullable(row.getString(1))));
        });
    }
}
