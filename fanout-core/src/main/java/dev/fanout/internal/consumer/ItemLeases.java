// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.consumer;

import dev.fanout.Queue.Item;
import dev.fanout.spi.Platform;
import java.time.Duration;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The items that one consumer has claimed and not settled, and how long they are its own. Safe for use by many threads. */
final class ItemLeases {

    private final Platform platform;
    private final long lease;
    private final Runnable onLeased;
    private final IdentityHashMap<Item, Term> terms = new IdentityHashMap<>();

    /** Counted from before the store was asked, so that it is over here first. */
    private record Term(long since, boolean isLost) {}

    ItemLeases(Platform platform, Duration lease, Runnable onLeased) {
        this.platform = platform;
        this.lease = lease.toNanos();
        this.onLeased = onLeased;
    }

    void leased(List<Item> items, long asked) {
        synchronized (this) {
            items.forEach(item -> terms.put(item, new Term(asked, false)));
        }
        if (!items.isEmpty()) {
            onLeased.run();
        }
    }

    /** Ignores items that were settled while the renewal ran, as {@link #lost} does. */
    synchronized void renewed(List<Item> items, long asked) {
        items.forEach(item -> terms.replace(item, new Term(asked, false)));
    }

    synchronized void lost(List<Item> items) {
        items.forEach(item -> terms.replace(item, new Term(0, true)));
    }

    synchronized void settled(List<ClaimedItem> items) {
        items.forEach(terms::remove);
    }

    synchronized boolean isEmpty() {
        return terms.isEmpty();
    }

    /** Whether nobody else can have been given it. */
    synchronized boolean isOwn(Item item) {
        Term term = terms.get(item);
        return term != null && !term.isLost() && platform.nanoTime() - term.since() < lease;
    }

    /** Those of whose lease half is over. */
    synchronized List<Item> toRenew() {
        long now = platform.nanoTime();
        return terms.entrySet().stream()
                .filter(one -> renewedIn(one.getValue(), now) <= 0)
                .map(Map.Entry::getKey)
                .toList();
    }

    /** In how many nanoseconds there are such; {@link Long#MAX_VALUE} for never. */
    synchronized long renewsIn() {
        long now = platform.nanoTime();
        return terms.values().stream()
                .mapToLong(term -> renewedIn(term, now))
                .min()
                .orElse(Long.MAX_VALUE);
    }

    private long renewedIn(Term term, long now) {
        return term.isLost() ? Long.MAX_VALUE : term.since() + lease / 2 - now;
    }

    /** The tenant that has more than half of it. */
    synchronized @Nullable String crowd() {
        Map<String, Integer> counts = new HashMap<>();
        for (Item item : terms.keySet()) {
            if (counts.merge(item.tenant(), 1, Integer::sum) > terms.size() / 2) {
                return item.tenant();
            }
        }
        return null;
    }
}
