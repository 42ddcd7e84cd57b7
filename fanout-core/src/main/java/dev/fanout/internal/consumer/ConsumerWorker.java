// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.consumer;

import dev.fanout.ConsumerSpec;
import dev.fanout.Outcome;
import dev.fanout.Queue.Item;
import dev.fanout.Queue.Settled;
import dev.fanout.Settings;
import dev.fanout.internal.consumer.ItemDispatcher.Handled;
import dev.fanout.internal.failure.CallBudget.Turn;
import dev.fanout.internal.failure.FailurePolicy;
import dev.fanout.internal.failure.FailureVerdict;
import dev.fanout.internal.failure.ItemFailures;
import dev.fanout.internal.runtime.Backoff;
import dev.fanout.internal.runtime.NextStep;
import dev.fanout.internal.runtime.Worker;
import dev.fanout.spi.Claims.Claim;
import dev.fanout.spi.Claims.Line;
import dev.fanout.spi.Platform;
import dev.fanout.spi.internal.InstanceProbes.Contents;
import dev.fanout.spi.internal.ItemRetries.Requeued;
import dev.fanout.spi.internal.SelectiveClaims;
import dev.fanout.spi.internal.SelectiveClaims.Retry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs one consumer: settles handled items, and claims more when handler threads are free.
 * <p>States: running → stopping (claims nothing, releases items not yet started) → stopped (nothing in flight). It
 * holds no thread while it waits, and no connection while items are handled. Outcomes stay in memory until the store
 * has recorded them, so a later step settles them after a database outage.
 */
final class ConsumerWorker implements Worker {

    /** Larger claims are no cheaper per item. */
    private static final int MAX_CLAIM = 1_000;

    /** The target time for handling one claim, during which other consumers cannot take its items. */
    private static final Duration FAST_CLAIM = Duration.ofMillis(200);

    private static final Duration SLOW_CLAIM = Duration.ofSeconds(1);

    /** While first attempts keep failing, they are the better probes, so this many precede each retry. */
    private static final int PROBES_PER_RETRY = 4;

    private final String name;
    private final ItemClaimer itemClaimer;
    private final ConsumerSpec spec;
    private final Platform platform;
    private final ItemDispatcher itemDispatcher;
    private final RetryClaimer retries;
    private final ItemFailures failures;
    private final BiConsumer<ClaimedItem, Outcome> died;
    private final int attempts;
    private final HandlerOutageReporter starvation;
    private final Duration poll;
    private final Backoff idleBackoff;
    private final Backoff failureBackoff;
    private final CompletableFuture<Boolean> stopped = new CompletableFuture<>();
    private final List<Handled> unsettled = new ArrayList<>();
    private final ItemLeases itemLeases;

    private volatile boolean stopping;
    private int claimSize;
    private long claimedAt;
    private boolean lastClaimWasFull;
    private int emptyClaims;

    /** Whether the last claim got all the first attempts that it asked for, so that more probably wait. */
    private boolean hasFirstAttempts;

    private int probes;

    /** The instance that every second probe claims from, to get past poison events that all instances share. */
    private @Nullable Line focus;

    private boolean probedFocus;

    /** Whether the last claim found nothing, with no item in flight. */
    private boolean idle = true;

    /** When the backoff after the last empty claim ends. An earlier step was signalled, and probably finds items. */
    private long pollAt;

    /** What the probe before the last claim found; null if there was no probe. */
    private @Nullable Contents lastContents;

    /** Claims first attempts and retries, and keeps the claimed items leased. */
    record ItemSource(ItemClaimer claimer, RetryClaimer retries, ItemLeases leases) {}

    /** Judges failed calls, and reports outages and dead items. */
    record FailureHandling(
            ItemFailures failures, HandlerOutageReporter starvation, BiConsumer<ClaimedItem, Outcome> died) {}

    ConsumerWorker(
            String name,
            ConsumerSpec spec,
            Settings settings,
            Platform platform,
            ItemSource source,
            ItemDispatcher itemDispatcher,
            FailureHandling handling) {
        this.name = name;
        this.spec = spec;
        this.platform = platform;
        this.itemClaimer = source.claimer();
        this.retries = source.retries();
        this.itemLeases = source.leases();
        this.itemDispatcher = itemDispatcher;
        this.failures = handling.failures();
        this.starvation = handling.starvation();
        this.died = handling.died();
        this.attempts = settings.attempts();
        this.poll = settings.pollInterval();
        this.idleBackoff = new Backoff(platform, Duration.ofMillis(10), poll);
        this.failureBackoff = new Backoff(platform, settings.retryBackoff(), settings.retryBackoffCap());
        this.claimSize = spec.concurrency();
    }

    @Override
    public String name() {
        return name;
    }

    /** Returns the item of a handler call that has run for longer than a limit. Safe to call from any thread. */
    Optional<ClaimedItem> runningLongerThan(Duration limit) {
        return itemDispatcher.runningLongerThan(limit);
    }

    /** Requests a stop. The future completes when no item is in flight. */
    CompletableFuture<Boolean> stop() {
        stopping = true;
        itemDispatcher.end();
        return stopped;
    }

    @Override
    public NextStep step() {
        itemDispatcher.resume();
        if (stopping || itemDispatcher.stallsIn() <= 0) {
            itemDispatcher.releaseWaiting();
        }
        unsettled.addAll(itemDispatcher.handled());
        boolean reached = !unsettled.isEmpty();
        settle();
        if (stopping) {
            starvation.ended();
        }
        starvation.update(() -> itemClaimer.hasItems(failures.undecidedInstances(platform.nanoTime())));
        if (stopping) {
            if (itemLeases.isEmpty()) {
                stopped.complete(true);
            }
            return within(Long.MAX_VALUE);
        }
        claimRetries(true);
        long pause = itemDispatcher.turnIn(Turn.FIRST_ATTEMPT);
        boolean claims = pause <= 0 && itemDispatcher.capacity(claimSize) > 0;
        NextStep next = claims ? claim() : pause > 0 ? claimUnaffected(pause) : within(Long.MAX_VALUE);
        if (pause <= 0) {
            next = next.orSooner(itemDispatcher
                    .onlyNoisyTenant()
                    .map(this::claimForOtherTenants)
                    .orElse(NextStep.ON_SIGNAL));
        }
        if (!hasFirstAttempts) {
            claimRetries(false);
            long retryIn = Math.max(retries.dueIn(), itemDispatcher.turnIn(Turn.RETRY));
            next = next.orSooner(within(itemDispatcher.isFull() ? Long.MAX_VALUE : retryIn));
        }
        // A step that may not have reached the store must not end an outage.
        return new NextStep(next.nanos(), !reached && !claims);
    }

    /** Claims the retries that the budget allows, either before first attempts or for the threads that those leave free. */
    private void claimRetries(boolean beforeFirstAttempts) {
        for (int i = 0; i < spec.concurrency(); i++) {
            if (retries.hasRequeued()) {
                itemDispatcher.skipRetryPause();
            }
            boolean yields = beforeFirstAttempts && itemDispatcher.isProbing() && probes < PROBES_PER_RETRY;
            int most = yields ? 0 : itemDispatcher.retryCapacity(beforeFirstAttempts);
            long now = platform.nanoTime();
            List<Item> items = most == 0 ? List.of() : retries.claim(most);
            if (items.isEmpty()) {
                return;
            }
            probes = 0;
            itemLeases.leased(items, now);
            Set<Claim> wereDead = Set.of();
            try {
                wereDead = itemClaimer
                        .requeued(items.stream().map(ClaimedItem.class::cast))
                        .keySet();
            } finally {
                itemDispatcher.takeRetries(items, wereDead);
            }
        }
    }

    /** Claims during backoff: an apparent outage may affect only one instance or tenant, and must not delay the others. */
    private NextStep claimUnaffected(long pause) {
        if (itemDispatcher.isFull() || spec.instance() != null) {
            return within(pause);
        }
        long now = platform.nanoTime();
        List<Item> items =
                itemClaimer.claimOutOfTurn(failures::mayBeUnaffected, 1, spec.lease(), retries::firstAttempts);
        items.forEach(item -> failures.tried(((ClaimedItem) item).line()));
        itemLeases.leased(items, now);
        itemDispatcher.take(items, null);
        return within(Math.min(pause, Math.min(poll.toNanos(), itemClaimer.nextScanIn())));
    }

    /**
     * Claims for other tenants while a noisy tenant's items are in flight, which may take a second. Stops after that
     * second, so that the noisy tenant is not starved either.
     */
    private NextStep claimForOtherTenants(String noisyTenant) {
        long now = platform.nanoTime();
        if (now - claimedAt > SLOW_CLAIM.toNanos()) {
            return NextStep.ON_SIGNAL;
        }
        List<Item> items = itemClaimer.claimOutOfTurn(
                line -> !line.tenant().equals(noisyTenant), spec.concurrency(), spec.lease(), retries::firstAttempts);
        itemLeases.leased(items, now);
        itemDispatcher.take(items, noisyTenant);
        return within(itemClaimer.nextScanIn());
    }

    private NextStep claim() {
        long now = platform.nanoTime();
        adjustClaimSize(now - claimedAt);
        boolean probing = itemDispatcher.isProbing();
        int most = probing ? 1 : Math.max(1, itemDispatcher.capacity(claimSize));
        Contents contents = idle && emptyClaims > 0 && now - pollAt >= 0 ? itemClaimer.contents(spec) : null;
        // Any change needs a claim, because even an empty one makes the DepthMonitor report depths and dead items.
        boolean skips = contents != null && !contents.claimable() && contents.equals(lastContents);
        List<Item> items = skips ? List.of() : probing ? claimProbe() : claimItems(most);
        hasFirstAttempts = items.size() >= most;
        lastContents = contents;
        claimedAt = now;
        idle = items.isEmpty() && itemLeases.isEmpty();
        lastClaimWasFull = !probing && items.size() >= claimSize;
        if (items.isEmpty()) {
            claimSize = spec.concurrency(); // leave some of the next items to other consumers
            emptyClaims++;
            long delay = idleBackoff.delay(emptyClaims).toNanos();
            pollAt = now + delay;
            return within(delay);
        }
        emptyClaims = 0;
        itemLeases.leased(items, now);
        itemDispatcher.take(items, spec.instance() == null ? itemLeases.noisyTenant() : null);
        // Poll, because other processes enqueue without notifying this one.
        return within(itemDispatcher.isFull() ? Long.MAX_VALUE : poll.toNanos());
    }

    private List<Item> claimItems(int most) {
        return spec.instance() == null || spec.tenant() == null
                ? itemClaimer.claim(most, spec.lease(), retries::firstAttempts)
                : itemClaimer.claim(spec.tenant(), spec.instance(), most, spec.lease(), retries::firstAttempts);
    }

    private List<Item> claimProbe() {
        probes = Math.min(probes + 1, PROBES_PER_RETRY);
        probedFocus = !probedFocus;
        if (focus != null && probedFocus) {
            List<Item> items = itemClaimer.claim(focus.tenant(), focus.id(), 1, spec.lease(), retries::firstAttempts);
            if (!items.isEmpty()) {
                return items;
            }
            focus = itemLeases.isEmpty() ? null : focus;
        }
        List<Item> items = claimItems(1);
        focus = focus == null && !items.isEmpty() ? ((ClaimedItem) items.get(0)).line() : focus;
        return items;
    }

    /**
     * Adapts the claim size to the handler's speed. It grows only after a full claim: a partial one says nothing about
     * speed.
     */
    private void adjustClaimSize(long sinceLast) {
        if (lastClaimWasFull && sinceLast < FAST_CLAIM.toNanos()) {
            claimSize = Math.min(MAX_CLAIM, claimSize * 2);
        } else if (sinceLast > SLOW_CLAIM.toNanos()) {
            claimSize = Math.max(spec.concurrency(), claimSize / 2);
        }
    }

    /** Schedules the next step after the given nanoseconds, or sooner if items must be released or a report is due. */
    private NextStep within(long nanos) {
        long next = Math.max(1, Math.min(Math.min(nanos, starvation.dueIn()), itemDispatcher.stallsIn()));
        return next == Long.MAX_VALUE ? NextStep.ON_SIGNAL : NextStep.after(Duration.ofNanos(next));
    }

    private void settle() {
        List<Handled> done =
                unsettled.stream().filter(one -> one.outcome().acknowledged()).toList();
        if (!done.isEmpty()) {
            itemClaimer.acknowledge(items(done));
            starvation.ended();
            focus = null;
            done.forEach(one -> retries.settled(one, null));
            settled(done);
        }
        Map<Claim, Requeued> requeued = itemClaimer.requeued(unsettled.stream()
                .filter(one -> !(one.outcome() instanceof Outcome.Retry))
                .map(Handled::item));
        Map<Settlement, List<Handled>> others = new LinkedHashMap<>();
        unsettled.forEach(one -> others.computeIfAbsent(
                        settlement(one, requeued.get(one.item().claim())), any -> new ArrayList<>())
                .add(one));
        others.forEach((settlement, some) -> {
            List<Item> lost = settlement.apply(itemClaimer, items(some)).lost();
            for (Handled one : some) {
                Retry retry = retries.retry(one.item());
                boolean dead = settlement.verdict() == FailureVerdict.POISON
                        || (settlement.verdict() == FailureVerdict.COUNTED
                                && (retry == null ? 0 : retry.failures()) + 1 >= attempts);
                if (dead && !lost.contains(one.item())) {
                    died.accept(one.item(), one.outcome());
                }
                retries.settled(one, dead || (settlement.cause() == null && retry == null) ? null : settlement.after());
            }
            settled(some);
        });
    }

    private static List<ClaimedItem> items(List<Handled> handled) {
        return handled.stream().map(Handled::item).toList();
    }

    private void settled(List<Handled> handled) {
        itemLeases.settled(items(handled));
        Set<Handled> gone = Collections.newSetFromMap(new IdentityHashMap<>());
        gone.addAll(handled);
        unsettled.removeIf(gone::contains);
    }

    /** How to settle items that were not acknowledged. A null cause keeps the stored one. */
    private record Settlement(
            FailureVerdict verdict,
            Duration after,
            @Nullable String cause) {
        private Settled apply(ItemClaimer itemClaimer, List<ClaimedItem> items) {
            return verdict == FailureVerdict.POISON
                    ? itemClaimer.markDead(items, String.valueOf(cause))
                    : itemClaimer.retry(items, after, verdict == FailureVerdict.COUNTED, cause);
        }
    }

    /** The backoff of a requeued item starts again, because its entity's later items wait for it. */
    private Settlement settlement(Handled handled, @Nullable Requeued requeued) {
        ClaimedItem item = handled.item();
        Outcome outcome = handled.outcome();
        Retry retry = retries.retry(item);
        Duration early = retry == null ? Duration.ZERO : retry.early();
        FailureVerdict verdict = handled.verdict();
        if (verdict == null) {
            return new Settlement(FailureVerdict.UNDECIDED, early, null);
        }
        if (outcome instanceof Outcome.Retry deferral) {
            return new Settlement(verdict, deferral.after(), retry == null ? null : SelectiveClaims.DEFERRED);
        }
        String cause = failures.explain(outcome);
        if (verdict == FailureVerdict.POISON) {
            return new Settlement(verdict, Duration.ZERO, cause);
        }
        if (verdict == FailureVerdict.UNDECIDED && requeued != null) {
            verdict = failures.afterRequeue(item.claim().no(), outcome, requeued.scheduled());
        }
        if (FailurePolicy.isOutage(outcome) || failures.suspectsOutage()) {
            starvation.failed(cause, FailurePolicy.kindOf(outcome));
        }
        if (!early.isZero()) {
            return new Settlement(FailureVerdict.UNDECIDED, early, cause);
        }
        Optional<Duration> scheduled =
                verdict == FailureVerdict.COUNTED ? itemClaimer.nextTransientRetry(item, outcome) : Optional.empty();
        verdict = scheduled.isPresent() ? FailureVerdict.UNDECIDED : verdict;
        Duration backoff = failureBackoff.delay(
                requeued == null
                        ? item.attempt()
                        : verdict == FailureVerdict.COUNTED ? requeued.failures() + 1 : requeued.attempts());
        return new Settlement(
                verdict, scheduled.filter(wait -> wait.compareTo(backoff) > 0).orElse(backoff), cause);
    }
}
