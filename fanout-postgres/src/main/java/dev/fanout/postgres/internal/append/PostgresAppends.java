// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.append;

import dev.fanout.AppendRefusedException;
import dev.fanout.Entity;
import dev.fanout.EntityRef;
import dev.fanout.FanoutException;
import dev.fanout.Payload;
import dev.fanout.Work;
import dev.fanout.internal.store.Appends;
import dev.fanout.internal.store.Layout;
import dev.fanout.jdbc.internal.NamedStatement;
import dev.fanout.jdbc.internal.ThreadTransaction;
import dev.fanout.postgres.internal.jdbc.SelfDeadlockGuard;
import dev.fanout.postgres.internal.jdbc.SqlFailures;
import dev.fanout.postgres.internal.jdbc.StandbyGuard;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import dev.fanout.postgres.internal.topology.LayoutRegistry;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/**
 * Appends through the application's connection. Uses only plain JDBC calls, so that pool and framework proxies see
 * every statement.
 *
 * <p>A failed statement aborts the application's transaction. This class therefore validates what it can before sending
 * anything, and the statements return conflicts and duplicates as values instead of errors.
 */
public final class PostgresAppends implements Appends<Connection> {

    private final StoreContext storeContext;
    private final LayoutRegistry layoutRegistry;
    private final SingleEntityAppendCall single;
    private final AppendBatchCall batchCall;
    private final DistinctBatchCall distinctCall;

    public PostgresAppends(StoreContext storeContext) {
        this.storeContext = storeContext;
        this.layoutRegistry = new LayoutRegistry(storeContext.statements());
        this.single = new SingleEntityAppendCall(storeContext);
        this.batchCall = new AppendBatchCall(storeContext);
        this.distinctCall = new DistinctBatchCall(storeContext);
    }

    @Override
    public List<Result> append(Connection tx, List<EntityAppend> batch) {
        Objects.requireNonNull(tx, "tx");
        Runnable ended = () -> {};
        try {
            requireWritable(tx);
            List<EntityRef> entities = batch.stream().map(EntityAppend::entity).toList();
            writeDeferred(tx, batch);
            ended = storeContext.selfDeadlockGuard().beforeAppend(tx, entities);
            if (DistinctBatchCall.supports(batch)) {
                return distinctCall.run(tx, batch);
            }
            boolean singleCall =
                    batch.size() == 1 && (batch.getFirst().events().size() == 1 || !AppendBatchCall.isLarge(batch));
            List<Result> results = singleCall ? List.of(single.run(tx, batch.getFirst())) : batchCall.run(tx, batch);
            return results.stream().anyMatch(Result.Repeated.class::isInstance)
                    ? withEarlierStreams(tx, batch, results)
                    : results;
        } catch (SQLException e) {
            String more = batch.size() == 1 ? "" : " and " + (batch.size() - 1) + " more";
            throw failure(tx, "appending to " + batch.getFirst().entity() + more, e);
        } finally {
            ended.run();
        }
    }

    @Override
    public void countIgnored(Connection tx, Layout.Attachment attachment, int appends) {
        try {
            requireWritable(tx);
            try (NamedStatement call = storeContext.prepare(tx, "append/count-ignored-appends")) {
                call.set("appends", appends).set("attachment", attachment.no()).set("epoch", attachment.epoch());
                call.execute();
            }
        } catch (SQLException e) {
            throw failure(tx, "counting the ignored appends of " + attachment.child(), e);
        }
    }

    /** Keeps an append from overtaking the events that wait for the commit of the same transaction. */
    private static void writeDeferred(Connection tx, List<EntityAppend> batch) {
        for (ThreadTransaction open : ThreadTransaction.open()) {
            var action = open.beforeAppend();
            if (action != null
                    && SelfDeadlockGuard.physical(open.connection()).equals(SelfDeadlockGuard.physical(tx))) {
                action.accept(batch);
            }
        }
    }

    /** Refuses a connection that has no writable transaction in the database that the engine serves. */
    void requireWritable(Connection tx) throws SQLException {
        refuseUnlessWritable(Objects.requireNonNull(tx, "tx"));
        storeContext.databaseGuard().requireServed(tx);
        storeContext.copyGuard().recheck(tx);
    }

    private static void refuseUnlessWritable(Connection tx) throws SQLException {
        if (tx.isClosed()) {
            throw new AppendRefusedException(
                    "the connection is closed, and nothing can be appended through it:" + " append before closing it");
        }
        if (tx.getAutoCommit()) {
            throw new AppendRefusedException("the connection is in autocommit mode, so there is no transaction for an"
                    + " append to be part of: call setAutoCommit(false), or append within the framework's transaction");
        }
        if (tx.isReadOnly()) {
            throw new AppendRefusedException("the connection is read-only: call setReadOnly(false), or append within a"
                    + " transaction that may write");
        }
    }

    /** Looks up the streams of duplicate appends. Duplicates are rare, so this is a separate round trip. */
    private List<Result> withEarlierStreams(Connection tx, List<EntityAppend> batch, List<Result> results)
            throws SQLException {
        List<Result> complete = new ArrayList<>(results);
        for (int i = 0; i < complete.size(); i++) {
            if (complete.get(i) instanceof Result.Repeated repeated) {
                EntityRef entity = batch.get(i).entity();
                long version = repeated.events().getFirst().version();
                List<Set<Integer>> streams = storeContext
                        .prepare(tx, "append/find-streams")
                        .addAll(entity.tenant(), entity.type(), entity.id(), version)
                        .query(row -> Set.of((Integer[]) row.getArray(1).getArray()));
                complete.set(i, new Result.Repeated(repeated.events(), streams.getFirst()));
            }
        }
        return complete;
    }

    /** Translates the failure of a write in the application's transaction. */
    FanoutException failure(Connection tx, String what, SQLException e) {
        if (SqlFailures.readOnly(e)) {
            return new AppendRefusedException(what + ": " + whyReadOnly(tx), e);
        }
        if (SqlFailures.failedTransaction(e)) {
            return new AppendRefusedException(
                    what + ": an earlier statement has failed this transaction: roll it back", e);
        }
        if (SqlFailures.missing(e)) {
            return new AppendRefusedException(what + ": " + missingSchema(), e);
        }
        return SqlFailures.of(what, e);
    }

    private String missingSchema() {
        return "schema " + storeContext.schema().value()
                + " is missing or does not match this release: start an engine on this database first, or wait until"
                + " a slow first start has created the schema in the background";
    }

    private static String whyReadOnly(Connection tx) {
        return StandbyGuard.isStandby(tx)
                ? "the server is a standby: append on the primary"
                : "the transaction is read-only: append in one that may write";
    }

    @Override
    public Optional<Entity> find(Connection tx, EntityRef entity) {
        try (NamedStatement call = storeContext.prepare(tx, "append/find-entity")) {
            call.add(entity.tenant()).add(entity.type()).add(entity.id());
            return call.results().first(row -> read(entity, row));
        } catch (SQLException e) {
            throw SqlFailures.of("finding " + entity + (SqlFailures.missing(e) ? " (" + missingSchema() + ")" : ""), e);
        }
    }

    @Override
    public Map<String, Set<String>> inDefaultTenant(Connection tx, List<EntityRef> entities) {
        try (NamedStatement call = storeContext.prepare(tx, "append/find-in-default-tenant")) {
            call.setTexts("types", entities, EntityRef::type).setTexts("ids", entities, EntityRef::id);
            return call.results()
                    .toMap(
                            row -> row.getString(1),
                            row -> Set.of((String[]) row.getArray(2).getArray()));
        } catch (SQLException e) {
            throw failure(tx, "reading the default tenant", e);
        }
    }

    private Entity read(EntityRef entity, ResultSet row) throws SQLException {
        long source = row.getLong("source_version");
        OptionalLong sourceVersion = row.wasNull() ? OptionalLong.empty() : OptionalLong.of(source);
        Optional<Payload> state =
                Optional.ofNullable(row.getString("state")).map(json -> Payload.of(json, storeContext.codec()));
        return new Entity(entity, row.getLong("version"), sourceVersion, state, row.getBoolean("deleted"));
    }

    @Override
    public Optional<Layout> layout(Connection tx) {
        try {
            storeContext.copyGuard().recheck(tx);
            if (!test(tx, "append/has-schema")) {
                return Optional.empty();
            }
            Layout stored = layoutRegistry.layout(tx);
            List<Layout.Stream> last = storeContext.lastStreams();
            if (!stored.streams().isEmpty() || last.isEmpty()) {
                return Optional.of(stored);
            }
            // The recovery of an emptied schema stores these streams again. It may have committed since the first read.
            boolean emptied = !test(tx, "append/has-incarnation");
            return Optional.of(emptied ? new Layout(last, List.of()) : layoutRegistry.layout(tx));
        } catch (SQLException e) {
            throw SqlFailures.of("reading streams and children", e);
        }
    }

    private boolean test(Connection tx, String statement) throws SQLException {
        try (NamedStatement call = storeContext.prepare(tx, statement)) {
            return call.results().isTrue();
        }
    }

    @Override
    public <R> R inTransaction(Work<Connection, R> work) throws Exception {
        return storeContext.connectionRunner().applicationTransaction("running a transaction", work);
    }

    @Override
    public <R> R inIndependentTransaction(Work<Connection, R> work) throws Exception {
        return storeContext.overflowTransactions().run(work);
    }

    @Override
    public void refuseSelfDeadlock(Connection tx, List<EntityRef> entities) {
        storeContext.selfDeadlockGuard().check(tx, entities);
    }
}
