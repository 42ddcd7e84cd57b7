// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.engine;

import dev.fanout.FanoutListener.WakeSource;
import dev.fanout.internal.await.RemoteWaitCoordinator;
import dev.fanout.internal.cluster.Resource;
import dev.fanout.internal.log.LogCache;
import dev.fanout.internal.relay.RelaySignals;
import dev.fanout.internal.relay.RelayWorker;
import dev.fanout.internal.runtime.WorkerRunner;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.topology.UpstreamChain;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/** Creates the relays of the lanes that this node owns, and wakes them when rows are appended. Thread-safe. */
final class LocalRelays {

    private final Map<String, Relay> relays = new ConcurrentHashMap<>();
    private final NodeContext<?> node;
    private final Consumer<Set<Integer>> onPublished;
    private volatile boolean othersAlive = true;
    private volatile boolean listening = true;

    private record Relay(int lane, RelayWorker worker, WorkerRunner workerRunner) {

        void notified(WakeSource source, long transaction) {
            if (worker.signals().notified(source, transaction)) {
                workerRunner.signal();
            }
        }

        /** A forwarded row may not be committed yet, so the relay does not linger until the caller's next request. */
        void flush(boolean forwarded) {
            if (forwarded) {
                worker.signals().suspendLinger(RemoteWaitCoordinator.REQUEST_INTERVAL);
            }
            if (worker.signals().requestFlush()) {
                workerRunner.signal();
            }
        }

        void hinted(boolean listening) {
            worker.signals().expectCommit(listening).ifPresent(workerRunner::signalAfter);
        }
    }

    /** @param onPublished receives the streams of each publication */
    LocalRelays(NodeContext<?> node, Consumer<Set<Integer>> onPublished) {
        this.node = node;
        this.onPublished = onPublished;
    }

    WorkerRunner begin(Lease lease, int lane, LogCache logCache) {
        RelayWorker worker = new RelayWorker(
                lease,
                lane,
                node.store(),
                logCache,
                node.config().settings(),
                node.config().listener(),
                node.leaseGuard(),
                () -> othersAlive,
                onPublished);
        WorkerRunner workerRunner = node.runner(worker);
        relays.put(lease.resource(), new Relay(lane, worker, workerRunner));
        return workerRunner;
    }

    /** Cleans up after the lease's relay, if it had one. */
    void ended(Lease lease) {
        Relay relay = relays.remove(lease.resource());
        if (relay != null) {
            relay.worker().storeFinalFrontier();
            // While this node holds the lane's wake lock, the next relay cannot take it and never sleeps.
            node.store().notifications().letGo(relay.lane());
        }
    }

    void setOthersAlive(boolean othersAlive) {
        this.othersAlive = othersAlive;
    }

    void setListening(boolean listening) {
        this.listening = listening;
    }

    /** Wakes all relays after a commit in an unknown lane. */
    void notified(WakeSource source) {
        relays.values().forEach(relay -> relay.notified(source, RelaySignals.UNKNOWN_TRANSACTION));
    }

    /** Wakes the relay of a lane after the notification of a commit. */
    void notified(int lane, long transaction) {
        Relay relay = relays.get(Resource.LaneResource.name(lane));
        if (relay != null) {
            relay.notified(WakeSource.NOTIFICATION, transaction);
        }
    }

    /**
     * Ends the linger of the local relays on the path to a child, because a caller waits for it.
     *
     * @return whether this node runs all relays on that path
     */
    boolean flush(String child, Layout layout) {
        Layout.Attachment attachment = layout.attachment(child).orElse(null);
        if (attachment == null) {
            return false;
        }
        List<Layout.Attachment> path = new ArrayList<>(UpstreamChain.upstream(layout, attachment));
        path.add(attachment);
        boolean allLocal = true;
        for (int hop = 0; hop < path.size(); hop++) {
            Relay relay = layout.stream(path.get(hop).stream())
                    .map(stream -> relays.get(Resource.LaneResource.name(stream.lane())))
                    .orElse(null);
            if (relay == null) {
                allLocal = false;
            } else {
                relay.flush(hop > 0);
            }
        }
        return allLocal;
    }

    /** Schedules a poll for rows that are about to be committed. */
    void expectCommit() {
        relays.values().forEach(relay -> relay.hinted(listening));
    }
}
