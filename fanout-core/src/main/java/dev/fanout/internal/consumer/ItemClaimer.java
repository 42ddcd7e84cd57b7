// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.consumer;

import dev.fanout.ConsumerSpec;
import dev.fanout.Event;
import dev.fanout.FanoutException;
import dev.fanout.Queue.Dead;
import dev.fanout.Queue.Item;
import dev.fanout.Queue.Settled;
import dev.fanout.Settings;
import dev.fanout.internal.consumer.ClaimScheduler.Look;
import dev.fanout.internal.log.EventCache;
import dev.fanout.internal.log.EventCache.Found;
import dev.fanout.internal.runtime.Backoff;
import dev.fanout.spi.Claims;
import dev.fanout.spi.Claims.Claim;
import dev.fanout.spi.Claims.Holding;
import dev.fanout.spi.Claims.Line;
import dev.fanout.spi.Platform;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/**
 * Hands out the items of a queue's lines and takes them back, for all consumers of this process. Safe for use by many threads.
 *
 * <p>A claim asks the lines whose turn it is ({@link ClaimScheduler}), first those that are odd, so that what came back or was left behind does
 * not wait for ever beside lines that are never empty, then plain ones, all at once. When that gives nothing it searches, and from time
 * to time anyway: what comes into a line that was empty would otherwise wait until all others are.
 */
public final class ItemClaimer {

    /** For how many times the attempts that an item has an event is not blamed that can't be read while no other can be. */
    private static final int DOUBTED = 3;

    private static final int PROBED_LINES = 100;

    private static final String UNREADABLE = "its event can't be read";
    private static final String GONE = "its event is not in the history any more";

    private final String queue;
    private final Claims claims;
    private final Settings settings;
    private final BacklogScanner backlogScanner;
    private final Backoff backoff;
    private final EventCache eventCache;
    private final DepthMonitor depths;
    private final BacklogPager probed;
    private final ClaimScheduler claimScheduler = new ClaimScheduler();
    private final List<Runnable> waiting = new CopyOnWriteArrayList<>();
    /** The generation of {@link EventCache} in which the lines of the rota were read. */
    private volatile long linesGeneration;

    ItemClaimer(
            String queue,
            Claims claims,
            Settings settings,
            Platform platform,
            EventCache eventCache,
            DepthMonitor depths) {
        this.queue = queue;
        this.claims = claims;
        this.settings = settings;
        this.backlogScanner = new BacklogScanner(queue, claims, claimScheduler, platform);
        this.backoff = new Backoff(platform, settings.retryBackoff(), settings.retryBackoffCap());
        this.eventCache = eventCache;
        this.depths = depths;
        this.probed = new BacklogPager(queue, claims, PROBED_LINES);
    }

    /**
     * Claims items of any instances.
     *
     * @param most how many at the most
     * @param lease for how long
     * @return the items
     */
    public List<Item> claim(int most, Duration lease) {
        boolean overdue = backlogScanner.ifDue(settings.pollInterval());
        List<Item> items = inTurn(most, lease);
        if (!items.isEmpty()) {
            return items;
        }
        if (!overdue) {
            backlogScanner.now();
        }
        return anywhere(most, lease);
    }

    private List<Item> inTurn(int most, Duration lease) {
        List<Item> items = new ArrayList<>();
        for (Look look : Look.values()) {
            int left = most - items.size();
            if (left > 0) {
                try {
                    items.addAll(claim(claimScheduler.next(look, left), left, look, lease));
                } catch (RuntimeException failure) {
                    if (items.isEmpty()) {
                        throw failure;
                    }
                    return items; // nobody else would hand out what is claimed; the next claim meets the failure, too
                }
            }
        }
        return items;
    }

    /** Whoever is told that there is nothing may rest for a while: so no line with something due may be left out. */
    private List<Item> anywhere(int most, Duration lease) {
        List<Item> items = claim(claimScheduler.many(Look.PLAIN), most, Look.PLAIN, lease);
        return items.isEmpty() ? claim(claimScheduler.many(Look.ODD), most, Look.ODD, lease) : items;
    }

    private List<Item> claim(List<Line> lines, int most, Look look, Duration lease) {
        if (lines.isEmpty()) {
            return List.of();
        }
        List<Long> numbers = lines.stream().map(Line::no).toList();
        long readIn = linesGeneration;
        List<Claim> got = List.of();
        try {
            got = look == Look.ODD
                    ? claims.claim(numbers, most, lease, settings.attempts())
                    : claims.claimPlain(numbers, most, lease);
        } finally {
            claimScheduler.claimed(lines, got, got.size() == most, look);
        }
        long generation = eventCache.generation();
        if (generation != readIn) {
            claimScheduler.clear();
            linesGeneration = generation;
            return itemsOfStaleLines(lines, got);
        }
        if (look == Look.ODD) {
            // a lease that was over counts as a failure, and may have been the last
            lines.forEach(depths::touched);
        }
        return items(lines, got);
    }

    /** After a restore, a line's number may belong to another instance, tenant or queue, so the lines are checked. */
    private List<Item> itemsOfStaleLines(List<Line> stale, List<Claim> got) {
        Set<Long> claimed = got.stream().map(Claim::line).collect(Collectors.toSet());
        List<Line> lines = stale.stream()
                .filter(line -> claimed.contains(line.no()))
                .filter(line -> claims.line(queue, line.tenant(), line.id()).equals(Optional.of(line)))
                .toList();
        Set<Long> ours = lines.stream().map(Line::no).collect(Collectors.toSet());
        List<Claim> others =
                got.stream().filter(claim -> !ours.contains(claim.line())).toList();
        if (!others.isEmpty()) {
            claims.hold(others, new Holding(false, Duration.ZERO, false, 0, null));
        }
        backlogScanner.now();
        return items(
                lines, got.stream().filter(claim -> ours.contains(claim.line())).toList());
    }

    /** Claims items of some lines, whether or not it is their turn. */
    List<Item> claimOutOfTurn(Predicate<Line> wanted, int most, Duration lease) {
        backlogScanner.ifDue(settings.pollInterval());
        List<Line> lines = claimScheduler.outOfTurn(wanted);
        List<Item> items = claim(lines, most, Look.PLAIN, lease);
        return items.isEmpty()
                ? claim(lines.stream().limit(ClaimScheduler.ODD).toList(), most, Look.ODD, lease)
                : items;
    }

    /** In how many nanoseconds a claim may find what has been put into lines already. */
    long searchesIn() {
        return backlogScanner.dueIn();
    }

    /**
     * Claims items of one instance.
     *
     * @param tenant whose instance
     * @param instance which one
     * @param most how many at the most
     * @param lease for how long
     * @return the items
     */
    public List<Item> claim(String tenant, String instance, int most, Duration lease) {
        return claims.line(queue, tenant, instance)
                .map(line -> claim(line, most, lease))
                .orElseGet(List::of);
    }

    /** Returns those of the next page of a consumer's instances that have more items than a given number. */
    List<Line> linesDeeperThan(ConsumerSpec spec, ToIntFunction<Line> items) {
        List<Line> lines = spec.instance() == null || spec.tenant() == null
                ? probed.next()
                : claims.line(queue, spec.tenant(), spec.instance()).stream().toList();
        return depths.deeperThan(lines, items);
    }

    /** Returns whether any of some instances has an item that is not dead. */
    boolean hasItems(List<Line> lines) {
        return !depths.deeperThan(lines, line -> 0).isEmpty();
    }

    /** Claims items of one instance. */
    List<Item> claim(Line line, int most, Duration lease) {
        List<Long> number = List.of(line.no());
        List<Claim> got = claims.claimPlain(number, most, lease);
        if (got.isEmpty()) {
            got = claims.claim(number, most, lease, settings.attempts());
            depths.touched(line);
        }
        claimScheduler.claimed(List.of(line), got, false, Look.ODD);
        return items(List.of(line), got);
    }

    private List<Item> items(List<Line> lines, List<Claim> got) {
        if (got.isEmpty()) {
            return List.of();
        }
        Map<Long, Line> names = lines.stream().collect(Collectors.toMap(Line::no, line -> line));
        Found found = read(got, names);
        List<Item> items = new ArrayList<>();
        List<Claim> gone = new ArrayList<>();
        List<Claim> unreadable = new ArrayList<>();
        for (Claim claim : got) {
            EventCache.Key key = EventCache.Key.of(claim);
            Event event = found.events().get(key);
            Line line = names.get(claim.line());
            if (event != null && line != null) {
                items.add(new ClaimedItem(queue, line, claim, event));
            } else {
                (found.unreadable().contains(key) ? unreadable : gone).add(claim);
            }
        }
        // a server that is short of memory gives out none: no event is to blame for that, unless it is always so
        boolean isToBlame = found.others()
                || unreadable.stream().allMatch(claim -> claim.attempt() > DOUBTED * settings.attempts());
        try {
            giveBack(gone, names, new Holding(false, Duration.ZERO, true, 0, GONE));
            giveBack(
                    unreadable,
                    names,
                    new Holding(false, pauseOf(unreadable), isToBlame, settings.attempts(), UNREADABLE));
        } catch (RuntimeException failure) {
            if (items.isEmpty()) {
                throw failure;
            }
            // nobody else would hand out the others; these come again when their lease is over
        }
        return items;
    }

    /** What was claimed and never handed out comes again soon, and not when its lease is over. */
    private Found read(List<Claim> got, Map<Long, Line> lines) {
        try {
            return eventCache.of(queue, got);
        } catch (RuntimeException unread) {
            try {
                giveBack(got, lines, new Holding(false, pauseOf(got), false, 0, null));
            } catch (RuntimeException alsoThis) {
                unread.addSuppressed(alsoThis);
            }
            throw unread;
        }
    }

    private void giveBack(List<Claim> claimed, Map<Long, Line> lines, Holding how) {
        if (!claimed.isEmpty()) {
            claims.hold(claimed, how);
            claimed.stream().map(one -> lines.get(one.line())).forEach(this::settled);
        }
    }

    private Duration pauseOf(List<Claim> items) {
        return backoff.pause(items.stream().mapToInt(Claim::attempt).max().orElse(1));
    }

    /**
     * Removes items that are done.
     *
     * @param items which ones
     * @return what became of them
     */
    public Settled acknowledge(List<? extends Item> items) {
        return settle(items, claims::acknowledge);
    }

    /**
     * Gives items back that did not fail.
     *
     * @param items which ones
     * @param delay how long they wait
     * @return what became of them
     */
    public Settled release(List<? extends Item> items, Duration delay) {
        return settle(items, some -> claims.hold(some, new Holding(false, delay, false, 0, null)));
    }

    /**
     * Gives items back that failed; they wait as long as the one that was tried most often.
     *
     * @param items which ones
     * @param cause why
     * @return what became of them
     */
    public Settled fail(List<? extends Item> items, String cause) {
        Duration pause = pauseOf(items.stream().map(item -> mine(item).claim()).toList());
        Holding failed = new Holding(false, pause, true, settings.attempts(), cause);
        return settle(items, some -> claims.hold(some, failed));
    }

    /**
     * Gives items up.
     *
     * @param items which ones
     * @param cause why
     * @return what became of them
     */
    Settled kill(List<? extends Item> items, String cause) {
        return settle(items, some -> claims.hold(some, new Holding(false, Duration.ZERO, true, 0, cause)));
    }

    /**
     * Keeps items for longer.
     *
     * @param items which ones
     * @param lease for how long
     * @return what became of them
     */
    public Settled extend(List<? extends Item> items, Duration lease) {
        return divided(items, some -> claims.hold(some, new Holding(true, lease, false, 0, null)));
    }

    private Settled settle(List<? extends Item> items, UnaryOperator<List<Claim>> how) {
        Settled settled = divided(items, how);
        boolean free = false;
        for (Item item : items) {
            free |= settled(mine(item).line());
        }
        if (free) {
            waiting.forEach(Runnable::run);
        }
        return settled;
    }

    private boolean settled(Line line) {
        depths.touched(line);
        return claimScheduler.settled(line);
    }

    private Settled divided(List<? extends Item> items, UnaryOperator<List<Claim>> how) {
        List<Claim> all = items.stream().map(item -> mine(item).claim()).toList();
        Set<Claim> lost = all.isEmpty() ? Set.of() : new HashSet<>(how.apply(all));
        if (lost.isEmpty()) {
            return new Settled(List.copyOf(items), List.of());
        }
        List<Item> done = new ArrayList<>();
        List<Item> gone = new ArrayList<>();
        items.forEach(item -> (lost.contains(mine(item).claim()) ? gone : done).add(item));
        return new Settled(done, gone);
    }

    private ClaimedItem mine(Item item) {
        if (!(item instanceof ClaimedItem claimed)) {
            throw new IllegalArgumentException("an item that no queue handed out: " + item);
        }
        if (!claimed.queue().equals(queue)) {
            throw new IllegalArgumentException("queue '" + queue + "' was handed an item of instance "
                    + claimed.tenant() + "/" + FanoutException.oneLine(claimed.instance())
                    + " that was claimed from queue '" + claimed.queue()
                    + "': settle it there; nothing has become of any of these items");
        }
        return claimed;
    }

    /**
     * Lists the dead items of an instance.
     *
     * @param tenant whose instance
     * @param instance which one
     * @param limit how many at the most
     * @return the items
     */
    public List<Dead> dead(String tenant, String instance, int limit) {
        Optional<Line> line = claims.line(queue, tenant, instance);
        if (line.isEmpty()) {
            return List.of();
        }
        List<Claims.Dead> dead = claims.dead(List.of(line.get().no()), limit);
        Map<EventCache.Key, Event> events = eventCache
                .of(queue, dead.stream().map(Claims.Dead::claim).toList())
                .events();
        List<Dead> all = new ArrayList<>();
        for (Claims.Dead one : dead) {
            Event event = events.get(EventCache.Key.of(one.claim()));
            if (event != null) {
                all.add(new Dead(new ClaimedItem(queue, line.get(), one.claim(), event), one.cause(), one.diedAt()));
            }
        }
        return all;
    }

    /**
     * Lets the dead items of an instance come again.
     *
     * @param tenant whose instance
     * @param instance which one
     * @return how many these are
     */
    public long requeue(String tenant, String instance) {
        Optional<Line> line = claims.line(queue, tenant, instance);
        long back = line.map(one -> claims.requeue(one.no(), Optional.empty())).orElse(0L);
        line.ifPresent(depths::revived);
        return back;
    }

    /** Tells somebody, from now on, when there may be more to claim. */
    void tell(Runnable hungry) {
        waiting.add(hungry);
    }

    void forget(Runnable hungry) {
        waiting.remove(hungry);
    }

    /** Notes that something was put into lines. */
    public void filled() {
        backlogScanner.filled();
        depths.filled();
        waiting.forEach(Runnable::run);
    }
}
