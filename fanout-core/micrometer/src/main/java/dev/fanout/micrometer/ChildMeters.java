// SPDX-License-Identifier: Apache-2.0
package dev.fanout.micrometer;

import dev.fanout.Event;
import dev.fanout.Status;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

/** The meters of one child and its partitions. */
final class ChildMeters {

    /** The values of the {@code outcome} tag. */
    enum DeliveryOutcome {
        APPLIED,
        GATED,
        SKIPPED,
        FILTERED,
        FAILED,
        CONFLICTED,
        PARKED,
        LOST
    }

    private record QueueInstance(String tenant, String id) {}

    private static final List<Duration> LATENCY_BUCKETS = LongStream.of(
                    5, 10, 25, 50, 100, 250, 500, 1_000, 2_500, 10_000, 30_000, 60_000, 300_000)
            .mapToObj(Duration::ofMillis)
            .toList();

    private final MeterGroup group;
    private final Map<DeliveryOutcome, Counter> deliveries;
    private final Counter fallbacks;
    private final Timer latency;
    private final List<MeterGroup> partitionGroups = new ArrayList<>();
    private final Map<QueueInstance, Integer> depths = new ConcurrentHashMap<>();
    private final AtomicBoolean hasDepthGauge = new AtomicBoolean();

    private volatile Map<Integer, Status.Child> partitions = Map.of();

    ChildMeters(MeterGroup group) {
        this.group = group;
        deliveries = group.counters(
                "fanout.deliveries", "Deliveries in this process, by outcome", "outcome", DeliveryOutcome.class);
        fallbacks = group.counter("fanout.fallbacks", "Events that ended in the child's fallback in this process");
        latency = group.timer(
                "fanout.delivery.latency", "Time from the append to the child's checkpoint", LATENCY_BUCKETS);
        group.gauge("fanout.parked.events", "Events that are parked now", () -> sum(Status.Child::parked));
        group.gauge(
                "fanout.lost.events",
                "Events that retention removed before the child read them",
                () -> sum(Status.Child::lost));
        group.gauge("fanout.needs.rebuild", "1 if the child needs a rebuild", () -> any(Status.Child::needsRebuild));
        group.gauge(
                "fanout.stuck",
                "1 if a partition is late and not draining, or no node can run the child",
                () -> any(partition -> partition.lag().state() == Status.State.STUCK));
    }

    /** Takes the child's partitions from a new status. Their number changes if the child is re-attached to another stream. */
    void update(List<Status.Child> current) {
        partitions = current.stream().collect(Collectors.toMap(Status.Child::partition, partition -> partition));
        while (partitionGroups.size() < current.size()) {
            partitionGroups.add(registerPartition(partitionGroups.size()));
        }
        while (partitionGroups.size() > current.size()) {
            partitionGroups.removeLast().remove();
        }
    }

    void count(DeliveryOutcome outcome, long events) {
        Objects.requireNonNull(deliveries.get(outcome)).increment((double) events);
    }

    void fellBack() {
        fallbacks.increment();
    }

    void acknowledged(List<Event> events, Instant now) {
        for (Event event : events) {
            if (!event.replayed()) {
                // the database's clock may be ahead of this one, and a timer drops negative values
                latency.record(
                        event.occurredAt().isAfter(now) ? Duration.ZERO : Duration.between(event.occurredAt(), now));
            }
        }
    }

    void depth(String tenant, String instance, int items) {
        depths.compute(new QueueInstance(tenant, instance), (key, before) -> items == 0 ? null : items);
        if (hasDepthGauge.compareAndSet(false, true)) {
            group.gauge(
                    "fanout.queue.depth",
                    "Items that wait or are in flight, up to 1,000 per instance",
                    this::totalDepth);
        }
    }

    void remove() {
        group.remove();
        partitionGroups.forEach(MeterGroup::remove);
    }

    private MeterGroup registerPartition(int number) {
        MeterGroup meters = group.with("partition", number);
        meters.gauge(
                "fanout.lag.messages",
                "Due events that the child has not processed",
                () -> read(number, p -> p.lag().events()));
        meters.timeGauge(
                "fanout.due.lag",
                "How late the oldest due event is",
                () -> read(number, p -> p.lag().age().toMillis()));
        meters.gauge(
                "fanout.pending.messages",
                "Published events that the child has not processed, due or not",
                () -> read(number, Status.Child::pending));
        return meters;
    }

    private double read(int number, ToLongFunction<Status.Child> value) {
        Status.Child partition = partitions.get(number);
        return partition != null ? (double) value.applyAsLong(partition) : Double.NaN;
    }

    private double sum(ToLongFunction<Status.Child> value) {
        return !partitions.isEmpty()
                ? (double) partitions.values().stream().mapToLong(value).sum()
                : Double.NaN;
    }

    private double any(Predicate<Status.Child> condition) {
        return Math.signum(sum(partition -> condition.test(partition) ? 1 : 0));
    }

    private double totalDepth() {
        return depths.values().stream().mapToDouble(Integer::doubleValue).sum();
    }
}
