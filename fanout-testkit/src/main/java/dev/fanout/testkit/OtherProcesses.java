// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit;

import dev.fanout.Fanout;
import dev.fanout.internal.store.LocalNodes;
import dev.fanout.internal.store.NodeLiveness;
import dev.fanout.internal.store.NodeLiveness.Observed;
import dev.fanout.internal.store.NodeLiveness.State;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.time.Duration;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.List;
import org.awaitility.Awaitility;

/** Keeps a reset from emptying a schema that another process uses. */
final class OtherProcesses {

    private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

    private record Node(long no, String name, long heartbeat, Duration leaseLength) {}

    private OtherProcesses() {}

    /** Throws if a node of another process is alive. It takes a node's lease length to know that it is dead. */
    static void requireNone(Fanout<?> fanout) throws Exception {
        NodeLiveness<Node> liveness = new NodeLiveness<>(Node::no, Node::heartbeat, Node::leaseLength);
        List<Observed<Node>> nodes = Awaitility.await()
                .pollInSameThread()
                .dontCatchUncaughtExceptions()
                .pollDelay(Duration.ZERO)
                .pollInterval(POLL_INTERVAL)
                .forever()
                .until(
                        () -> {
                            long start = System.nanoTime();
                            return liveness.observe(read(fanout), start, System.nanoTime());
                        },
                        seen -> seen.stream().anyMatch(one -> one.state() == State.LIVE)
                                || seen.stream().allMatch(one -> one.state() == State.DEAD));
        for (Observed<Node> one : nodes) {
            if (one.state() == State.LIVE) {
                throw new IllegalStateException("could not reset fanout: node '"
                        + one.node().name() + "' of another process is alive in this database, and would lose its"
                        + " data; give the tests their own database, or stop that process");
            }
        }
        for (Observed<Node> dead : nodes) {
            remove(fanout, dead.node());
        }
    }

    private static List<Node> read(Fanout<?> fanout) throws Exception {
        return fanout.inTransaction(tx -> {
            List<Node> nodes = new ArrayList<>();
            try (PreparedStatement read = EngineReset.prepare(fanout, tx, "reset-read-nodes");
                    ResultSet row = read.executeQuery()) {
                while (row.next()) {
                    if (!LocalNodes.contains(
                            row.getObject(5, OffsetDateTime.class).toInstant())) {
                        nodes.add(new Node(
                                row.getLong(1), row.getString(2), row.getLong(3), Duration.ofMillis(row.getLong(4))));
                    }
                }
            }
            return nodes;
        });
    }

    private static void remove(Fanout<?> fanout, Node node) throws Exception {
        fanout.inTransaction(tx -> {
            try (PreparedStatement delete = EngineReset.prepare(fanout, tx, "reset-remove-node")) {
                delete.setLong(1, node.no());
                return delete.execute();
            }
        });
    }
}
