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
import dev.fanout.postgres.internal.jdbc.EventRowMapper;
import dev.fanout.postgres.internal.jdbc.MultiResults;
import dev.fanout.postgres.internal.jdbc.Parameters;
import dev.fanout.postgres.internal.jdbc.PooledConnectionRunner;
import dev.fanout.postgres.internal.jdbc.Statements;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import dev.fanout.spi.Blocks;
import dev.fanout.spi.Layout.Attachment;
import dev.fanout.spi.Queues;
import dev.fanout.spi.Repartitioning;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.Function;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Stores queue instances. Every change locks the queue's row first, so changes become visible in the order of their
 * numbers, and a reader that resumes from a change number misses none.
 */
public final class PostgresQueueInstances implements Queues {

    private final StoreContext storeContext;
    private final PooledConnectionRunner connectionRunner;
    private final Statements statements;

    public PostgresQueueInstances(StoreContext storeContext) {
        this.storeContext = storeContext;
        this.connectionRunner = storeContext.connectionRunner();
        this.statements = storeContext.statements();
    }

    /** A queue whose row is locked, with its attachment. */
    private record LockedQueue(int queue, int attachment, int stream) {}

    private @Nullable LockedQueue lock(Connection connection, String queue) throws SQLException {
        String sql = statements.chain("jdbc/begin-open", "queue/add-queue", "queue/lock-queue");
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            Parameters.of(statement).add(queue).add(queue);
            try (ResultSet row = MultiResults.of(statement).skip(2).rows()) {
                return row.next() ? new LockedQueue(row.getInt(1), row.getInt(2), row.getInt(3)) : null;
            }
        }
    }

    @Override
    public OptionalInt register(String queue, List<Registration> instances) {
        return connectionRunner.<OptionalInt, RuntimeException>transaction("registering instances", connection -> {
            LockedQueue lockedQueue = lock(connection, queue);
            if (lockedQueue == null) {
                return OptionalInt.empty();
            }
            checkStarts(connection, lockedQueue.stream(), instances);
            checkPassedSets(connection, lockedQueue, instances);
            return OptionalInt.of(register(connection, lockedQueue, instances));
        });
    }

    private void checkStarts(Connection connection, int stream, List<Registration> instances) throws SQLException {
        if (instances.stream().noneMatch(one -> one.spec().start() instanceof Start.Since)) {
            return;
        }
        try (PreparedStatement statement = connection.prepareStatement(statements.get("queue/read-oldest"))) {
            Parameters.of(statement).add(stream);
            try (ResultSet row = statement.executeQuery()) {
                row.next();
                long micros = row.getLong(1);
                if (!row.wasNull()) {
                    instances.forEach(one -> RecordsRemovedException.check(one.spec(), EventRowMapper.instant(micros)));
                }
            }
        }
    }

    /** Rejects new instances that would start in a partition set that the queue has passed. */
    private void checkPassedSets(Connection connection, LockedQueue lockedQueue, List<Registration> instances)
            throws SQLException {
        if (instances.stream().allMatch(one -> one.spec().start() instanceof Start.Tail)) {
            return;
        }
        try (PreparedStatement statement = connection.prepareStatement(statements.get("queue/read-passed-sets"))) {
            Parameters.of(statement)
                    .add(texts(instances, one -> one.spec().tenant()))
                    .add(texts(instances, one -> one.spec().id()))
                    .add(lockedQueue.queue())
                    .add(lockedQueue.attachment());
            try (ResultSet row = statement.executeQuery()) {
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
        try (PreparedStatement statement = connection.prepareStatement(statements.get("queue/register-instances"))) {
            Parameters.of(statement)
                    .add(lockedQueue.attachment())
                    .add(lockedQueue.stream())
                    .add(texts(instances, one -> one.spec().tenant()))
                    .add(texts(instances, one -> one.spec().id()))
                    .add(texts(instances, one -> one.spec().policy().name()))
                    .add(numbers(instances, one -> one.spec().inFlight()))
                    .add(numbers(instances, one -> one.spec().depthLimit()))
                    .add(texts(instances, one -> one.spec().filter().json()))
                    .add(texts(instances, one -> one.spec().function()))
                    .add(texts(instances, Registration::config))
                    .add(texts(instances, one -> moment(one.spec().start())))
                    .add(lockedQueue.queue());
            try (ResultSet row = statement.executeQuery()) {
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
        try (PreparedStatement statement =
                connection.prepareStatement(statements.get("cursor/notify-parked-request"))) {
            Parameters.of(statement).add(storeContext.channelNames(connection).requests());
            statement.execute();
        }
    }

    private static String[] texts(List<Registration> instances, Function<Registration, @Nullable String> of) {
        return instances.stream().map(of).toArray(String[]::new);
    }

    private static int[] numbers(List<Registration> instances, ToIntFunction<Registration> of) {
        return instances.stream().mapToInt(of).toArray();
    }

    private static @Nullable String moment(Start start) {
        if (start instanceof Start.Since since) {
            return since.moment().toString();
        }
        return start instanceof Start.Beginning ? "-infinity" : null;
    }

    @Override
    public boolean remove(String queue, String tenant, String id) {
        return connectionRunner.<Boolean, RuntimeException>transaction("removing an instance", connection -> {
            LockedQueue lockedQueue = lock(connection, queue);
            if (lockedQueue == null) {
                return false;
            }
            try (PreparedStatement statement = connection.prepareStatement(statements.get("queue/remove-instance"))) {
                Parameters.of(statement).add(lockedQueue.queue()).add(tenant).add(id);
                return MultiResults.of(statement).any();
            }
        });
    }

    @Override
    public List<Instance> list(String queue, String tenant, int limit) {
        return connectionRunner.autocommit("listing instances", connection -> {
            try (PreparedStatement statement = connection.prepareStatement(statements.get("queue/list-instances"))) {
                Parameters.of(statement).add(queue).add(tenant).add(limit);
                return MultiResults.of(statement).all(row -> instance(tenant, row));
            }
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
        return connectionRunner.autocommit("reading functions of instances", connection -> {
            String sql = statements.chain("jdbc/plan-by-index", "queue/list-functions");
            try (PreparedStatement statement = connection.prepareStatement(sql);
                    ResultSet rows = MultiResults.of(statement).skip(1).rows()) {
                Map<String, Set<String>> functions = new HashMap<>();
                while (rows.next()) {
                    functions
                            .computeIfAbsent(rows.getString(1), queue -> new HashSet<>())
                            .add(rows.getString(2));
                }
                return functions;
            }
        });
    }

    @Override
    public List<Subscription> changes(String queue, long since, int limit) {
        return connectionRunner.autocommit("reading changes of instances", connection -> {
            String sql = statements.chain("jdbc/plan-by-index", "queue/read-changes");
            try (PreparedStatement statement = connection.prepareStatement(sql)) {
                Parameters.of(statement).add(queue).add(since).add(limit);
                return MultiResults.of(statement).skip(1).all(PostgresQueueInstances::subscription);
            }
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
                row.getString(10));
    }

    @Override
    public List<Behind> behind(Attachment attachment, int partition) {
        return connectionRunner.autocommit("reading instances that are behind", connection -> {
            String sql = statements.chain("jdbc/plan-by-index", "queue/read-lagging-instances");
            try (PreparedStatement statement = connection.prepareStatement(sql)) {
                Parameters.of(statement).add(attachment.no()).add(partition);
                return MultiResults.of(statement).skip(1).all(PostgresQueueInstances::behind);
            }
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
        return connectionRunner.autocommit("reading a queue's horizon", connection -> {
            try (PreparedStatement statement = connection.prepareStatement(statements.get("queue/read-horizon"))) {
                Parameters.of(statement)
                        .add(attachment.stream())
                        .add(partition)
                        .add(EventRowMapper.micros(attachment.delay()));
                return MultiResults.of(statement).number();
            }
        });
    }

    @Override
    public Map<Long, Integer> depths(Collection<Long> instances, int atMost) {
        long[] numbers = instances.stream().mapToLong(Long::longValue).toArray();
        return connectionRunner.autocommit("reading queue depths", connection -> {
            String sql = statements.chain("jdbc/plan-by-index", "queue/count-depths");
            try (PreparedStatement statement = connection.prepareStatement(sql)) {
                Parameters.of(statement).add(numbers).add(atMost);
                try (ResultSet rows = MultiResults.of(statement).skip(1).rows()) {
                    Map<Long, Integer> depths = new HashMap<>();
                    while (rows.next()) {
                        depths.put(rows.getLong(1), rows.getInt(2));
                    }
                    return depths;
                }
            }
        });
    }

    @Override
    public Blocks blocks() {
        return new PostgresFilterBlockedEntities(storeContext);
    }
}
