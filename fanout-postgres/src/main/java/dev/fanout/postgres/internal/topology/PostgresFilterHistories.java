// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.topology;

import dev.fanout.Filter;
import dev.fanout.InstanceSpec;
import dev.fanout.internal.store.Claims.Claim;
import dev.fanout.internal.store.FilterHistories;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.jdbc.internal.MultiResults;
import dev.fanout.jdbc.internal.NamedStatement;
import dev.fanout.postgres.internal.jdbc.PooledConnectionRunner;
import dev.fanout.postgres.internal.jdbc.Statements;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Stores the filter histories of children and declared instances, and finds the events that wait for an awaited filter. */
public final class PostgresFilterHistories implements FilterHistories {

    private final PooledConnectionRunner connectionRunner;
    private final Statements statements;

    public PostgresFilterHistories(StoreContext storeContext) {
        this.connectionRunner = storeContext.connectionRunner();
        this.statements = storeContext.statements();
    }

    @Override
    public Map<String, FilterHistory> filterHistories(Collection<String> children) {
        return connectionRunner.autocommit("reading filter histories", connection -> {
            try (NamedStatement call = statements.prepare(connection, "topology/read-filter-histories")) {
                call.add(children.toArray(String[]::new));
                try (ResultSet rows = call.executeQuery()) {
                    Map<String, FilterHistory> histories = new HashMap<>();
                    while (rows.next()) {
                        List<String> filters =
                                List.of((String[]) rows.getArray(3).getArray());
                        histories.put(
                                rows.getString(1),
                                new FilterHistory(
                                        rows.getString(2), filters, texts(rows, 4), texts(rows, 5), texts(rows, 6)));
                    }
                    return histories;
                }
            }
        });
    }

    @Override
    public String currentFilter(String child) {
        return read(
                        "reading the filter of " + child,
                        "topology/read-current-filter",
                        call -> call.set("child", child),
                        row -> row.getString(1))
                .stream()
                .findFirst()
                .orElse("");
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
        return read(
                        "counting parked entities",
                        "cursor/count-rejected",
                        call -> call.set("attachment", attachment.no()),
                        row -> new Rejections(row.getLong(1), row.getLong(2), row.getLong(3)))
                .getFirst();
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

    private static Set<String> texts(ResultSet row, int column) throws SQLException {
        return Set.of((String[]) row.getArray(column).getArray());
    }

    @FunctionalInterface
    private interface Binder {
        void bind(NamedStatement call) throws SQLException;
    }

    private void write(String what, String statement, Binder binder) {
        connectionRunner.transaction(what, connection -> {
            try (NamedStatement call = statements.prepare(connection, statement)) {
                binder.bind(call);
                return call.executeUpdate();
            }
        });
    }

    private <R> List<R> read(String what, String statement, Binder binder, MultiResults.Reader<R> reader) {
        return connectionRunner.autocommit(what, connection -> {
            try (NamedStatement call = statements.prepare(connection, statement)) {
                binder.bind(call);
                return call.results().all(reader);
            }
        });
    }
}
