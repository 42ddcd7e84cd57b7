// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.cluster;

import dev.fanout.internal.store.InclusionRules;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.Repartitioning;
import dev.fanout.jdbc.internal.NamedStatement;
import dev.fanout.postgres.internal.jdbc.PooledConnectionRunner;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Map;
import java.util.Set;

/**
 * Adds partition sets to streams, and moves attachments past their barriers. Each change is one durable transaction
 * with the usual lock order: streams, attachment, leases. Appends take none of these locks.
 *
 * <p>The log of a sealed set is final once {@link #repartition} commits. A publication that had locked the lane's lease
 * has committed by then, and any later one fails its fencing check. The next owner of the lane reads the new set before
 * it publishes. Child streams need nothing more, because forwarded records also pass through the outbox.
 */
public record PostgresRepartitioning(StoreContext storeContext) implements Repartitioning {

    @Override
    public boolean repartition(String name, int partitions) {
        String channel = storeContext.channelNames().released();
        return storeContext.connectionRunner().transaction("repartitioning " + name, connection -> {
            // All streams, because a rebuild further down locks only its own stream.
            storeContext
                    .prepare(connection, "jdbc/begin-open", "topology/lock-all-streams")
                    .run();
            Layout layout = layout(connection);
            Layout.Stream stream = layout.stream(name)
                    .orElseThrow(() -> new IllegalArgumentException("stream '" + name
                            + "' is not stored; the streams are "
                            + layout.streams().stream().map(Layout.Stream::name).toList()));
            if (stream.currentSet().size() == partitions) {
                return false;
            }
            layout.checkMayRepartition(stream, partitions);
            InclusionRules.checkMayRepartition(layout, stream);
            try (NamedStatement call = storeContext.prepare(
                    connection, "cluster/add-partition-set", "topology/raise-lanes", "topology/notify-released")) {
                call.add(stream.no())
                        .add(partitions)
                        .add(new int[] {stream.lane()})
                        .add(channel);
                call.execute();
            }
            return true;
        });
    }

    @Override
    public void storeKeepsOrder(Map<Integer, Boolean> declared) {
        storeContext.call("storing the declared order", "cluster/store-keeps-order", call -> {
            call.setInts("attachments", declared.keySet(), no -> no)
                    .setInts(
                            "keeping",
                            declared.keySet().stream().filter(declared::get).toList(),
                            no -> no);
            return call.execute();
        });
    }

    @Override
    public Set<Integer> keepingOrder() {
        return storeContext.call(
                "reading the declared order",
                "cluster/read-keeps-order",
                call -> Set.copyOf(call.query(row -> row.getInt("no"))));
    }

    /** Reads the layout from a survey, which includes the running rebuilds. */
    private Layout layout(Connection connection) throws SQLException {
        ClusterSurveyRowMapper survey = new ClusterSurveyRowMapper(storeContext.highestIncarnation(), time -> false);
        try (NamedStatement call = storeContext.prepare(connection, "cluster/survey");
                ResultSet rows = call.executeQuery()) {
            return survey.read(rows).layout();
        }
    }

    @Override
    public boolean pass(Layout.Attachment attachment, int set) {
        String what = "passing the barrier of " + attachment.child();
        PooledConnectionRunner runner = storeContext.connectionRunner();
        if (!runner.autocommit(what, connection -> isAtBarrier(connection, attachment, set, true))) {
            return false;
        }
        String channel = storeContext.channelNames().released();
        return runner.transaction(what, connection -> {
            lockBarrier(connection, attachment, set);
            if (!isAtBarrier(connection, attachment, set, true)) {
                return false;
            }
            String child = enterNextSet(connection, attachment, set);
            try (NamedStatement call = storeContext.prepare(
                    connection, "cluster/move-parked", "topology/move-blocks", "topology/notify-released")) {
                call.add(attachment.no()).add(child).add(channel);
                call.execute();
            }
            return true;
        });
    }

    @Override
    public boolean handOverParked(Lease lease, Layout.Attachment attachment, int set, int partition, Set<Long> busy) {
        String what = "handing over the parked entities of " + attachment.child();
        return storeContext.connectionRunner().autocommit(what, connection -> {
            if (!isAtBarrier(connection, attachment, set, false)) {
                return false;
            }
            try (NamedStatement call =
                    storeContext.prepare(connection, "jdbc/plan-by-index", "cluster/hand-over-parked")) {
                call.set("attachment", attachment.no())
                        .set("set_index", set)
                        .set("partition", partition)
                        .setLongs("busy", busy, Long::longValue)
                        .set("resource", lease.resource())
                        .set("token", lease.token())
                        .set("node", lease.node());
                call.execute();
            }
            return true;
        });
    }

    private boolean isAtBarrier(Connection connection, Layout.Attachment attachment, int set, boolean withRequests)
            throws SQLException {
        try (NamedStatement call = storeContext.prepare(connection, "jdbc/plan-by-index", "cluster/is-at-barrier")) {
            call.set("attachment", attachment.no())
                    .set("epoch", attachment.epoch())
                    .set("set_index", set)
                    .set("with_requests", withRequests);
            return call.results().skip(1).isTrue();
        }
    }

    private void lockBarrier(Connection connection, Layout.Attachment attachment, int set) throws SQLException {
        try (NamedStatement call = storeContext.prepare(connection, "jdbc/begin-engine", "cluster/lock-barrier")) {
            call.add(storeContext.idleTimeout())
                    .set("attachment", attachment.no())
                    .set("epoch", attachment.epoch())
                    .set("set_index", set);
            call.execute();
        }
    }

    /** Returns the child's current name. The commit is durable, because nodes act on it without further checks. */
    private String enterNextSet(Connection connection, Layout.Attachment attachment, int set) throws SQLException {
        try (NamedStatement call = storeContext.prepare(connection, "cluster/pass-barrier", "jdbc/commit-durably")) {
            call.set("attachment", attachment.no())
                    .set("epoch", attachment.epoch())
                    .set("set_index", set);
            return call.results().all(row -> row.getString(1)).getFirst();
        }
    }
}
