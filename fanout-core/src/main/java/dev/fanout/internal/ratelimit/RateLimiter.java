// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.ratelimit;

import dev.fanout.ChildSpec;
import dev.fanout.EntityRef;
import dev.fanout.Rate;
import dev.fanout.RateLimits.Limit;
import dev.fanout.RateLimits.Target;
import dev.fanout.Settings;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Leases.Node;
import dev.fanout.internal.store.Platform;
import dev.fanout.internal.store.RateLimitRecords;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.topology.ChildRegistry;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Caches the rate limits, and holds this process's {@link TokenBucket} for each. A node learns of changes from its
 * survey, at no further cost. A process that only consumes a queue polls for them. Thread-safe.
 */
public final class RateLimiter {

    private static final long UNKNOWN_STAMP = -1;

    private final RateLimitRecords records;
    private final ChildRegistry<?> childRegistry;
    private final Platform platform;
    private final long maxAge;
    private final Map<Target, TokenBucket> buckets = new ConcurrentHashMap<>();

    private volatile Snapshot snapshot;
    private volatile long checkedAt;
    private volatile long evictedAt;
    private volatile boolean hasHadLimits;

    /**
     * The limits as of one stamp and one set of declarations.
     *
     * @param rates the stored rates, and those that this process declares and no node has stored yet
     * @param declared the same without the overrides of operators
     * @param limited the children that have any limit
     */
    private record Snapshot(
            long stamp,
            Object declarations,
            List<Limit> stored,
            Map<Target, Rate> rates,
            Map<Target, Rate> declared,
            Set<String> limited) {}

    /** Creates a limiter that knows only this process's declarations. */
    public RateLimiter(Storage<?> store, ChildRegistry<?> childRegistry, Settings settings) {
        this.records = store.rateLimits();
        this.childRegistry = childRegistry;
        this.platform = store.platform();
        this.maxAge = 2 * settings.reconcileInterval().toNanos();
        this.evictedAt = platform.nanoTime();
        this.checkedAt = evictedAt - maxAge;

        this.snapshot = snapshot(0, List.of());
    }

    /** Returns whether a child has any limit. */
    public boolean isLimited(String child) {
        return snapshot.limited().contains(child);
    }

    /** Returns the bucket for a child's deliveries or those of its rebuild, or null if they have no limit. */
    public @Nullable TokenBucket childBucket(String child, boolean rebuilding) {
        if (!isLimited(child)) {
            return null;
        }
        Map<Target, Rate> rates = snapshot.rates();
        Target target = rebuilding && rates.containsKey(Target.ofRebuild(child))
                ? Target.ofRebuild(child)
                : Target.ofChild(child);
        return bucket(target, rates.get(target));
    }

    /**
     * Returns the bucket of a queue instance, or null if it has no limit.
     *
     * @param isCopy whether the instance inherits the rate that is declared for the default tenant's. It inherits no override.
     */
    public @Nullable TokenBucket instanceBucket(String queue, String tenant, String id, boolean isCopy) {
        Snapshot known = snapshot;
        Target target = Target.ofInstance(queue, tenant, id);
        Rate rate = known.rates().get(target);
        if (rate == null && isCopy) {
            rate = known.declared().get(Target.ofInstance(queue, EntityRef.DEFAULT_TENANT, id));
        }
        return bucket(target, rate != null ? rate : known.rates().get(Target.ofEachInstance(queue)));
    }

    private @Nullable TokenBucket bucket(Target target, @Nullable Rate rate) {
        return rate == null
                ? null
                : buckets.compute(
                        target,
                        (key, known) -> known != null && known.rate().equals(rate)
                                ? known
                                : new TokenBucket(key, rate, records, platform));
    }

    /** Applies changed limits, and stores this node's declarations. MUST run before the node starts a worker. */
    public void onSurvey(Layout layout, List<Node> alive, boolean stopping) {
        long surveyed = records.surveyedStamp();
        update(surveyed);
        // Limits that are newer than the survey may come from a node that it does not show yet.
        if (!stopping
                && snapshot.stamp() == surveyed
                && !snapshot.limited().isEmpty()
                && DeclaredRates.store(childRegistry.all(), snapshot.stored(), layout, alive, records)) {
            refresh();
        }
    }

    /** Reads the limits, unless a survey or an earlier call has recently done so. */
    public void refreshIfStale() {
        if (platform.nanoTime() - checkedAt >= maxAge) {
            refresh();
        }
    }

    /** Reads the limits if they have changed. */
    public void refresh() {
        update(records.stamp());
    }

    /** Concurrent calls can leave an older snapshot, whose stamp then makes the next call read again. */
    @SuppressWarnings("ReferenceEquality") // the registry replaces its list on each change
    private void update(long stamp) {
        Snapshot known = snapshot;
        if (stamp != known.stamp()) {
            // MUST NOT label the limits with the survey's stamp, which may be older: a reset brings that stamp back,
            // and
            // the override would stay in force.
            long before = records.stamp();
            List<Limit> stored = records.list();
            snapshot = snapshot(records.stamp() == before ? before : UNKNOWN_STAMP, stored);
        } else if (known.declarations() != childRegistry.all()) {
            snapshot = snapshot(stamp, known.stored());
        }
        if (stamp != 0) {
            hasHadLimits = true;
        }
        long now = platform.nanoTime();
        checkedAt = now;
        if (now - evictedAt > 30 * maxAge) {
            evictedAt = now;
            buckets.values().removeIf(TokenBucket::isUnused);
        }
    }

    private Snapshot snapshot(long stamp, List<Limit> stored) {
        List<? extends ChildSpec<?>> declared = childRegistry.all();
        Map<Target, Rate> rates = new HashMap<>();
        declared.forEach(child -> rates.putAll(child.rates()));
        stored.forEach(limit -> limit.declared().ifPresent(rate -> rates.put(limit.target(), rate)));
        Map<Target, Rate> withoutOverrides = Map.copyOf(rates);
        stored.forEach(limit -> rates.put(limit.target(), limit.rate()));
        return new Snapshot(
                stamp,
                declared,
                stored,
                rates,
                withoutOverrides,
                rates.keySet().stream().map(Target::child).collect(Collectors.toSet()));
    }

    /** Deletes the schedules that are no longer used. */
    public void sweep() {
        if (hasHadLimits) {
            records.sweep();
        }
    }
}
