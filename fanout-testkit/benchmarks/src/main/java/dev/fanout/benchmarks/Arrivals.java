// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import dev.fanout.benchmarks.PacedAppends.Commit;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Records when the last consumer receives each event. */
final class Arrivals implements Way.Handler {

    private final int consumers;
    private final Map<String, Integer> calls = new ConcurrentHashMap<>();
    private final Map<String, Long> completedAt = new ConcurrentHashMap<>();

    Arrivals(int consumers) {
        this.consumers = consumers;
    }

    @Override
    public void handle(String entity, long version) {
        String event = entity + "/" + version;
        // After a redelivery, the latest call counts.
        if (calls.merge(event, 1, Integer::sum) >= consumers) {
            completedAt.put(event, System.nanoTime());
        }
    }

    /** Returns the number of events that all consumers have received. */
    long completed() {
        return completedAt.size();
    }

    double latencyMillis(Commit commit) {
        return (completedAt.getOrDefault(commit.event(), Long.MAX_VALUE) - commit.at()) / 1e6;
    }
}
