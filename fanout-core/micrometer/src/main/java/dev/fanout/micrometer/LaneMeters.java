// SPDX-License-Identifier: Apache-2.0
package dev.fanout.micrometer;

import dev.fanout.FanoutListener.WakeSource;
import dev.fanout.Status;
import io.micrometer.core.instrument.Counter;
import java.util.Map;
import java.util.Objects;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.Nullable;

/** The meters of one lane of the outbox. */
final class LaneMeters {

    private final MeterGroup group;
    private final Map<WakeSource, Counter> published;

    private volatile Status.@Nullable Lag lag;

    LaneMeters(MeterGroup group) {
        this.group = group;
        published = group.counters(
                "fanout.published.events",
                "Events that the relay published, by what woke it",
                "source",
                WakeSource.class);
        group.gauge(
                "fanout.outbox.depth", "Committed events that are not yet published", () -> read(Status.Lag::events));
        group.timeGauge(
                "fanout.outbox.age",
                "Age of the oldest unpublished event",
                () -> read(l -> l.age().toMillis()));
        group.gauge(
                "fanout.outbox.stuck",
                "1 if the outbox is late and not draining, or has no relay",
                () -> read(l -> l.state() == Status.State.STUCK ? 1 : 0));
    }

    void update(Status.Lane lane) {
        lag = lane.lag();
    }

    void published(WakeSource source, int events) {
        Objects.requireNonNull(published.get(source)).increment(events);
    }

    void remove() {
        group.remove();
    }

    private double read(ToDoubleFunction<Status.Lag> value) {
        Status.Lag current = lag;
        return current != null ? value.applyAsDouble(current) : Double.NaN;
    }
}
