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
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * One consumer: settles what was handled, and claims more when its hands are free.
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
    private final Probe probe;
    private final StarvationReporter starvation;
    private final Duration poll;
    private final Backoff idle;
    private final Backoff trouble;
    private final CompletableFuture<Boolean> stopped = new CompletableFuture<>();
    private final List<Handled> unsettled = new ArrayList<>();
    private final InHand inHand;

    private volatile boolean stopping;
    private int reach;
    private long claimedAt;
    private boolean gotAll;
    private int emptyClaims;
    private int badRounds;
    private long pausedUntil;

    Runner(
            String name,
            Desk desk,
            ConsumerSpec spec,
            Settings settings,
            Platform platform,
            StarvationReporter starvation,
            InHand inHand,
            Runnable signal) {
        this.name = name;
        this.desk = desk;
        this.spec = spec;
        this.platform = platform;
        this.inHand = inHand;
        this.hands = new Hands(platform, spec.handler(), spec.concurrency(), inHand::isOwn, signal);
        this.blame = new Blame(platform, settings);
        this.probe = new Probe(desk, spec, blame, settings, platform, this::postpone);
        this.starvation = starvation;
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
        hands.end();
        return stopped;
    }

    @Override
    public Next step() {
        if (stopping || hands.stallsIn() <= 0) {
            hands.giveBack();
        }
        unsettled.addAll(hands.handled());
        boolean reached = !unsettled.isEmpty();
        settle();
        if (stopping) {
            starvation.ended();
        }
        starvation.update(() -> desk.hasItems(blame.undecidedLines()));
        if (stopping) {
            if (inHand.isEmpty()) {
                stopped.complete(true);
            }
            return within(Long.MAX_VALUE);
        }
        long pause = pausedUntil - platform.nanoTime();
        if (pause > 0) {
            return new Next(claimSpared().orSooner(within(pause)).nanos(), !reached);
        }
        boolean claims = hands.room(reach) > 0;
        Next next = claims ? claim() : within(Long.MAX_VALUE);
        Next beside = hands.crowdAlone().map(this::claimBeside).orElse(Next.ON_SIGNAL);
        // a step that need not have reached the store ends no outage
        return new Next(next.orSooner(beside).nanos(), !reached && !claims);
    }

    /** What looks like an outage may be that of one instance or tenant, which others should not have to wait for. */
    private Next claimSpared() {
        if (hands.isFull()) {
            return within(poll.toNanos());
        }
        long now = platform.nanoTime();
        List<Item> items = spec.instance() == null ? desk.claimOutOfTurn(blame::isSpared, 1, spec.lease()) : List.of();
        if (items.isEmpty()) {
            items = probe.claim();
        }
        items.forEach(item -> blame.tried(((ClaimedItem) item).line()));
        inHand.leased(items, now);
        hands.take(items, null);
        long search = spec.instance() == null ? desk.searchesIn() : Long.MAX_VALUE;
        return within(Math.min(poll.toNanos(), Math.min(search, probe.dueIn())));
    }

    /** Gives back an item that a probe claimed and has no use for. */
    private void postpone(ClaimedItem item) {
        long now = platform.nanoTime();
        blame.postponed(item);
        inHand.leased(List.of(item), now);
        unsettled.add(new Handled(item, Outcome.retry(trouble.pause(item.attempt())), now));
        settle();
    }

    /** What is in hand may take a second, which other tenants should not have to wait. Nor should it take much longer for their sake. */
    private Next claimBeside(String crowd) {
        long now = platform.nanoTime();
        if (now - claimedAt > LONG.toNanos()) {
            return Next.ON_SIGNAL;
        }
        List<Item> items = desk.claimOutOfTurn(line -> !line.tenant().equals(crowd), spec.concurrency(), spec.lease());
        inHand.leased(items, now);
        hands.take(items, crowd);
        return within(desk.searchesIn());
    }

    private Next claim() {
        long now = platform.nanoTime();
        // Retries come first, so poison items that are slow to fail could occupy the consumer without any pause.
        List<Item> untried = blame.isOutage() ? List.of() : probe.claim();
        if (!untried.isEmpty()) {
            inHand.leased(untried, now);
            hands.take(untried, null);
            return Next.NOW;
        }
        adjust(now - claimedAt);
        int most = Math.max(1, hands.room(reach));
        List<Item> items = spec.instance() == null || spec.tenant() == null
                ? desk.claim(most, spec.lease())
                : desk.claim(spec.tenant(), spec.instance(), most, spec.lease());
        claimedAt = now;
        gotAll = items.size() >= reach;
        if (items.isEmpty()) {
            reach = spec.concurrency(); // what comes next is for others, too
            emptyClaims++;
            return within(idle.pause(emptyClaims).toNanos());
        }
        emptyClaims = 0;
        inHand.leased(items, now);
        hands.take(items, spec.instance() == null ? inHand.crowd() : null);
        // others may fill lines, and nobody says so here
        return within(hands.isFull() ? Long.MAX_VALUE : poll.toNanos());
    }

    /** Claims about as much as is handled until others would miss it. Who found less than he asked for has not been quick. */
    private void adjust(long sinceLast) {
        if (gotAll && sinceLast < SHORT.toNanos()) {
            reach = Math.min(MOST, reach * 2);
        } else if (sinceLast > LONG.toNanos()) {
            reach = Math.max(spec.concurrency(), reach / 2);
        }
    }

    /** After so many nanoseconds, or when something has to be given back. */
    private Next within(long nanos) {
        long next = Math.max(1, Math.min(Math.min(nanos, starvation.dueIn()), hands.stallsIn()));
        return next == Long.MAX_VALUE ? Next.ON_SIGNAL : Next.after(Duration.ofNanos(next));
    }

    private void settle() {
        List<ClaimedItem> done = unsettled.stream()
                .filter(one -> one.outcome().acknowledged())
                .map(Handled::item)
                .toList();
        if (!done.isEmpty()) {
            desk.acknowledge(done);
            unsettled.stream().filter(one -> one.outcome().acknowledged()).forEach(blame::succeeded);
            probe.succeeded();
            starvation.ended();
            pausedUntil = platform.nanoTime();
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
        if (!others.isEmpty() && blame.isOutage() && platform.nanoTime() - pausedUntil >= 0) {
            badRounds++;
            pausedUntil = platform.nanoTime() + trouble.pause(badRounds).toNanos();
        }
    }

    private void settled(List<ClaimedItem> items) {
        inHand.settled(items);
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
        boolean counts = blame.failed(one.item(), one.outcome());
        probe.failed(one.item());
        if (blame.isOutage()) {
            starvation.failed(cause);
        }
        return counts
                ? new Fate(Fate.Kind.FAILED, Duration.ZERO, cause)
                : new Fate(Fate.Kind.LATER, trouble.pause(one.item().attempt()), cause);
    }
}
