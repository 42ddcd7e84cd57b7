// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.rebuild;

import dev.fanout.HistoryPolicy;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.Pruning;
import dev.fanout.internal.store.Pruning.Expired;
import dev.fanout.jdbc.internal.NamedStatement;
import dev.fanout.postgres.internal.jdbc.EventRowMapper;
import dev.fanout.postgres.internal.jdbc.SqlFailures;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Stores history policies and prunes the history, one batch per transaction. */
public record PostgresPruning(StoreContext context) implements Pruning {

    private static final int CHUNKS_PER_BATCH = 50;

    @Override
    public Map<Integer, HistoryPolicy> policies() {
        return context.call(
                "reading history policies",
                "rebuild/read-history-policies",
                call -> call.results().toMap(row -> row.getInt(1), row -> HistoryPolicy.parse(row.getString(2))));
    }

    @Override
    public void setPolicy(int stream, HistoryPolicy policy) {
        context.transaction("setting a history policy", "topology/set-history-policy", call -> {
            call.add(policy.toString()).add(stream);
            return call.execute();
        });
    }

    @Override
    public Map<Integer, Instant> compacted() {
        return cutoffs("rebuild/read-compacted");
    }

    @Override
    public Set<PrunedType> prunedTypes() {
        return context.call(
                "reading pruned event types",
                "rebuild/read-pruned-types",
                call -> Set.copyOf(
                        call.query(row -> new PrunedType(row.getInt(1), row.getString(2), row.getString(3)))));
    }

    /** Reads a time for each stream. */
    private Map<Integer, Instant> cutoffs(String query) {
        return context.call(
                "reading pruned streams",
                query,
                call -> call.results().toMap(row -> row.getInt(1), row -> EventRowMapper.instant(row.getLong(2))));
    }

    @Override
    public boolean summarizeLogs() {
        return context.connectionRunner().longTransaction("summarizing the logs", connection -> {
            try (NamedStatement call = context.prepare(connection, "jdbc/begin-engine", "rebuild/summarize-log")) {
                call.add(context.idleTimeout()).add(CHUNKS_PER_BATCH);
                return call.results().skip(2).number() == CHUNKS_PER_BATCH;
            }
        });
    }

    @Override
    public Progress resume() {
        context.engineTransaction(
                "checking the progress of pruning", "rebuild/reset-history-scans", NamedStatement::execute);
        return context.engineTransaction("reading the progress of pruning", "rebuild/resume-history-scans", call -> {
            ResultSet row = call.results().rows();
            Map<List<Integer>, Scan> scans = new HashMap<>();
            long horizon = 0;
            while (row.next()) {
                Scan scan = new Scan(Set.of((Integer[]) row.getArray(2).getArray()), row.getLong(3));
                scans.put(List.of((Integer[]) row.getArray(1).getArray()), scan);
                horizon = row.getLong(4);
            }
            return new Progress(horizon, scans);
        });
    }

    @Override
    public Routes routes(long after, int limit) {
        return context.connectionRunner().longTransaction("reading the routes in the history", connection -> {
            try (NamedStatement call = context.prepare(connection, "jdbc/begin-engine", "rebuild/find-routes")) {
                call.add(context.idleTimeout()).set("after_seq", after).set("limit", limit);
                ResultSet row = call.results().skip(2).rows();
                Map<List<Integer>, Long> first = new HashMap<>();
                long last = after;
                long events = 0;
                while (row.next()) {
                    first.put(List.of((Integer[]) row.getArray(1).getArray()), row.getLong(2));
                    last = Math.max(last, row.getLong(3));
                    events += row.getLong(4);
                }
                return new Routes(first, last, events == limit);
            }
        });
    }

    @Override
    public Batch prune(Lease lease, Rule rule, Instant now, long after, int limit) {
        try {
            return context.connectionRunner().longTransaction("pruning the history by policy", connection -> {
                try (NamedStatement call = context.prepare(
                        connection,
                        "jdbc/begin-engine",
                        "rebuild/begin-pruning",
                        "rebuild/prune-by-policy",
                        "log/assert-lease")) {
                    call.add(context.idleTimeout())
                            .set("route", numbers(rule.route()))
                            .set("latest_streams", numbers(rule.latest()))
                            .set("windowed_streams", numbers(rule.windowed()))
                            .set("has_cutoff", rule.before().isPresent())
                            .set(
                                    "cutoff_micros",
                                    EventRowMapper.micros(rule.before().orElse(now)))
                            .set("now_micros", EventRowMapper.micros(now))
                            .set("after_seq", after)
                            .set("limit", limit)
                            .addLease(lease);
                    ResultSet row = call.results().skip(3).rows();
                    Batch batch = batch(row);
                    if (row.getBoolean(5)) {
                        // the examined and the retried events
                        context.run(connection, "rebuild/delete-generated-entities", 2L * limit);
                    }
                    return batch;
                } catch (SQLException e) {
                    SqlFailures.throwIfFenced(e, lease);
                    if (SqlFailures.lockTimeout(e)) {
                        throw new LockTimeout(e);
                    }
                    throw e;
                }
            });
        } catch (LockTimeout busy) {
            return new Batch(0, after, true, Set.of());
        }
    }

    private static Batch batch(ResultSet row) throws SQLException {
        row.next();
        String[] holders = (String[]) row.getArray(4).getArray();
        return new Batch(row.getLong(1), row.getLong(2), row.getBoolean(3), Set.of(holders));
    }

    private static int[] numbers(Collection<Integer> streams) {
        return streams.stream().mapToInt(Integer::intValue).toArray();
    }

    /** Rolls back a batch that waited too long for a lock. The next step repeats the batch. */
    private static final class LockTimeout extends RuntimeException {

        private static final long serialVersionUID = 1L;

        LockTimeout(SQLException cause) {
            super(cause);
        }
    }

    @Override
    public Set<Integer> prunable(Set<Integer> streams, Instant before) {
        return context.longCall("finding prunable history", "rebuild/find-prunable", call -> {
            call.add(streams.stream().mapToInt(Integer::intValue).toArray()).add(EventRowMapper.micros(before));
            return Set.copyOf(call.query(row -> row.getInt(1)));
        });
    }

    @Override
    public Pruned prune(Instant before, long after, int limit) {
        long moment = EventRowMapper.micros(before);
        return context.longCall("pruning history", "rebuild/prune-history", call -> {
            call.set("after_seq", after).set("cutoff_micros", moment).set("limit", limit);
            return call.results().one(row -> new Pruned(row.getLong(1), row.getLong(2)));
        });
    }

    /** Deletes expired history, one batch per transaction. A batch may scan the log, so it gets the long timeout. */
    @Override
    public Expired expire(Lease lease, Instant before, Set<Integer> needed, long after, int limit) {
        return context.connectionRunner().longTransaction("pruning expired history", connection -> {
            try (NamedStatement call =
                    context.prepare(connection, "jdbc/begin-engine", "rebuild/expire-history", "log/assert-lease")) {
                call.add(context.idleTimeout())
                        .add(EventRowMapper.micros(before))
                        .add(numbers(needed))
                        .add(after)
                        .add(limit)
                        .addLease(lease);
                return call.results().skip(2).one(PostgresPruning::expired);
            } catch (SQLException e) {
                SqlFailures.throwIfFenced(e, lease);
                throw e;
            }
        });
    }

    private static Expired expired(ResultSet row) throws SQLException {
        Integer[] needed = (Integer[]) row.getArray(4).getArray();
        return new Expired(row.getLong(1), row.getLong(2), row.getBoolean(3), Set.of(needed));
    }

    @Override
    public Map<Integer, Instant> pruned() {
        return cutoffs("rebuild/read-pruned");
    }
}
