// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.erasure;

import dev.fanout.EntityRef;
import dev.fanout.FanoutException;
import dev.fanout.ValueSearch;
import dev.fanout.internal.store.Erasures;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Limits;
import dev.fanout.jdbc.internal.MultiResults;
import dev.fanout.jdbc.internal.NamedStatement;
import dev.fanout.postgres.internal.jdbc.ChannelNames;
import dev.fanout.postgres.internal.jdbc.EventRowMapper;
import dev.fanout.postgres.internal.jdbc.PooledConnectionRunner;
import dev.fanout.postgres.internal.jdbc.SqlFailures;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Implements {@link Erasures} with the SQL functions of the schema, and reads who received the erased entities. */
public record PostgresErasures(StoreContext storeContext) implements Erasures {

    /** A transaction takes no further entity once it has rewritten this many events. */
    private static final int EVENTS_PER_TRANSACTION = 10_000;

    private static final String NOT_IN_PREREQUISITE_STATE = "55000";

    @Override
    public Batch erase(List<EntityRef> entities) {
        storeContext.selfDeadlockGuard().check(null, entities);
        ChannelNames channels = storeContext.channelNames();
        String[] wakeChannels =
                IntStream.range(0, Limits.LANES).mapToObj(channels::appended).toArray(String[]::new);
        String what = "erasing " + entities.getFirst();
        return longTransaction(what, connection -> {
            try {
                return storeContext.beginDurably(connection, "erasure/erase-entities", call -> {
                    call.setTexts("tenants", entities, EntityRef::tenant)
                            .setTexts("types", entities, EntityRef::type)
                            .setTexts("ids", entities, EntityRef::id)
                            .set("event_limit", EVENTS_PER_TRANSACTION)
                            .set("wake_channels", wakeChannels);
                    return call.query(row -> new Batch(row.getInt(1), row.getInt(2)))
                            .getFirst();
                });
            } catch (SQLException e) {
                if (SqlFailures.lockTimeout(e)) {
                    throw new FanoutException(
                            what + ": an open transaction has held the entity's lock for 30 s; end it and call again."
                                    + " Do not erase inside a transaction that has appended to the entity",
                            e);
                }
                if (NOT_IN_PREREQUISITE_STATE.equals(e.getSQLState())) {
                    String reason = SqlFailures.reason(e).lines().findFirst().orElse("");
                    throw new IllegalStateException(what + " is refused: " + reason.replaceFirst("^ERROR: ", ""));
                }
                if (SqlFailures.forbidden(e)) {
                    throw new FanoutException(
                            what + ": the role lacks a privilege; connect as the schema's owner or as a member of "
                                    + storeContext.schema().value() + "_runner (" + SqlFailures.reason(e) + ")",
                            e);
                }
                throw e;
            }
        });
    }

    @Override
    public long clearCauses(Duration grace, int limit) {
        String what = "clearing the failure causes of erased events";
        return storeContext.connectionRunner().transaction(what, connection -> {
            try (NamedStatement call = storeContext.prepare(
                    connection, "jdbc/begin-engine", "erasure/sweep-erased-timers", "erasure/find-held-entities")) {
                call.add(storeContext.idleTimeout()).add(EventRowMapper.micros(grace));
                return clearCauses(connection, call.results().skip(3).all(row -> row.getLong(1)), true, grace, limit);
            }
        });
    }

    @Override
    public long clearCausesOf(EntityRef entity, Duration grace, int limit) {
        String what = "clearing the failure causes of an erased entity";
        return storeContext.connectionRunner().transaction(what, connection -> {
            try (NamedStatement call = storeContext.prepare(connection, "jdbc/begin-engine", "erasure/find-entity")) {
                call.add(storeContext.idleTimeout())
                        .add(entity.tenant())
                        .add(entity.type())
                        .add(entity.id());
                return clearCauses(connection, call.results().skip(2).all(row -> row.getLong(1)), false, grace, limit);
            }
        });
    }

    private long clearCauses(Connection connection, List<Long> entities, boolean sweep, Duration grace, int limit)
            throws SQLException {
        try (NamedStatement call = storeContext.prepare(
                connection, "jdbc/commit-durably", "erasure/requeue-erased-items", "erasure/clear-erased-causes")) {
            call.add(numbers(entities)).add(EventRowMapper.micros(grace));
            call.add(numbers(entities))
                    .add(sweep)
                    .add(EventRowMapper.micros(grace))
                    .add(limit);
            return call.results().skip(2).number();
        }
    }

    @Override
    public void removeEmptyGroups(String tenant) {
        longTransaction(
                "removing empty rollup groups",
                tx -> storeContext.beginDurably(tx, "erasure/remove-empty-groups", call -> {
                    call.add(tenant);
                    return call.execute();
                }));
    }

    @Override
    public long count(String tenant) {
        return storeContext.longCall("counting a tenant's entities", "erasure/count-tenant-entities", call -> {
            call.add(tenant);
            return call.results().number();
        });
    }

    @Override
    public List<EntityRef> entities(String tenant, Optional<EntityRef> after, int limit) {
        return storeContext.callByIndex("listing a tenant's entities", "erasure/list-tenant-entities", call -> {
            call.add(tenant)
                    .add(after.map(EntityRef::type).orElse(""))
                    .add(after.map(EntityRef::id).orElse(""))
                    .add(limit);
            return call.query(row -> new EntityRef(tenant, row.getString(1), row.getString(2)));
        });
    }

    @Override
    public SearchPage search(ValueSearch search, @Nullable SearchPosition after, int limit) {
        return new SearchPageReader(storeContext, search).read(after, limit);
    }

    @Override
    public Map<Long, Long> erasedVersions(Collection<Long> entities) {
        return byEntity("erasure/read-erased-versions", to -> to.add(numbers(entities)), row -> row.getLong(2));
    }

    @Override
    public Map<Long, OfChild> ofChild(Attachment child, Collection<Long> entities) {
        return byEntity(
                "erasure/read-child-evidence",
                to -> to.add(child.no()).add(numbers(entities)),
                row -> new OfChild(
                        row.getLong(4),
                        row.getString(10),
                        row.getBoolean(5),
                        row.getBoolean(6),
                        row.getBoolean(7),
                        row.getBoolean(8),
                        Set.of((String[]) row.getArray(9).getArray()),
                        types(row)));
    }

    @Override
    public Map<Long, OfQueue> ofQueue(String queue, Collection<Long> entities) {
        return byEntity(
                "erasure/read-queue-evidence",
                to -> to.add(numbers(entities)).add(queue),
                row -> new OfQueue(instances(row, 4), instances(row, 5), types(row)));
    }

    /** Runs a query whose first column is an entity's number. */
    private <R> Map<Long, R> byEntity(String name, StoreContext.Call<?> binder, MultiResults.Reader<R> reader) {
        return storeContext.callByIndex("reading erasures", name, call -> {
            binder.on(call);
            return call.results().toMap(row -> row.getLong(1), reader);
        });
    }

    private static long[] numbers(Collection<Long> entities) {
        return entities.stream().mapToLong(Long::longValue).distinct().toArray();
    }

    private static ErasedTypes types(ResultSet row) throws SQLException {
        return new ErasedTypes(Set.of((String[]) row.getArray(2).getArray()), row.getBoolean(3));
    }

    private static Set<Long> instances(ResultSet row, int column) throws SQLException {
        return Set.of((Long[]) row.getArray(column).getArray());
    }

    /** Runs a transaction that may outlast the engine's network timeout, because it waits for a lock or scans a table. */
    private <R> R longTransaction(String what, PooledConnectionRunner.Step<R, RuntimeException> step) {
        return storeContext.connectionRunner().withLongTimeout(what, connection -> {
            connection.setAutoCommit(false);
            try {
                R result = step.on(connection);
                connection.commit();
                return result;
            } catch (SQLException | RuntimeException e) {
                try {
                    connection.rollback();
                } catch (SQLException alsoThis) {
                    e.addSuppressed(alsoThis);
                }
                throw e;
            }
        });
    }
}
