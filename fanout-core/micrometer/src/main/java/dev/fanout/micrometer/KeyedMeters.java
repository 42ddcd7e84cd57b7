// SPDX-License-Identifier: Apache-2.0
package dev.fanout.micrometer;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.DoubleSupplier;
import java.util.function.ToDoubleFunction;

/** Keeps gauges in the registry for each key of the latest reading, and for no other. */
abstract class KeyedMeters<K, V> {

    private final Map<K, List<MeterGroup>> groups = new HashMap<>();
    private volatile Map<K, V> values = Map.of();
    private boolean removed;

    /** Registers the gauges of a new key, and returns their groups. */
    abstract List<MeterGroup> register(K key);

    /** Adds and removes gauges to match. */
    final synchronized void update(Map<K, V> current) {
        if (removed) {
            return;
        }
        values = current;
        current.keySet().forEach(key -> groups.computeIfAbsent(key, this::register));
        groups.forEach((key, meters) -> {
            if (!current.containsKey(key)) {
                meters.forEach(MeterGroup::remove);
            }
        });
        groups.keySet().retainAll(current.keySet());
    }

    final synchronized void remove() {
        update(Map.of());
        removed = true;
    }

    final DoubleSupplier read(K key, ToDoubleFunction<V> figure) {
        return () -> {
            V value = values.get(key);
            return value != null ? figure.applyAsDouble(value) : Double.NaN;
        };
    }
}
