// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal;

import dev.fanout.EntityRef;
import dev.fanout.ParkedEntity;
import dev.fanout.spi.Blocks;
import dev.fanout.spi.LogRecord;
import dev.fanout.spi.Parked.Wish;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

/**
 * Entities that are blocked for instances of queues. Their owners write them with their steps ({@link EnqueueCall}).
 *
 * @param database the shared parts of the store
 */
record PostgresBlocks(Database database) implements Blocks {

    @Override
    public List<Block> of(String queue, int partition) {
        return database.sessions().autocommit("reading blocked entities", connection -> {
            try (PreparedStatement statement = prepare(connection, "plan-by-index", "read-blocks")) {
                Parameters.of(statement).add(queue).add(partition);
                return Answers.of(statement).skip(1).all(PostgresBlocks::block);
            }
        });
    }

    private static Block block(ResultSet row) throws SQLException {
        return new Block(row.getLong(1), row.getLong(2), row.getInt(3), row.getBoolean(4), row.getString(5));
    }

    @Override
    public List<LogRecord> undecided(long instance, long entityNo, long after, int limit, long bytes) {
        return database.sessions().autocommit("reading undecided events", connection -> {
            try (PreparedStatement statement = prepare(connection, "plan-by-index", "read-undecided")) {
                Parameters.of(statement)
                        .add(instance)
                        .add(entityNo)
                        .add(after)
                        .add(limit)
                        .add(bytes);
                EventRows events = new EventRows(database.codec());
                return Answers.of(statement)
                        .skip(1)
                        .all(row -> events.record(row, 1, row.getString(14), row.getLong(15)));
            }
        });
    }

    @Override
    public List<ParkedEntity> parked(String queue, String tenant, String id, int limit) {
        return database.sessions().autocommit("listing parked entities", connection -> {
            try (PreparedStatement statement = prepare(connection, "list-parked-blocks")) {
                Parameters.of(statement).add(queue).add(tenant).add(id).add(limit);
                return Answers.of(statement).all(PostgresParked::entity);
            }
        });
    }

    @Override
    public long unpark(String queue, String tenant, String id, Optional<EntityRef> entity, Wish wish) {
        return database.sessions().<Long, RuntimeException>transaction("asking for parked entities", connection -> {
            try (PreparedStatement statement = prepare(connection, "begin-open", "lock-instance")) {
                Parameters.of(statement).add(queue).add(tenant).add(id);
                List<Long> locked = Answers.of(statement).skip(1).all(row -> row.getLong(1));
                return locked.isEmpty() ? 0 : unpark(connection, locked.get(0), entity, wish);
            }
        });
    }

    private long unpark(Connection connection, long instance, Optional<EntityRef> entity, Wish wish)
            throws SQLException {
        try (PreparedStatement statement = prepare(connection, "unpark-blocks")) {
            Parameters.of(statement)
                    .add(instance)
                    .add(entity.map(EntityRef::tenant).orElse(null))
                    .add(entity.map(EntityRef::type).orElse(null))
                    .add(entity.map(EntityRef::id).orElse(null))
                    .add(wish == Wish.DISCARD);
            return Answers.of(statement).number();
        }
    }

    private PreparedStatement prepare(Connection connection, String... names) throws SQLException {
        return connection.prepareStatement(database.statements().chain(names));
    }
}
