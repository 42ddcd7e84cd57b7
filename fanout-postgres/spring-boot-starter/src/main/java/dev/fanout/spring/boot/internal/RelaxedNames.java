// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal;

import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Treats {@code orders-to-kafka} and {@code ORDERSTOKAFKA}, its spelling in an environment variable, as one key of a map. Boot
 * binds the properties of both spellings to each of them, but keeps both keys.
 */
public final class RelaxedNames {

    private RelaxedNames() {}

    /** Removes each key that is only another spelling of a key with the same values. */
    public static <V> Map<String, V> merge(Map<String, V> bound) {
        Map<String, V> merged = new LinkedHashMap<>(bound);
        merged.keySet()
                .removeIf(key -> bound.keySet().stream()
                        .anyMatch(name -> !name.equals(key)
                                && matches(key, name)
                                && Objects.equals(bound.get(key), bound.get(name))));
        return merged;
    }

    /** Returns the values for a name that the code declares. */
    public static <V> @Nullable V find(Map<String, V> bound, String name) {
        return bound.getOrDefault(name, bound.get(uniform(name)));
    }

    /** Returns whether a key is a name, or its spelling in an environment variable. */
    public static boolean matches(String key, String name) {
        return key.equals(name) || key.equals(uniform(name));
    }

    private static String uniform(String name) {
        return name.toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9]", "");
    }
}
