// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.queue;

import dev.fanout.Append.Content;
import dev.fanout.Filter;
import dev.fanout.InstanceSpec;
import dev.fanout.InstanceSpec.Policy;
import dev.fanout.InstanceSpec.Start;
import dev.fanout.Queue.Instance;
import dev.fanout.Queue.State;
import dev.fanout.RecordsRemovedException;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Queues;
import dev.fanout.internal.store.Repartitioning;
import dev.fanout.jdbc.internal.NamedStatement;
import dev.fanout.postgres.internal.jdbc.EventRowMapper;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import dev.fanout.postgres.internal.topology.InclusionStatements;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Stores queue instances. Every change locks the queue's row first, so changes become visible in the order of their
 * numbers, and a reader that resumes from a change number misses none.
 */
public final class PostgresQueueInstances implements Queues {

    private final StoreContext storeContext;
    private final Set<String> checkedQueues = ConcurrentHashMap.newKeySet();

    public PostgresQueueInstances(StoreContext storeContext) {
        this.storeContext = storeContext;
    }

    /** A queue whose row is locked, with its attachment. */
    private record LockedQueue(int queue, int attachment, int stream) {}

    private @Nullable LockedQueue lock(Connection connection, String queue) throws SQLException {
        try (NamedStatement call =
                storeContext.prepare(connection, "jdbc/begin-open", "queue/add-queue", "queue/lock-queue")) {
            call.add(queue).add(queue);
            return call.results()
                    .skip(2)
                    .first(row -> new LockedQueue(row.getInt(1), row.getInt(2), row.getInt(3)))
                    .orElse(null);
        }
    }

    @Override
    public OptionalInt register(String queue, List<Registration> instances) {
        return storeContext.connectionRunner().transaction("registering instances", connection -> {
            LockedQueue lockedQueue = lock(connection, queue);
            if (lockedQueue == null) {
                return OptionalInt.empty();
            }
            checkStarts(connection, lockedQueue.stream(), instances);
            checkPassedSets(connection, lockedQueue, instances);
            int added = register(connection, lockedQueue, instances);
            if (added > 0
                    && instances.stream().anyMatch(one -> one.spec().start() instanceof Start.Beginning)
                    && checkedQueues.add(queue)) {
                new InclusionStatements(storeContext.statements()).warnOfLateLog(connection, queue, true);
            }
            return OptionalInt.of(added);
        });
    }

    private void checkStarts(Connection connection, int stream, List<Registration> instances) throws SQLException {
        if (instances.stream().noneMatch(one -> one.spec().start() instanceof Start.Since)) {
            return;
        }
        try (NamedStatement call = storeContext.prepare(connection, "queue/read-oldest")) {
            ResultSet row = call.add(stream).results().rows();
            row.next();
            long micros = row.getLong(1);
            if (!row.wasNull()) {
                instances.forEach(one -> RecordsRemovedException.check(one.spec(), EventRowMapper.instant(micros)));
            }
        }
    }

    /** Rejects new instances that would start in a partition set that the queue has passed. */
    private void checkPassedSets(Connection connection, LockedQueue lockedQueue, List<Registration> instances)
            throws SQLException {
        if (instances.stream().allMatch(one -> one.spec().start() instanceof Start.Tail)) {
            return;
        }
        try (NamedStatement call = storeContext.prepare(connection, "queue/read-passed-sets")) {
            call.add(texts(instances, one -> one.spec().tenant()))
                    .add(texts(instances, one -> one.spec().id()))
                    .add(lockedQueue.queue())
                    .add(lockedQueue.attachment());
            try (ResultSet row = call.executeQuery()) {
                if (row.next()) {
                    for (int nth : (Integer[]) row.getArray(3).getArray()) {
                        Repartitioning.checkStart(
                                instances.get(nth - 1).spec(),
                                EventRowMapper.instant(row.getLong(1)),
                                row.getBoolean(2));
                    }
                }
            }
        }
    }

    private int register(Connection connection, LockedQueue lockedQueue, List<Registration> instances)
            throws SQLException {
        try (NamedStatement call = storeContext.prepare(connection, "queue/register-instances")) {
            call.set("attachment", lockedQueue.attachment())
                    .set("stream", lockedQueue.stream())
                    .setTexts("tenants", instances, one -> one.spec().tenant())
                    .setTexts("ids", instances, one -> one.spec().id())
                    .setTexts("policies", instances, one -> one.spec().policy().name())
                    .setInts("in_flight_limits", instances, one -> one.spec().inFlight())
                    .setInts("depth_limits", instances, one -> one.spec().depthLimit())
                    .setTexts("filters", instances, one -> one.spec().filter().json())
                    .setTexts("functions", instances, one -> one.spec().function())
                    .setTexts("configs", instances, Registration::config)
                    .setTexts("start_times", instances, one -> moment(one.spec().start()))
                    .setTexts("all_tenants", instances, one -> String.valueOf(one.allTenants()))
                    .set("queue", lockedQueue.queue());
            try (ResultSet row = call.executeQuery()) {
                row.next();
                if (row.getBoolean(2)) {
                    notifyOwners(connection);
                }
                return row.getInt(1);
            }
        }
    }

    /**
     * Notifies the partition owners. On an idle stream they would not otherwise notice instances that must catch up.
     */
    private void notifyOwners(Connection connection) throws SQLException {
        String channel = storeContext.channelNames(connection).requests();
        storeContext.run(connection, "cursor/notify-parked-request", channel);
    }

    private static String[] texts(List<Registration> instances, Function<Registration, @Nullable String> of) {
        return instances.stream().map(of).toArray(String[]::new);
    }

    private static @Nullable String moment(Start start) {
        return switch (start) {
            case Start.Since(Instant moment) -> moment.toString();
            case Start.Beginning _ -> "-infinity";
            case Start.Tail _ -> null;
        };
    }

    @Override
    public boolean remove(String queue, String tenant, String id) {
        return storeContext.connectionRunner().transaction("removing an instance", connection -> {
            LockedQueue lockedQueue = lock(connection, queue);
            return lockedQueue != null
                    && storeContext
                            .statements()
                            .any(connection, "queue/remove-instance", lockedQueue.queue(), tenant, id);
        });
    }

    @Override
    public List<Instance> list(String queue, String tenant, int limit) {
        return storeContext.call("listing instances", "queue/list-instances", call -> {
            call.add(queue).add(tenant).add(limit);
            return call.query(row -> instance(tenant, row));
        });
    }

    private static Instance instance(String tenant, ResultSet row) throws SQLException {
        String config = row.getString(7);
        String state = row.getString(8);
        InstanceSpec spec = new InstanceSpec(
                tenant,
                row.getString(1),
                Policy.valueOf(row.getString(2)),
                row.getInt(3),
                row.getInt(4),
                Filter.parse(row.getString(5)),
                row.getString(6),
                config == null ? null : new Content(config, null),
                new Start.Tail());
        return new Instance(
                spec,
                state == null ? State.FLOWING : State.valueOf(state),
                row.getString(9),
                row.getLong(10),
                row.getLong(11));
    }

    @Override
    public Map<String, Set<String>> functions() {
        return storeContext.callByIndex("reading functions of instances", "queue/list-functions", call -> {
            Map<String, Set<String>> functions = new HashMap<>();
            ResultSet rows = call.results().rows();
            while (rows.next()) {
                functions
                        .computeIfAbsent(rows.getString(1), queue -> new HashSet<>())
                        .add(rows.getString(2));
            }
            return functions;
        });
    }

    @Override
    public List<Subscription> changes(String queue, long since, int limit) {
        return storeContext.callByIndex("reading changes of instances", "queue/read-changes", call -> {
            call.add(queue).add(since).add(limit);
            return call.query(PostgresQueueInstances::subscription);
        });
    }

    private static Subscription subscription(ResultSet row) throws SQLException {
        return new Subscription(
                row.getLong(1),
                row.getLong(2),
                row.getBoolean(3),
                row.getBoolean(4),
                row.getString(5),
                row.getString(6),
                row.getInt(7),
                row.getString(8),
                row.getString(9),
                row.getString(10),
                row.getBoolean(11));
    }

    @Override
    public List<Behind> behind(Attachment attachment, int partition) {
        return storeContext.callByIndex("reading instances that are behind", "queue/read-lagging-instances", call -> {
            call.add(attachment.no()).add(partition);
            return call.query(PostgresQueueInstances::behind);
        });
    }

    private static Behind behind(ResultSet row) throws SQLException {
        return new Behind(
                row.getLong(1),
                row.getLong(2),
                State.valueOf(row.getString(3)),
                row.getLong(4),
                row.getInt(5),
                row.getString(6));
    }

    @Override
    public long horizon(Attachment attachment, int partition) {
        return storeContext.call("reading a queue's horizon", "queue/read-horizon", call -> {
            call.add(attachment.stream()).add(partition).add(EventRowMapper.micros(attachment.delay()));
            return call.results().number();
        });
    }

    @Override
    public Map<Long, Integer> depths(Collection<Long> instances, int atMost) {
        return count("queue/count-depths", instances, atMost);
    }

    @Override
    public Map<Long, Integer> backlogs(Collection<Long> instances, int atMost) {
        return count("queue/count-backlogs", instances, atMost);
    }

    private Map<Long, Integer> count(String statement, Collection<Long> instances, int atMost) {
        long[] numbers = instances.stream().mapToLong(Long::longValue).toArray();
        return storeContext.callByIndex("reading queue depths", statement, call -> {
            call.add(numbers).add(atMost);
            return call.results().toMap(row -> row.getLong(1), row -> row.getInt(2));
        });
    }
}
