// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.topology;

import dev.fanout.Filter;
import dev.fanout.InstanceSpec;
import dev.fanout.internal.store.Claims.Claim;
import dev.fanout.internal.store.FilterHistories;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Parked;
import dev.fanout.jdbc.internal.MultiResults;
import dev.fanout.jdbc.internal.NamedStatement;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import dev.fanout.postgres.internal.jdbc.StoreContext.Call;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Stores the filter histories of children and declared instances, and finds the events that wait for an awaited filter. */
public record PostgresFilterHistories(StoreContext storeContext) implements FilterHistories {

    @Override
    public Map<String, FilterHistory> filterHistories(Collection<String> children) {
        return storeContext.call("reading filter histories", "topology/read-filter-histories", call -> {
            call.add(children.toArray(String[]::new));
            return call.results().toMap(row -> row.getString(1), PostgresFilterHistories::history);
        });
    }

    @Override
    public Current currentFilter(String child) {
        return storeContext.call("reading the filter of " + child, "topology/read-current-filter", call -> {
            call.set("child", child);
            return call.queryFirst(row -> new Current(
                            row.getString(1), Set.of((String[]) row.getArray(2).getArray())))
                    .orElse(new Current("", Set.of()));
        });
    }

    @Override
    public void updateFilterHistory(
            String child, Set<String> added, Set<String> removed, String replaced, String replacement) {
        write(
                "updating the filter history of " + child,
                "topology/update-filter-history",
                call -> call.set("added_notes", added.toArray(String[]::new))
                        .set("removed_notes", removed.toArray(String[]::new))
                        .set("replaced", replaced)
                        .set("replacement", replacement)
                        .set("child", child));
    }

    @Override
    public void markIncomplete(int attachment) {
        write("marking a child for a rebuild", "cursor/mark-rebuild", call -> call.add(attachment));
    }

    @Override
    public void updateAwaited(String child, String filter, Set<String> addedTypes, Set<String> removedTypes) {
        write(
                "awaiting a filter of " + child,
                "topology/update-awaited",
                call -> call.set("child", child)
                        .set("filter", filter)
                        .set("added_types", addedTypes.toArray(String[]::new))
                        .set("removed_types", removedTypes.toArray(String[]::new)));
    }

    @Override
    public void forgetAwaited(String child) {
        String what = "forgetting the awaited filters of " + child;
        write(what, "topology/forget-awaited", call -> call.set("child", child));
        write(what, "queue/forget-awaited-instances", call -> call.set("queue", child));
    }

    @Override
    public Rejections rejections(Attachment attachment) {
        return storeContext.callByIndex("counting parked entities", "cursor/count-rejected", call -> {
            call.set("attachment", attachment.no()).set("limit", Parked.MAX_COUNTED);
            return call.query(row -> new Rejections(row.getLong(1), row.getLong(2), row.getLong(3)))
                    .getFirst();
        });
    }

    /** Sends no notification: the owners find the requests in their next survey. */
    @Override
    public void requeueRejected(Attachment attachment, String except) {
        write(
                "requeueing rejected events",
                "cursor/requeue-rejected",
                call -> call.set("attachment", attachment.no()).set("except", except));
    }

    @Override
    public void declareInstanceFilter(String queue, InstanceSpec instance, Filter found, boolean widens) {
        write(
                "recording an instance's filter",
                "queue/declare-instance-filter",
                call -> call.set("queue", queue)
                        .set("tenant", instance.tenant())
                        .set("id", instance.id())
                        .set("filter", instance.filter().json())
                        .set("found", found.json())
                        .set("widens", widens));
    }

    @Override
    public List<Filter> awaitedFilters(String queue, InstanceSpec instance) {
        return read(
                "reading an instance's awaited filters",
                "queue/read-awaited-filters",
                call -> call.set("queue", queue)
                        .set("tenant", instance.tenant())
                        .set("id", instance.id()),
                row -> Filter.parse(row.getString(1)));
    }

    @Override
    public void rejectItem(Claim item, String fingerprint) {
        write(
                "marking a rejected item",
                "queue/reject-item",
                call -> call.set("instance", item.instanceNo())
                        .set("item", item.no())
                        .set("attempt", item.attempt())
                        .set("filter", fingerprint));
    }

    @Override
    public List<Claim> rejectedItems(
            String queue, @Nullable String tenant, @Nullable String id, String except, int limit) {
        return read(
                "listing rejected items",
                "queue/list-rejected-items",
                call -> call.set("queue", queue)
                        .set("tenant", tenant)
                        .set("id", id)
                        .set("except", except)
                        .set("limit", limit),
                row -> new Claim(row.getLong(1), row.getLong(2), row.getInt(3), row.getLong(4), row.getLong(5), 0));
    }

    private static FilterHistory history(ResultSet row) throws SQLException {
        List<String> filters = List.of((String[]) row.getArray(3).getArray());
        return new FilterHistory(row.getString(2), filters, texts(row, 4), texts(row, 5), texts(row, 6));
    }

    private static Set<String> texts(ResultSet row, int column) throws SQLException {
        return Set.of((String[]) row.getArray(column).getArray());
    }

    private void write(String what, String statement, Call<?> binder) {
        storeContext.connectionRunner().transaction(what, connection -> {
            try (NamedStatement call = storeContext.prepare(connection, statement)) {
                binder.on(call);
                return call.executeUpdate();
            }
        });
    }

    private <R> List<R> read(String what, String statement, Call<?> binder, MultiResults.Reader<R> reader) {
        return storeContext.call(what, statement, call -> {
            binder.on(call);
            return call.query(reader);
        });
    }
}
