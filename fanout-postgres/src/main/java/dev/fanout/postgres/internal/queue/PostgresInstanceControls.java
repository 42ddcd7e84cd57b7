// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.queue;

import dev.fanout.Queue.InstanceStatus;
import dev.fanout.internal.store.Claims;
import dev.fanout.internal.store.InstanceControls;
import dev.fanout.postgres.internal.jdbc.EventRowMapper;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Implements {@link InstanceControls} with one statement each. */
public record PostgresInstanceControls(StoreContext storeContext) implements InstanceControls {

    @Override
    public boolean pause(long instance, boolean paused) {
        return storeContext.callByIndex("pausing or resuming an instance", "queue/pause-instance", call -> {
            call.add(instance).add(paused);
            return call.results().number() > 0;
        });
    }

    @Override
    public Set<Long> paused(List<Long> instances) {
        return storeContext.callByIndex("finding paused instances", "queue/read-paused", call -> {
            call.add(instances.stream().mapToLong(no -> no).toArray());
            return Set.copyOf(call.results().all(row -> row.getLong(1)));
        });
    }

    @Override
    public long retryNow(long instance) {
        return storeContext.callByIndex("retrying an instance's items", "queue/retry-now", call -> {
            call.add(instance);
            return call.results().number();
        });
    }

    @Override
    public Optional<InstanceStatus> status(String queue, String tenant, String id) {
        return read(queue, tenant, id, "ANY", 1).stream().findFirst();
    }

    @Override
    public List<InstanceStatus> statuses(String queue, Selection selection, int limit) {
        return read(queue, "", null, selection.name(), limit);
    }

    private List<InstanceStatus> read(String queue, String tenant, @Nullable String id, String selection, int limit) {
        return storeContext.callByIndex("reading the status of instances", "queue/read-instance-statuses", call -> {
            call.set("queue", queue)
                    .set("tenant", tenant)
                    .set("id", id)
                    .set("selection", selection)
                    .set("deferred", Claims.DEFERRED)
                    .set("limit", limit);
            return call.query(row -> new InstanceStatus(
                    row.getString(1),
                    row.getString(2),
                    row.getBoolean(3),
                    row.getLong(4),
                    row.getString(5),
                    time(row, 6),
                    time(row, 7)));
        });
    }

    private static @Nullable Instant time(ResultSet row, int column) throws SQLException {
        return row.getObject(column) == null ? null : EventRowMapper.instant(row.getLong(column));
    }
}
