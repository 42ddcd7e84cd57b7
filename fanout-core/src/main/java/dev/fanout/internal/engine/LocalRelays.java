// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.engine;

import dev.fanout.FanoutListener.WakeSource;
import dev.fanout.internal.cluster.LeaseResources;
import dev.fanout.internal.relay.RelayWorker;
import dev.fanout.internal.runtime.WorkerRunner;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Tracks this node's relays by lane, and wakes them when rows are appended. Thread-safe. */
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

    /** Returns whether the resource had a relay. */
    boolean remove(String resource) {
        Relay relay = relays.remove(resource);
        if (relay != null) {
            relay.worker().storeFinalFrontier();
        }
        return relay != null;
    }

    /** Wakes all relays after a commit in an unknown lane. */
    void notified(WakeSource source) {
        relays.values().forEach(relay -> relay.notified(source));
    }

    /** Wakes the relay of a lane after a commit. */
    void notified(int lane, WakeSource source) {
        Relay relay = relays.get(LeaseResources.lane(lane));
        if (relay != null) {
            relay.notified(source);
        }
    }

    /** Schedules a poll for rows that are about to be committed. */
    void hinted() {
        relays.values().forEach(Relay::hinted);
    }
}
