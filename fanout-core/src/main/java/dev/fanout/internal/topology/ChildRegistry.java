// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.topology;

import dev.fanout.ChildSpec;
import dev.fanout.UnknownChildException;
import dev.fanout.internal.store.Lag.Place;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Holds the declarations of this process's children, from the builder or attached later. Thread-safe.
 *
 * @param <T> the store's transaction handle
 */
public final class ChildRegistry<T> {

    private final Map<String, ChildSpec<T>> specs = new LinkedHashMap<>();
    private volatile List<ChildSpec<T>> all;

    public ChildRegistry(List<ChildSpec<T>> declared) {
        declared.forEach(spec -> specs.put(spec.name(), spec));
        all = List.copyOf(declared);
    }

    /** Returns an immutable snapshot of the declarations. */
    public List<ChildSpec<T>> all() {
        return all;
    }

    public Optional<ChildSpec<T>> find(String child) {
        return all.stream().filter(spec -> spec.name().equals(child)).findFirst();
    }

    public ChildSpec<T> require(String child) {
        return find(child)
                .orElseThrow(() -> new UnknownChildException(
                        child,
                        all.stream().map(ChildSpec::name).toList(),
                        "in this process, whose code it needs: declare it, or attach a ChildSpec"));
    }

    /**
     * Returns whether this process declares the child on its current stream, and so reports its lag wherever it runs.
     */
    public boolean declares(Place place) {
        return find(place.child())
                .filter(spec -> place.stream().equals(spec.stream()))
                .isPresent();
    }

    public boolean declaresQueue(String child) {
        return find(child).filter(spec -> spec.kind() == ChildSpec.Kind.QUEUE).isPresent();
    }

    public Set<String> names() {
        return Set.copyOf(all.stream().map(ChildSpec::name).toList());
    }

    /** Adds or replaces a declaration. */
    public synchronized void put(ChildSpec<T> spec) {
        specs.put(spec.name(), spec);
        all = List.copyOf(specs.values());
    }
}
