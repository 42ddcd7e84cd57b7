// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.cluster;

import dev.fanout.FanoutException;
import dev.fanout.internal.store.FencedException;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.Leases;
import dev.fanout.internal.store.LocalNodes;
import dev.fanout.jdbc.internal.MultiResults;
import dev.fanout.jdbc.internal.NamedStatement;
import dev.fanout.postgres.internal.jdbc.PooledConnectionRunner;
import dev.fanout.postgres.internal.jdbc.SqlFailures;
import dev.fanout.postgres.internal.jdbc.Statements;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import dev.fanout.postgres.internal.schema.KnownMigrations;
import java.sql.Array;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.OffsetDateTime;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/**
 * Stores nodes and leases. Leases are rows and not session locks, because a holder cannot detect the loss of a session
 * lock.
 *
 * <p>A lease is <i>free</i> or <i>owned</i>, and each takeover increments its token. A takeover is a compare-and-set on
 * the token that the node saw when it declared the owner dead, so only one of two contenders succeeds. Every commit of
 * an owner includes the fence ({@code assert-lease.sql}, {@code advance-many.sql}), which locks the row FOR SHARE until
 * the transaction ends, provided that it still has the owner's token. If the fence comes first, the takeover waits for
 * that commit and sees its rows. If the takeover comes first, the fence finds a different token and the stale owner
 * commits nothing.
 *
 * <p>An owner that stalls between its fence and its COMMIT would block a takeover forever. The contender therefore
 * waits 250 ms, terminates the blocking sessions and retries. If it lacks that privilege, the owner's {@code
 * idle_in_transaction_session_timeout}, which is shorter than the lease, ends them.
 *
 * <p>No clocks are compared: nodes detect a dead peer by observing its heartbeat counter.
 */
public final class PostgresLeases implements Leases, AutoCloseable {

    private final StoreContext storeContext;
    private final PooledConnectionRunner connectionRunner;
    private final Statements statements;
    private final Heartbeat heartbeat;
    private final Set<Integer> sharedPolls = ConcurrentHashMap.newKeySet();

    /** For each shared poll, when the last survey began that found no work. */
    private final Map<Integer, Long> idleAt = new ConcurrentHashMap<>();

    private volatile boolean joined;
    private volatile long lastJoined;

    public PostgresLeases(StoreContext storeContext) {
        this.storeContext = storeContext;
        this.connectionRunner = storeContext.connectionRunner();
        this.statements = storeContext.statements();
        this.heartbeat = new Heartbeat(storeContext);
    }

    @Override
    public long join(String name, Duration leaseLength, Set<String> children) {
        joined = true;
        storeContext.relayPollTimes().retain(lane -> false);
        connectionRunner.requireNoCopy(false);
        return connectionRunner.autocommit("joining as a node", connection -> {
            try (NamedStatement call = statements.prepare(connection, "cluster/join-node")) {
                Array names = connection.createArrayOf("text", children.toArray());
                call.addAll(name, leaseLength.toMillis(), names, KnownMigrations.latest());
                try (ResultSet row = call.executeQuery()) {
                    row.next();
                    LocalNodes.add(row.getObject(2, OffsetDateTime.class).toInstant());
                    lastJoined = row.getLong(1);
                    return lastJoined;
                }
            }
        });
    }

    @Override
    public boolean beat(long node) {
        return heartbeat.beat(node);
    }

    @Override
    public void knows(long node, Set<String> children) {
        String channel = storeContext.channelNames().released();
        storeContext.outsidePool("storing a node's children", connection -> {
            Array names = connection.createArrayOf("text", children.toArray());
            statements.run(connection, "cluster/set-node-children", names, node, channel);
            return true;
        });
    }

    @Override
    public Survey survey() {
        Survey survey;
        try {
            survey = survey(Set.copyOf(sharedPolls).stream()
                    .filter(sharedPolls::remove)
                    .mapToInt(poll -> poll)
                    .toArray());
        } catch (FanoutException e) {
            if (!blocked(e)) {
                throw e;
            }
            survey = survey(new int[0]);
        }
        storeContext.rememberStreams(survey.layout());
        Set<String> owned = survey.leases().stream()
                .filter(held -> held.node().equals(OptionalLong.of(lastJoined)))
                .map(Held::resource)
                .collect(Collectors.toSet());
        storeContext.relayPollTimes().retain(lane -> owned.contains("lane/" + lane));
        return survey;
    }

    private Survey survey(int[] polls) {
        long begun = System.nanoTime();
        String opening = polls.length == 0 ? "jdbc/plan-per-call" : "cluster/share-polls";
        return connectionRunner.autocommit("reading nodes and leases", connection -> {
            try (NamedStatement call = statements.prepare(connection, opening, "cluster/survey")) {
                if (polls.length == 0) {
                    return survey(call.results().skip(1).rows());
                }
                call.add(polls).add(storeContext.settings().pollInterval().toNanos() / 1_000);
                MultiResults results = call.results();
                for (int idle : results.all(
                                row -> (Integer[]) row.getArray("idle").getArray())
                        .getFirst()) {
                    idleAt.put(idle, begun);
                    if (idle != TIMERS) {
                        storeContext.relayPollTimes().recordPoll(idle);
                    }
                }
                return survey(results.skip(1).rows());
            }
        });
    }

    @Override
    public Duration share(int poll) {
        sharedPolls.add(poll);
        Long at = idleAt.get(poll);
        return at == null
                ? Duration.ZERO
                : storeContext.settings().pollInterval().minusNanos(System.nanoTime() - at);
    }

    @Override
    public Map<Long, Integer> schemaVersions() {
        return storeContext.call(
                "reading the versions of nodes",
                "cluster/read-node-versions",
                call -> call.results().toMap(row -> row.getLong(1), row -> row.getInt(2)));
    }

    private Survey survey(ResultSet rows) throws SQLException {
        ClusterSurveyRowMapper mapper = new ClusterSurveyRowMapper(
                storeContext.highestIncarnation(), time -> joined && storeContext.isOtherRecovery(time));
        Survey survey = mapper.read(rows);
        storeContext.rateLimitStamp().set(mapper.rateLimitStamp());
        return survey;
    }

    @Override
    public Optional<Lease> take(String resource, long seen, long node) {
        try {
            return tryToTake(resource, seen, node);
        } catch (FanoutException e) {
            if (!blocked(e)) {
                throw e;
            }
        }
        terminateBlockers(resource);
        return tryAgain(resource, seen, node);
    }

    private Optional<Lease> tryAgain(String resource, long seen, long node) {
        try {
            return tryToTake(resource, seen, node);
        } catch (FanoutException e) {
            if (blocked(e)) {
                return Optional.empty();
            }
            throw e;
        }
    }

    private Optional<Lease> tryToTake(String resource, long seen, long node) {
        return connectionRunner.transaction("taking " + resource, connection -> {
            begin(connection);
            try (NamedStatement call = statements.prepare(connection, "cluster/take-lease")) {
                call.set("node", node).set("resource", resource).set("seen_token", seen);
                return call.queryFirst(row -> new Lease(resource, node, row.getLong(1)));
            }
        });
    }

    private void begin(Connection connection) throws SQLException {
        try (NamedStatement call = statements.prepare(connection, "jdbc/begin-engine", "cluster/limit-lock-wait")) {
            call.add(storeContext.idleTimeout());
            call.execute();
        }
    }

    private static boolean blocked(FanoutException failure) {
        return failure.getCause() instanceof SQLException cause && SqlFailures.lockTimeout(cause);
    }

    private void terminateBlockers(String resource) {
        connectionRunner.autocommit("terminating sessions that block " + resource, connection -> {
            try (NamedStatement call = statements.prepare(connection, "cluster/terminate-lease-blockers")) {
                call.add(resource);
                return call.execute();
            } catch (SQLException e) {
                if (SqlFailures.forbidden(e)) {
                    return false;
                }
                throw e;
            }
        });
    }

    @Override
    public void release(Lease lease) {
        String channel = storeContext.channelNames().released();
        storeContext.call("releasing " + lease.resource(), "cluster/release-lease", call -> {
            call.addLease(lease).add(channel);
            return call.execute();
        });
    }

    @Override
    public void remove(long node) {
        String channel = storeContext.channelNames().released();
        storeContext.call("removing node " + node, "cluster/remove-node", call -> {
            call.add(node).add(node).add(channel);
            return call.execute();
        });
    }

    /** Closes the heartbeat's connection. */
    @Override
    public void close() {
        storeContext.closeOutsidePool();
    }

    @Override
    public Crashes crashes(Lease lease) {
        return storeContext.call("reading the crashes of " + lease.resource(), "cluster/read-crashes", call -> {
            call.set("resource", lease.resource());
            return call.queryFirst(row -> new Crashes(
                            row.getInt(1), List.of((String[]) row.getArray(2).getArray())))
                    .orElse(Crashes.NONE);
        });
    }

    @Override
    public void openNote(Lease lease, String event) {
        boolean owned = storeContext.call("noting a call of " + lease.resource(), "cluster/open-crash-note", call -> {
            call.set("resource", lease.resource()).set("token", lease.token()).set("event", event);
            return call.queryAny();
        });
        if (!owned) {
            throw new FencedException(lease);
        }
    }

    @Override
    public void closeNote(Lease lease, String event, int crashes) {
        storeContext.call("closing a note of " + lease.resource(), "cluster/close-crash-note", call -> {
            call.set("resource", lease.resource())
                    .set("token", lease.token())
                    .set("event", event)
                    .set("crashes", crashes);
            return call.queryAny();
        });
    }

    @Override
    public void resetDeaths(Lease lease) {
        storeContext.call("resetting the deaths of " + lease.resource(), "cluster/reset-deaths", call -> {
            call.set("resource", lease.resource()).set("token", lease.token());
            return call.queryAny();
        });
    }
}
