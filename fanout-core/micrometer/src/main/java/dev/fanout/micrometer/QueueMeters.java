// SPDX-License-Identifier: Apache-2.0
package dev.fanout.micrometer;

import dev.fanout.Queue.Statistics;
import java.util.List;

/** The gauges of all queues, tagged by queue and never by instance. */
final class QueueMeters extends KeyedMeters<String, Statistics> {

    QueueMeters(MeterGroup parent) {
        super(parent, Statistics::queue);
    }

    @Override
    List<MeterGroup> register(MeterGroup parent, String name) {
        MeterGroup group = parent.with("child", name);
        group.gauge("fanout.queue.items", "Items that wait or are in flight", read(name, Statistics::items));
        group.gauge("fanout.queue.dead.items", "Items that are dead now", read(name, Statistics::dead));
        group.gauge(
                "fanout.queue.filter.failing",
                "1 if the filter function of an instance holds back events",
                read(name, queue -> queue.filterFailure() == null ? 0 : 1));
        group.timeGauge("fanout.queue.age", "Age of the oldest item that waits or is in flight", read(name, queue ->
                (double) queue.age().toMillis()));
        group.timeGauge(
                "fanout.queue.unclaimed",
                "Longest time for which an instance has had an available item and no consumer",
                read(name, queue -> (double) queue.unclaimed().toMillis()));
        return List.of(group);
    }
}
