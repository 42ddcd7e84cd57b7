// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.queue;

import dev.fanout.Codec;
import dev.fanout.Event;
import dev.fanout.Payload;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.internal.bridge.FilterSet;
import dev.fanout.internal.store.Queues;
import dev.fanout.internal.store.Queues.Subscription;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Caches the instances of one queue, indexed by tenant and declarative filter.
 * <p>The cache is refreshed after events are read and before they are matched, with one index probe if nothing has
 * changed. Those events were published before the refresh, so every instance registered before their publication is
 * loaded. An instance therefore gets every event published after its registration returns, without a lock or a
 * transaction.
 * <p>Thread-safe: the partitions of a queue share it.
 */
public final class IndexedInstanceCache {

    private static final int PAGE = 10_000;

    private final String queue;
    private final Queues store;
    private final Map<String, Function<Payload, Predicate<Event>>> functions;
    private final Codec codec;

    private final Map<Long, CachedInstance> all = new HashMap<>();
    private final Map<String, FilterSet<CachedInstance>> tenants = new HashMap<>();
    private final Map<String, Set<CachedInstance>> allOfTenant = new HashMap<>();
    private final Map<Long, String> unregistered = new HashMap<>();
    private final HangingFilterCallLimiter hangingCallLimiter = new HangingFilterCallLimiter();
    private long known;
    private long newest;

    /**
     * Creates an empty cache.
     *
     * @param functions the registered instance filters, by name
     * @param codec decodes the instances' configs
     */
    public IndexedInstanceCache(
            String queue, Queues store, Map<String, Function<Payload, Predicate<Event>>> functions, Codec codec) {
        this.queue = queue;
        this.store = store;
        this.functions = functions;
        this.codec = codec;
    }

    /** Returns the filter calls that the queue's partitions no longer wait for. */
    HangingFilterCallLimiter hangingCallLimiter() {
        return hangingCallLimiter;
    }

    /**
     * Loads the changes since the last refresh. Queries outside the lock, so that no partition waits for another's
     * query.
     */
    void refresh() {
        List<Subscription> page;
        do {
            page = store.changes(queue, known(), PAGE);
            load(page);
        } while (page.size() == PAGE);
    }

    /** Returns the sequence number of the last loaded change. */
    synchronized long known() {
        return known;
    }

    /** Skips changes that another thread has loaded meanwhile. */
    private synchronized void load(List<Subscription> page) {
        page.stream().filter(one -> one.change() > known).forEach(one -> {
            load(one);
            known = one.change(); // MUST come last: a change that fails to load must not be skipped
        });
    }

    private void load(Subscription stored) {
        newest = Math.max(newest, stored.no());
        remove(stored);
        if (stored.removed()) {
            return;
        }
        String function = stored.function();
        if (function != null && !functions.containsKey(function)) {
            unregistered.put(stored.no(), function);
        }
        CachedInstance one = new CachedInstance(stored, config(stored), function == null ? null : factory(function));
        all.put(stored.no(), one);
        allOfTenant
                .computeIfAbsent(stored.tenant(), tenant -> new LinkedHashSet<>(2))
                .add(one);
        tenants.computeIfAbsent(stored.tenant(), tenant -> EngineAccess.newFilterSet())
                .put(one, one.filter());
    }

    /**
     * An unregistered function must throw, not accept everything: another partition may load it in the middle of a
     * step.
     */
    private Function<Payload, Predicate<Event>> factory(String function) {
        return functions.getOrDefault(function, config -> {
            throw new IllegalStateException("the instance filter " + function + " is not registered in this process");
        });
    }

    private @Nullable Payload config(Subscription stored) {
        if (stored.function() == null) {
            return null;
        }
        return Payload.of(stored.config() == null ? "null" : stored.config(), codec);
    }

    private void remove(Subscription stored) {
        unregistered.remove(stored.no());
        CachedInstance before = all.remove(stored.no());
        FilterSet<CachedInstance> index = tenants.get(stored.tenant());
        if (before != null && index != null) {
            index.remove(before);
            allOfTenant.computeIfPresent(
                    stored.tenant(), (tenant, set) -> set.remove(before) && set.isEmpty() ? null : set);
            if (index.isEmpty()) {
                tenants.remove(stored.tenant());
            }
        }
    }

    /** Returns all instances of a tenant. */
    synchronized List<CachedInstance> ofTenant(String tenant) {
        return List.copyOf(allOfTenant.getOrDefault(tenant, Set.of()));
    }

    /** Returns the number of a tenant's instances. */
    synchronized int count(String tenant) {
        return allOfTenant.getOrDefault(tenant, Set.of()).size();
    }

    /** Returns the tenant's instances whose declarative filter accepts an event. Calls no filter functions. */
    synchronized Collection<CachedInstance> matching(Event event) {
        FilterSet<CachedInstance> index = tenants.get(event.entity().tenant());
        return index == null ? List.of() : index.passing(event);
    }

    /** Returns an instance by number, or null if it was removed. */
    synchronized @Nullable CachedInstance find(long no) {
        return all.get(no);
    }

    /** Returns the highest loaded instance number. Any instance that becomes visible later has a higher one. */
    synchronized long newest() {
        return newest;
    }

    /**
     * Returns the sorted names of functions in use but not registered here. While any exist, this node cannot match
     * events.
     */
    synchronized Set<String> unregisteredFunctions() {
        return new TreeSet<>(unregistered.values());
    }
}
