// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.cursor;

import dev.fanout.Children.DiscardResult;
import dev.fanout.EntityRef;
import dev.fanout.internal.store.EventRequests;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Lease;
import dev.fanout.jdbc.internal.NamedStatement;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

/** Stores {@link EventRequests} in {@code event_discard}. */
public record PostgresEventRequests(StoreContext context) implements EventRequests {

    @Override
    public void request(Attachment attachment, int partition, EntityRef entity, long version) {
        context.connectionRunner().autocommit("requesting the discard of an event", connection -> {
            try (NamedStatement call = context.prepare(connection, "cursor/request-discard")) {
                call.set("attachment", attachment.no())
                        .set("epoch", attachment.epoch())
                        .set("partition", partition)
                        .set("tenant", entity.tenant())
                        .set("type", entity.type())
                        .set("id", entity.id())
                        .set("version", version)
                        .set("channel", context.channelNames(connection).requests());
                return call.execute();
            }
        });
    }

    @Override
    public List<Request> requests(Attachment attachment) {
        return context.call("reading the discards of events", "cursor/read-discards", call -> {
            call.set("attachment", attachment.no()).set("epoch", attachment.epoch());
            return call.query(row -> new Request(
                    row.getLong(1),
                    new EntityRef(row.getString(2), row.getString(3), row.getString(4)),
                    row.getLong(5),
                    row.getInt(6),
                    row.getBoolean(7)));
        });
    }

    @Override
    public DiscardResult discardItems(String queue, EntityRef entity, long version) {
        return context.durableTransaction("discarding the items of an event", "cursor/discard-items", call -> {
            bindEvent(call, queue, entity, version);
            return DiscardResult.valueOf(call.query(row -> row.getString(1)).getFirst());
        });
    }

    @Override
    public Optional<String> instanceHolding(String queue, EntityRef entity, long version) {
        return context.call("finding an event in a queue", "cursor/read-holding-instance", call -> {
            bindEvent(call, queue, entity, version);
            return call.queryFirst(row -> row.getString(1));
        });
    }

    private static void bindEvent(NamedStatement call, String queue, EntityRef entity, long version)
            throws SQLException {
        call.set("queue", queue)
                .set("tenant", entity.tenant())
                .set("type", entity.type())
                .set("id", entity.id())
                .set("version", version);
    }

    @Override
    public boolean accept(Lease lease, Attachment attachment, Request request) {
        return context.call("accepting the discard of an event", "cursor/accept-discard", call -> {
            call.set("resource", lease.resource()).set("node", lease.node()).set("token", lease.token());
            return change(call, attachment, request);
        });
    }

    @Override
    public boolean remove(Attachment attachment, Request request) {
        return context.call(
                "removing the discard of an event", "cursor/remove-discard", call -> change(call, attachment, request));
    }

    private static boolean change(NamedStatement call, Attachment attachment, Request request) throws SQLException {
        call.set("attachment", attachment.no())
                .set("epoch", attachment.epoch())
                .set("entity", request.entityNo())
                .set("version", request.version());
        return call.results().any();
    }
}
