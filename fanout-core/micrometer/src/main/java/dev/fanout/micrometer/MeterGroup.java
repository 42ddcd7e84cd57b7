// SPDX-License-Identifier: Apache-2.0
package dev.fanout.micrometer;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.TimeGauge;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.DoubleSupplier;

/** Meters that share tags and leave the registry together. */
final class MeterGroup {

    private final MeterRegistry registry;
    private final Tags tags;
    private final BooleanSupplier fresh;
    private final List<Meter> meters = new ArrayList<>();

    private boolean removed;

    MeterGroup(MeterRegistry registry, Tags tags, BooleanSupplier fresh) {
        this.registry = registry;
        this.tags = tags;
        this.fresh = fresh;
    }

    /** Returns an independent, empty group with one more tag. */
    MeterGroup with(String key, Object value) {
        return new MeterGroup(registry, tags.and(key, value.toString()), fresh);
    }

    /** Registers a gauge that is NaN while the status is stale. */
    void gauge(String name, String description, DoubleSupplier value) {
        liveGauge(name, description, () -> ifFresh(value));
    }

    /** Registers a gauge that has a value even while the status is stale. */
    void liveGauge(String name, String description, DoubleSupplier value) {
        add(Gauge.builder(name, value::getAsDouble)
                .description(description)
                .tags(tags)
                .register(registry));
    }

    void timeGauge(String name, String description, DoubleSupplier millis) {
        add(TimeGauge.builder(name, () -> ifFresh(millis), TimeUnit.MILLISECONDS)
                .description(description)
                .tags(tags)
                .register(registry));
    }

    private double ifFresh(DoubleSupplier value) {
        return fresh.getAsBoolean() ? value.getAsDouble() : Double.NaN;
    }

    Counter counter(String name, String description) {
        return add(Counter.builder(name).description(description).tags(tags).register(registry));
    }

    /** Registers one counter per constant. Prometheus' {@code increase} misses the first event of a counter that did not start at zero. */
    <E extends Enum<E>> Map<E, Counter> counters(String name, String description, String key, Class<E> values) {
        Map<E, Counter> counters = new EnumMap<>(values);
        for (E value : values.getEnumConstants()) {
            Counter counter = Counter.builder(name)
                    .description(description)
                    .tags(tags.and(key, value.name().toLowerCase(Locale.ROOT)))
                    .register(registry);
            counters.put(value, add(counter));
        }
        return counters;
    }

    Timer timer(String name, String description, List<Duration> buckets) {
        return add(Timer.builder(name)
                .description(description)
                .serviceLevelObjectives(buckets.toArray(Duration[]::new))
                .tags(tags)
                .register(registry));
    }

    synchronized void remove() {
        removed = true;
        meters.forEach(registry::remove);
        meters.clear();
    }

    private synchronized <M extends Meter> M add(M meter) {
        if (removed) {
            registry.remove(meter);
        } else {
            meters.add(meter);
        }
        return meter;
    }
}
