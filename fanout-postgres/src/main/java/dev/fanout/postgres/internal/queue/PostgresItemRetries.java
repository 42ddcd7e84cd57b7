// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.queue;

import dev.fanout.EntityRef;
import dev.fanout.internal.store.Claims;
import dev.fanout.internal.store.Claims.Claim;
import dev.fanout.internal.store.Claims.InstanceQueue;
import dev.fanout.internal.store.ItemRetries;
import dev.fanout.jdbc.internal.MultiResults;
import dev.fanout.jdbc.internal.NamedStatement;
import dev.fanout.jdbc.internal.Parameters;
import dev.fanout.postgres.internal.jdbc.EventRowMapper;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Reads and counts the retries of items in {@code queue_held}. */
public record PostgresItemRetries(StoreContext storeContext) implements ItemRetries {

    @Override
    public Map<Claim, Requeued> requeued(List<Claim> claims) {
        return storeContext.connectionRunner().autocommit("finding requeued items", connection -> {
            try (PreparedStatement statement = prepare(connection, "queue/read-requeued")) {
                Parameters.of(statement)
                        .add(claims.stream().mapToLong(Claim::instanceNo).toArray())
                        .add(claims.stream().mapToLong(Claim::no).toArray())
                        .add(claims.stream().mapToInt(Claim::attempt).toArray());
                Map<Claim, Requeued> found = new HashMap<>();
                try (ResultSet rows = MultiResults.of(statement).skip(1).rows()) {
                    while (rows.next()) {
                        found.put(
                                claims.get(rows.getInt(1) - 1),
                                new Requeued(rows.getInt(2), rows.getInt(3), rows.getBoolean(4)));
                    }
                }
                return found;
            }
        });
    }

    @Override
    public int countTransientFailure(Claim claim) {
        return count("counting a scheduled retry", "queue/count-transient-failure", claim);
    }

    @Override
    public int failedCalls(Claim claim) {
        return count("reading an item's failed calls", "queue/read-failed-calls", claim);
    }

    private int count(String action, String name, Claim claim) {
        return storeContext.connectionRunner().autocommit(action, connection -> {
            try (PreparedStatement statement = prepare(connection, name)) {
                Parameters.of(statement).add(claim.instanceNo()).add(claim.no()).add(claim.attempt());
                return (int) MultiResults.of(statement).skip(1).number();
            }
        });
    }

    @Override
    public void retryScheduled(String queue, @Nullable String tenant, @Nullable String id) {
        storeContext.connectionRunner().autocommit("retrying items early", connection -> {
            try (NamedStatement call =
                    storeContext.prepare(connection, "jdbc/plan-by-index", "queue/retry-scheduled")) {
                call.set("deferred", Claims.DEFERRED)
                        .set("queue", queue)
                        .set("tenant", tenant)
                        .set("id", id);
                return call.execute();
            }
        });
    }

    @Override
    public List<Stalled> stalled(int attempts, Duration failingAge, Duration deferredAge) {
        return storeContext.connectionRunner().autocommit("finding stalled items", connection -> {
            try (PreparedStatement statement = prepare(connection, "queue/read-stalled")) {
                Parameters.of(statement)
                        .add(attempts)
                        .add(EventRowMapper.micros(deferredAge))
                        .add(EventRowMapper.micros(failingAge));
                return MultiResults.of(statement)
                        .skip(1)
                        .all(row -> new Stalled(
                                row.getString(1),
                                row.getBoolean(2),
                                row.getLong(3),
                                row.getString(5),
                                Duration.of(row.getLong(6), ChronoUnit.MICROS),
                                row.getString(7),
                                new EntityRef(row.getString(4), row.getString(8), row.getString(9)),
                                row.getLong(10)));
            }
        });
    }

    @Override
    public void markFailing(List<Long> instances, boolean fails) {
        storeContext.connectionRunner().autocommit("marking failing instances", connection -> {
            try (PreparedStatement statement = prepare(connection, "queue/mark-failing")) {
                Parameters.of(statement)
                        .add(fails)
                        .add(instances.stream().mapToLong(no -> no).toArray())
                        .add(Claims.DEFERRED);
                return statement.execute();
            }
        });
    }

    @Override
    public List<Failing> failing(String queue) {
        return storeContext.connectionRunner().autocommit("finding failing instances", connection -> {
            try (PreparedStatement statement = prepare(connection, "queue/read-failing-instances")) {
                Parameters.of(statement).add(Claims.DEFERRED).add(queue).add(MAX_FAILING);
                return MultiResults.of(statement)
                        .skip(1)
                        .all(row -> new Failing(
                                new InstanceQueue(row.getLong(1), row.getString(2), row.getString(3)),
                                row.getLong(4),
                                Duration.of(row.getLong(5), ChronoUnit.MICROS),
                                row.getString(6)));
            }
        });
    }

    @Override
    public Set<Long> withManualRetries(List<Long> instances) {
        return storeContext.connectionRunner().autocommit("finding manual retries", connection -> {
            try (PreparedStatement statement = prepare(connection, "queue/find-manual-retries")) {
                Parameters.of(statement)
                        .add(instances.stream().mapToLong(no -> no).toArray());
                return Set.copyOf(MultiResults.of(statement).skip(1).all(row -> row.getLong(1)));
            }
        });
    }

    @Override
    public int countActive(String queue, int limit) {
        return storeContext.connectionRunner().autocommit("counting instances", connection -> {
            try (PreparedStatement statement = prepare(connection, "queue/count-active-instances")) {
                Parameters.of(statement).add(queue).add(limit);
                return (int) MultiResults.of(statement).skip(1).number();
            }
        });
    }

    private PreparedStatement prepare(Connection connection, String name) throws SQLException {
        return connection.prepareStatement(storeContext.statements().chain("jdbc/plan-by-index", name));
    }
}
