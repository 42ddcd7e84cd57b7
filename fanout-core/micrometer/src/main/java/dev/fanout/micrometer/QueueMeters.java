// SPDX-License-Identifier: Apache-2.0
package dev.fanout.micrometer;

import dev.fanout.Queue.Statistics;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.DoubleSupplier;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;

/** The gauges of all queues, tagged by queue and never by instance. */
final class QueueMeters {

    private final MeterGroup parent;
    private final BooleanSupplier fresh;
    private final Map<String, MeterGroup> groups = new HashMap<>();
    private volatile Map<String, Statistics> queues = Map.of();

    QueueMeters(MeterGroup parent, BooleanSupplier fresh) {
        this.parent = parent;
        this.fresh = fresh;
    }

    /** Adds and removes gauges to match. The caller synchronizes. */
    void update(List<Statistics> current) {
        queues = current.stream().collect(Collectors.toMap(Statistics::queue, queue -> queue));
        queues.keySet().forEach(name -> groups.computeIfAbsent(name, this::register));
        groups.forEach((name, group) -> {
            if (!queues.containsKey(name)) {
                group.remove();
            }
        });
        groups.keySet().retainAll(queues.keySet());
    }

    private MeterGroup register(String name) {
        MeterGroup group = parent.with("child", name);
        group.gauge("fanout.queue.items", "Items that wait or are in flight", read(name, Statistics::items));
        group.gauge("fanout.queue.dead.items", "Items that are dead now", read(name, Statistics::dead));
        group.gauge(
                "fanout.queue.filter.failing",
                "1 if the filter function of an instance holds back events",
                read(name, queue -> queue.filterFailure() == null ? 0 : 1));
        group.timeGauge(
                "fanout.queue.age",
                "Age of the oldest item that waits or is in flight",
                read(name, queue -> queue.age().toMillis()));
        group.timeGauge(
                "fanout.queue.unclaimed",
                "Longest time for which an instance has had an available item and no consumer",
                read(name, queue -> queue.unclaimed().toMillis()));
        return group;
    }

    private DoubleSupplier read(String name, ToLongFunction<Statistics> value) {
        return () -> {
            Statistics queue = queues.get(name);
            return queue != null && fresh.getAsBoolean() ? (double) value.applyAsLong(queue) : Double.NaN;
        };
    }
}
