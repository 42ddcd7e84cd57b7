// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.engine;

import dev.fanout.FanoutListener.WakeSource;
import dev.fanout.internal.cluster.LeaseResources;
import dev.fanout.internal.relay.RelayWorker;
import dev.fanout.internal.runtime.WorkerRunner;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** The relays that this node runs, by the lanes that they own, and the way to tell them of rows. Safe for use by many threads. */
final class LocalRelays {

    private final Map<String, Relay> relays = new ConcurrentHashMap<>();

    private record Relay(RelayWorker worker, WorkerRunner workerRunner) {

        void notified(WakeSource source) {
            if (worker.notified(source)) {
                workerRunner.signal();
            }
        }

        void hinted() {
            worker.hinted().ifPresent(workerRunner::signalAfter);
        }
    }

    void add(String resource, RelayWorker worker, WorkerRunner workerRunner) {
        relays.put(resource, new Relay(worker, workerRunner));
    }

    /** Returns whether there was one. */
    boolean remove(String resource) {
        Relay relay = relays.remove(resource);
        if (relay != null) {
            relay.worker().leave();
        }
        return relay != null;
    }

    /** Rows were committed, in any lane. */
    void notified(WakeSource source) {
        relays.values().forEach(relay -> relay.notified(source));
    }

    /** Rows were committed in a lane. */
    void notified(int lane, WakeSource source) {
        Relay relay = relays.get(LeaseResources.lane(lane));
        if (relay != null) {
            relay.notified(source);
        }
    }

    /** Rows will soon be committed. */
    void hinted() {
        relays.values().forEach(Relay::hinted);
    }
}
