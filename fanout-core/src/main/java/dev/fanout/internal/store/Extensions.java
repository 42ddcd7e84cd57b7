// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The registry behind {@link Store#extension}: a store's implementations of this package's interfaces. The store fills
 * it in its constructor. Thread-safe.
 */
public final class Extensions {

    private final Map<Class<?>, Object> byType = new ConcurrentHashMap<>();

    public <E> void register(Class<E> type, E implementation) {
        byType.put(type, implementation);
    }

    public <E> Optional<E> find(Class<E> type) {
        return Optional.ofNullable(type.cast(byType.get(type)));
    }
}
