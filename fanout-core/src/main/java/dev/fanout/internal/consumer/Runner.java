// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.consumer;

import dev.fanout.ConsumerSpec;
import dev.fanout.Outcome;
import dev.fanout.Queue.Item;
import dev.fanout.Settings;
import dev.fanout.internal.consumer.Hands.Handled;
import dev.fanout.internal.step.Backoff;
import dev.fanout.internal.step.Cause;
import dev.fanout.internal.step.Next;
import dev.fanout.internal.step.Worker;
import dev.fanout.spi.Platform;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * One consumer: settles what was handled, keeps the leases of what is being handled, and claims more when its hands are free.
 *
 * <p>States: running → stopping (claims nothing, has given back what was not begun) → stopped (nothing is in hand). It holds no thread
 * while it waits, and no connection while items are handled. What could not be settled, because the database is away, is settled by a
 * later step: the outcomes stay here until the store has taken them.
 */
final class Runner implements Worker {

    /** More than that at once makes no claim cheaper. */
    private static final int MOST = 1_000;

    /** What is claimed should be handled within about this time: it is out of others' reach. */
    private static final Duration SHORT = Duration.ofMillis(200);

    private static final Duration LONG = Duration.ofSeconds(1);

    private final String name;
    private final Desk desk;
    private final ConsumerSpec spec;
    private final Platform platform;
    private final Hands hands;
    private final Blame blame;
    private final Duration poll;
    private final Backoff idle;
    private final Backoff trouble;
    private final CompletableFuture<Boolean> stopped = new CompletableFuture<>();
    private final List<Handled> unsettled = new ArrayList<>();
    /** What is in hand, and when its lease is to be renewed. */
    private final IdentityHashMap<ClaimedItem, Long> renewals = new IdentityHashMap<>();

    private volatile boolean stopping;
    private int reach;
    private long claimedAt;
    private boolean gotAll;
    private int emptyClaims;
    private int badRounds;
    private long pausedUntil;

    Runner(String name, Desk desk, ConsumerSpec spec, Settings settings, Platform platform, Runnable signal) {
        this.name = name;
        this.desk = desk;
        this.spec = spec;
        this.platform = platform;
        this.hands = new Hands(platform, spec.handler(), spec.concurrency(), signal);
        this.blame = new Blame(platform, settings.undecidedFor());
        this.poll = settings.pollInterval();
        this.idle = new Backoff(platform, Duration.ofMillis(10), poll);
        this.trouble = new Backoff(platform, settings.retryBackoff(), settings.retryBackoffCap());
        this.reach = spec.concurrency();
        this.pausedUntil = platform.nanoTime();
    }

    @Override
    public String name() {
        return name;
    }

    /** Completed when nothing is in hand any more. */
    CompletableFuture<Boolean> stop() {
        stopping = true;
        return stopped;
    }

    @Override
    public Next step() {
        unsettled.addAll(hands.handled());
        boolean reached = !unsettled.isEmpty();
        settle();
        reached |= renew();
        if (stopping) {
            return giveBack();
        }
        long pause = pausedUntil - platform.nanoTime();
        if (pause > 0) {
            return within(pause);
        }
        boolean claims = hands.isIdle();
        Next next = claims ? claim() : within(Long.MAX_VALUE);
        Next beside = hands.crowdAlone().map(this::claimBeside).orElse(Next.ON_SIGNAL);
        // a step that need not have reached the store ends no outage
        return new Next(next.orSooner(beside).nanos(), !reached && !claims);
    }

    /** What is in hand may take a second, which other tenants should not have to wait. Nor should it take much longer for their sake. */
    private Next claimBeside(String crowd) {
        long now = platform.nanoTime();
        if (now - claimedAt > LONG.toNanos()) {
            return Next.ON_SIGNAL;
        }
        List<Item> items = desk.claimBeside(crowd, spec.concurrency(), spec.lease());
        leased(items, now);
        hands.take(items, crowd);
        return within(Math.max(1, desk.searchesIn()));
    }

    private Next claim() {
        long now = platform.nanoTime();
        adjust(now - claimedAt);
        List<Item> items = spec.instance() == null || spec.tenant() == null
                ? desk.claim(reach, spec.lease())
                : desk.claim(spec.tenant(), spec.instance(), reach, spec.lease());
        claimedAt = now;
        gotAll = items.size() >= reach;
        if (items.isEmpty()) {
            reach = spec.concurrency(); // what comes next is for others, too
            emptyClaims++;
            return within(idle.pause(emptyClaims).toNanos());
        }
        emptyClaims = 0;
        leased(items, now);
        hands.take(items, spec.instance() == null ? crowd() : null);
        // others may fill lines, and nobody says so here
        return within(hands.isFull() ? Long.MAX_VALUE : poll.toNanos());
    }

    private void leased(List<? extends Item> items, long now) {
        items.forEach(
                item -> renewals.put((ClaimedItem) item, now + spec.lease().toNanos() / 2));
    }

    /** The tenant that has more than half of what is in hand. */
    private @Nullable String crowd() {
        Map<String, Integer> counts = new HashMap<>();
        for (ClaimedItem item : renewals.keySet()) {
            if (counts.merge(item.tenant(), 1, Integer::sum) > renewals.size() / 2) {
                return item.tenant();
            }
        }
        return null;
    }

    /** Claims about as much as is handled until others would miss it. Who found less than he asked for has not been quick. */
    private void adjust(long sinceLast) {
        if (gotAll && sinceLast < SHORT.toNanos()) {
            reach = Math.min(MOST, reach * 2);
        } else if (sinceLast > LONG.toNanos()) {
            reach = Math.max(spec.concurrency(), reach / 2);
        }
    }

    /** After so many nanoseconds, or when a lease has to be renewed. */
    private Next within(long nanos) {
        long now = platform.nanoTime();
        long next = renewals.values().stream()
                .mapToLong(renewal -> Math.max(1, renewal - now))
                .reduce(nanos, Math::min);
        return next == Long.MAX_VALUE ? Next.ON_SIGNAL : Next.after(Duration.ofNanos(next));
    }

    private void settle() {
        List<ClaimedItem> done = unsettled.stream()
                .filter(one -> one.outcome().acknowledged())
                .map(Handled::item)
                .toList();
        if (!done.isEmpty()) {
            desk.acknowledge(done);
            blame.succeeded(done.size());
            badRounds = 0;
            settled(done);
        }
        Map<Fate, List<ClaimedItem>> others = new LinkedHashMap<>();
        unsettled.forEach(one ->
                others.computeIfAbsent(fate(one), any -> new ArrayList<>()).add(one.item()));
        others.forEach((fate, items) -> {
            fate.become(desk, items);
            settled(items);
        });
        if (!others.isEmpty() && blame.isOutage()) {
            badRounds++;
            pausedUntil = platform.nanoTime() + trouble.pause(badRounds).toNanos();
        }
    }

    private void settled(List<ClaimedItem> items) {
        items.forEach(renewals::remove);
        Set<ClaimedItem> gone = Collections.newSetFromMap(new IdentityHashMap<>());
        gone.addAll(items);
        unsettled.removeIf(one -> gone.contains(one.item()));
    }

    /** What becomes of items that are not done. */
    private record Fate(Kind kind, Duration after, String cause) {

        private enum Kind {
            LATER,
            FAILED,
            DEAD
        }

        private void become(Desk desk, List<ClaimedItem> items) {
            switch (kind) {
                case LATER -> desk.release(items, after);
                case FAILED -> desk.fail(items, cause);
                case DEAD -> desk.kill(items, cause);
            }
        }
    }

    private Fate fate(Handled one) {
        if (one.outcome() instanceof Outcome.Retry retry) {
            return new Fate(Fate.Kind.LATER, retry.after(), "");
        }
        if (one.outcome() instanceof Outcome.Unknown) {
            return new Fate(Fate.Kind.LATER, trouble.pause(one.item().attempt()), "");
        }
        if (one.outcome() instanceof Outcome.Park park) {
            return new Fate(Fate.Kind.DEAD, Duration.ZERO, park.why());
        }
        String cause = one.outcome() instanceof Outcome.Failed failed ? Cause.text(failed.cause()) : "";
        if (one.outcome() instanceof Outcome.Failed failed && Cause.isUnreadable(failed.cause())) {
            return new Fate(Fate.Kind.DEAD, Duration.ZERO, cause);
        }
        return blame.failed(one.item().claim())
                ? new Fate(Fate.Kind.FAILED, Duration.ZERO, cause)
                : new Fate(Fate.Kind.LATER, trouble.pause(one.item().attempt()), cause);
    }

    /** Keeps what is being handled for longer; returns whether it had to. */
    private boolean renew() {
        long now = platform.nanoTime();
        List<ClaimedItem> due = renewals.entrySet().stream()
                .filter(entry -> entry.getValue() <= now)
                .map(Map.Entry::getKey)
                .toList();
        if (!due.isEmpty()) {
            desk.extend(due, spec.lease());
            leased(due, now);
        }
        return !due.isEmpty();
    }

    private Next giveBack() {
        List<ClaimedItem> unbegun = hands.end();
        if (!unbegun.isEmpty()) {
            desk.release(unbegun, Duration.ZERO);
            settled(unbegun);
        }
        if (renewals.isEmpty()) {
            stopped.complete(true);
        }
        return within(Long.MAX_VALUE);
    }
}
