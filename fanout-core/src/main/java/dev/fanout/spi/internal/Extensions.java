// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spi.internal;

import dev.fanout.spi.Store;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The registry behind {@link Store#extension}: a store's implementations of this package's interfaces. The store fills
 * it in its constructor. Thread-safe.
 */
public final class Extensions {

    private final Map<Class<?>, Object> byType = new ConcurrentHashMap<>();

    /** A part of a store that leads back to the store's registry. */
    public interface Source {
        Extensions extensions();
    }

    public <E> void register(Class<E> type, E implementation) {
        byType.put(type, implementation);
    }

    public <E> Optional<E> find(Class<E> type) {
        return Optional.ofNullable(type.cast(byType.get(type)));
    }

    /**
     * Finds an extension behind a decorator that does not override {@link Store#extension}. The compiler does not
     * require that override, so the decorator would otherwise turn off timers, rate limits and the rollout guards.
     */
    public static <E> Optional<E> behind(Store<?> decorator, Class<E> type) {
        try {
            Object part = decorator.appends() instanceof Source appends ? appends : decorator.tenants();
            return part instanceof Source source ? source.extensions().find(type) : Optional.empty();
        } catch (UnsupportedOperationException partialStore) {
            return Optional.empty();
        }
    }
}
