// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.consumer;

import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Queue;
import dev.fanout.Queue.Item;
import dev.fanout.Queue.Settled;
import dev.fanout.Settings;
import dev.fanout.internal.failure.FailurePolicy;
import dev.fanout.internal.runtime.Backoff;
import dev.fanout.internal.store.Claims;
import dev.fanout.internal.store.Claims.Claim;
import dev.fanout.internal.store.Claims.Holding;
import dev.fanout.internal.store.Claims.InstanceQueue;
import dev.fanout.internal.store.ItemRetries;
import dev.fanout.internal.store.ItemRetries.Requeued;
import dev.fanout.internal.store.Queues;
import dev.fanout.internal.store.Storage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Acknowledges, releases and extends the claimed items of one queue, for all consumers in this process. Thread-safe. */
public final class ItemSettler {

    private final String queue;
    private final Claims claims;
    private final Queues queues;
    private final ItemRetries itemRetries;
    private final Supplier<FailurePolicy> retryPolicy;
    private final Settings settings;
    private final Backoff backoff;
    private final DepthMonitor depths;
    private final RoundRobinInstanceSelector instanceSelector;
    private final Runnable wakeConsumers;

    ItemSettler(
            String queue,
            Storage<?> store,
            Supplier<FailurePolicy> retryPolicy,
            Settings settings,
            DepthMonitor depths,
            RoundRobinInstanceSelector instanceSelector,
            Runnable wakeConsumers) {
        this.queue = queue;
        this.claims = store.claims();
        this.queues = store.queues();
        this.itemRetries = store.itemRetries();
        this.retryPolicy = retryPolicy;
        this.settings = settings;
        this.backoff = new Backoff(store.platform(), settings.retryBackoff(), settings.retryBackoffCap());
        this.depths = depths;
        this.instanceSelector = instanceSelector;
        this.wakeConsumers = wakeConsumers;
    }

    /** Gives back claims that never became items. */
    void releaseClaims(List<Claim> claimed, Map<Long, InstanceQueue> lines, Holding how) {
        if (!claimed.isEmpty()) {
            claims.hold(claimed, how);
            for (Claim one : claimed) {
                InstanceQueue line = Objects.requireNonNull(lines.get(one.line()));
                instanceSelector.mayHaveMore(line);
                settled(line);
            }
        }
    }

    /** Returns the backoff of the claim with the most attempts. */
    Duration pauseOf(List<Claim> items) {
        return backoff.delay(items.stream().mapToInt(Claim::attempt).max().orElse(1));
    }

    /** Removes completed items. */
    public Settled acknowledge(List<? extends Item> items) {
        return settled(items, splitByOutcome(items, claims::acknowledge));
    }

    /** Records that a claim has removed completed items. */
    void acknowledged(List<ClaimedItem> items) {
        settled(items, new Settled(List.copyOf(items), List.of()));
    }

    /** Releases items without counting a failure. They become available after the delay. */
    public Settled release(List<? extends Item> items, Duration delay) {
        return retry(items, delay, false, null);
    }

    /** Releases failed items. All get the backoff of the item with the most attempts. */
    public Settled fail(List<? extends Item> items, String cause) {
        Duration pause = pauseOf(
                items.stream().map(item -> ClaimedItem.of(queue, item).claim()).toList());
        return retry(items, pause, true, cause);
    }

    /** Releases items for a retry after a pause. Stores the cause, if there is one, also for a failure that does not count. */
    Settled retry(List<? extends Item> items, Duration pause, boolean counts, @Nullable String cause) {
        Holding holding = new Holding(false, pause, counts, counts ? settings.attempts() : 0, cause);
        return settle(items, some -> claims.hold(some, holding));
    }

    /** Returns those of some items that have been dead. Queries the store only for redelivered items. */
    Map<Claim, Requeued> requeued(Stream<ClaimedItem> items) {
        List<Claim> redelivered = items.map(ClaimedItem::claim)
                .filter(claim -> claim.attempt() > 1)
                .toList();
        return redelivered.isEmpty() ? Map.of() : itemRetries.requeued(redelivered);
    }

    /**
     * Records a failure that would count against an item, and returns the shortest wait for its next retry. The
     * item stays live, so its entity's events keep their order. Returns empty if the failure does count, because the queue
     * does not retry such failures or the schedule has ended.
     *
     * @param isLast whether the item would be dead for the first time if the failure counted. A declared schedule starts only then
     */
    Optional<Duration> nextTransientRetry(ClaimedItem item, Outcome failure, boolean isLast) {
        FailurePolicy policy = retryPolicy.get();
        if (isLast && policy.keepsItemOnSchedule(failure) && isFifo(item.line())) {
            return policy.intervalInPlace(itemRetries.countTransientFailure(item.claim()) - 1);
        }
        if (!policy.isRetriedAutomatically(failure)) {
            return Optional.empty();
        }
        int retry = itemRetries.countTransientFailure(item.claim()) - settings.attempts();
        return retry < 0
                ? Optional.of(Duration.ZERO)
                : FailurePolicy.TRANSIENT_SCHEDULE.stream().skip(retry).findFirst();
    }

    private boolean isFifo(InstanceQueue line) {
        return queues.list(queue, line.tenant(), Integer.MAX_VALUE).stream()
                .map(Queue.Instance::spec)
                .anyMatch(spec -> spec.id().equals(line.id()) && spec.policy() == InstanceSpec.Policy.FIFO);
    }

    /** Stores that some instances have begun to fail, or that they work again. */
    void markFailing(List<InstanceQueue> lines, boolean fails) {
        if (!lines.isEmpty()) {
            itemRetries.markFailing(Lines.numbers(lines), fails);
        }
    }

    /** Marks items as dead. */
    Settled markDead(List<? extends Item> items, String cause) {
        return settle(items, some -> claims.hold(some, new Holding(false, Duration.ZERO, true, 0, cause)));
    }

    /** Extends the leases of items. */
    public Settled extend(List<? extends Item> items, Duration lease) {
        return splitByOutcome(items, some -> claims.hold(some, new Holding(true, lease, false, 0, null)));
    }

    private Settled settle(List<? extends Item> items, UnaryOperator<List<Claim>> how) {
        Settled settled = splitByOutcome(items, how);
        items.forEach(
                item -> instanceSelector.mayHaveMore(ClaimedItem.of(queue, item).line()));
        return settled(items, settled);
    }

    private Settled settled(List<? extends Item> items, Settled settled) {
        boolean free = false;
        for (Item item : items) {
            free |= settled(ClaimedItem.of(queue, item).line());
        }
        if (free) {
            wakeConsumers.run();
        }
        return settled;
    }

    private boolean settled(InstanceQueue line) {
        depths.touched(line);
        return instanceSelector.settled(line);
    }

    private Settled splitByOutcome(List<? extends Item> items, UnaryOperator<List<Claim>> how) {
        List<Claim> all =
                items.stream().map(item -> ClaimedItem.of(queue, item).claim()).toList();
        Set<Claim> lost = all.isEmpty() ? Set.of() : new HashSet<>(how.apply(all));
        if (lost.isEmpty()) {
            return new Settled(List.copyOf(items), List.of());
        }
        List<Item> done = new ArrayList<>();
        List<Item> gone = new ArrayList<>();
        items.forEach(item -> (lost.contains(ClaimedItem.of(queue, item).claim()) ? gone : done).add(item));
        return new Settled(done, gone);
    }
}
