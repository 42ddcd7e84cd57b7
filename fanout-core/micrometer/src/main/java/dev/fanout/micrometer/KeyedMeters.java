// SPDX-License-Identifier: Apache-2.0
package dev.fanout.micrometer;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.DoubleSupplier;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;

/** Keeps gauges in the registry for each key of the latest reading. */
abstract class KeyedMeters<K, V> {

    private final MeterGroup parent;
    private final Function<V, K> keyOf;
    private final Map<K, List<MeterGroup>> groups = new HashMap<>();
    private volatile Map<K, V> values = Map.of();
    private boolean removed;

    KeyedMeters(MeterGroup parent, Function<V, K> keyOf) {
        this.parent = parent;
        this.keyOf = keyOf;
    }

    /** Registers the gauges of a new key, and returns their groups. */
    abstract List<MeterGroup> register(MeterGroup parent, K key);

    /** Adds the gauges of new keys. Those of absent keys stay, and report NaN. */
    final synchronized void add(List<V> current) {
        if (!removed) {
            values = current.stream().collect(Collectors.toMap(keyOf, value -> value));
            values.keySet().forEach(key -> groups.computeIfAbsent(key, _ -> register(parent, key)));
        }
    }

    /** Adds and removes gauges to match. */
    final synchronized void update(List<V> current) {
        add(current);
        groups.forEach((key, meters) -> {
            if (!values.containsKey(key)) {
                meters.forEach(MeterGroup::remove);
            }
        });
        groups.keySet().retainAll(values.keySet());
    }

    final synchronized void remove() {
        update(List.of());
        removed = true;
    }

    final DoubleSupplier read(K key, ToDoubleFunction<V> figure) {
        return () -> {
            V value = values.get(key);
            return value != null ? figure.applyAsDouble(value) : Double.NaN;
        };
    }
}
