// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.lag;

import dev.fanout.FanoutListener;
import dev.fanout.LagLimits;
import dev.fanout.Settings;
import dev.fanout.Status;
import dev.fanout.Status.Lag;
import dev.fanout.Status.State;
import dev.fanout.StoreUnavailableException;
import dev.fanout.internal.bridge.Schedules;
import dev.fanout.internal.cluster.Resource;
import dev.fanout.internal.problem.ProblemKind;
import dev.fanout.internal.ratelimit.ThrottledChildren;
import dev.fanout.internal.runtime.NextStep;
import dev.fanout.internal.runtime.PoolLimiter;
import dev.fanout.internal.runtime.Worker;
import dev.fanout.internal.store.Cursors.Counts;
import dev.fanout.internal.store.FailureFacts.Failure;
import dev.fanout.internal.store.Lag.Hosts;
import dev.fanout.internal.store.Lag.Lane;
import dev.fanout.internal.store.Lag.Place;
import dev.fanout.internal.store.Lag.Reading;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Platform;
import dev.fanout.internal.store.PoolUsage;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.topology.EngineConfig;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Reads the lag of all lanes and children, and classifies each against earlier readings. {@link #read} works on demand
 * in any process. A running node also polls, and notifies the listener once per change of state. Every node monitors
 * all resources, not only its own, because a stalled node cannot report itself.
 * <p>Lag and liveness are separate. Lag is pending work, measured for a child against the head of its partition. A
 * relay is alive if it polls, with or without work: an idle relay is healthy, and a dead one is detected before the
 * next append.
 * <p>Thread-safe.
 */
public final class LagMonitor implements Worker {

    /**
     * Keeps an idle engine's cost negligible. The interval is shorter if needed to poll three times per late threshold.
     */
    private static final Duration LONGEST_INTERVAL = Duration.ofSeconds(10);

    /** A failure is stored at once, and further ones at most this often. */
    private static final long STORE_INTERVAL = Duration.ofSeconds(1).toNanos();

    private final Storage<?> store;
    private final Supplier<Optional<Layout>> layout;
    private final Predicate<Place> known;
    private final ListenOutageDetector listenOutageDetector;
    private final LagLimits limits;
    private final Platform platform;
    private final FanoutListener listener;
    private final Duration interval;
    private final long relayTimeout;
    private final PartitionFailureBuffer failureBuffer;
    private final UnownedChildFinder hosts;
    private final HandlerOutageStatusStore handlerOutageStatusStore;
    private final HandlerTimes handlerTimes;
    private final SlowHandlerReporter slowHandlerReporter;
    private final Duration leaseLength;
    private final Map<String, LagTrendClassifier> trends = new HashMap<>();
    private final Map<Integer, Relay> relays = new HashMap<>();
    private final Map<String, State> reported = new HashMap<>();
    private final Map<String, Stall> stalls = new HashMap<>();

    private Set<String> unpaused = Set.of();
    private boolean awaitsRestart = true;
    private volatile Consumer<Status> onPoll = status -> {};
    private volatile long pollAt;
    private volatile long storeAt;

    /** A lane at its last reading: its lease's token, whether a poll was reported, and since when its relay counts as silent. */
    private record Relay(long token, boolean polled, long silentSince) {}

    /** The position of a cursor with pending events, and when it was first seen there. */
    private record Stall(long position, long since) {}

    /**
     * Creates a monitor without readings.
     *
     * @param layout the streams and children; empty before the store is open
     * @param known whether this process declares a child
     * @param listenLost whether this process has lost its LISTEN connection
     * @param config has the throttle whose summaries the monitor flushes
     */
    public LagMonitor(
            Storage<?> store,
            Supplier<Optional<Layout>> layout,
            Predicate<Place> known,
            BooleanSupplier listenLost,
            LagLimits limits,
            EngineConfig<?> config,
            HandlerOutageStatusStore handlerOutageStatusStore) {
        Settings settings = config.settings();
        this.platform = store.platform();
        this.handlerOutageStatusStore = handlerOutageStatusStore;
        this.failureBuffer = new PartitionFailureBuffer(config.warnings());
        Optional<PoolUsage> pool = settings.poolLimiter() ? store.poolUsage() : Optional.empty();
        this.handlerTimes = new HandlerTimes(new PoolLimiter(pool.orElse(null), platform));
        this.slowHandlerReporter = new SlowHandlerReporter(store, layout, handlerTimes, limits.late());
        this.leaseLength = settings.leaseLength();
        this.hosts = new UnownedChildFinder(leaseLength);
        this.store = store;
        this.layout = layout;
        this.known = known;
        this.listenOutageDetector = new ListenOutageDetector(listenLost, limits.late());
        this.limits = limits;
        this.listener = config.listener();
        Duration third = limits.late().dividedBy(3);
        this.interval = third.compareTo(LONGEST_INTERVAL) < 0 ? third : LONGEST_INTERVAL;
        this.relayTimeout = limits.late()
                .plus(settings.pollInterval())
                .plus(settings.heartbeatInterval())
                .toNanos();
        this.pollAt = platform.nanoTime();
        this.storeAt = pollAt;
    }

    /** Returns the buffer of failures that this monitor stores for other processes. */
    public PartitionFailureBuffer failureBuffer() {
        return failureBuffer;
    }

    /** Returns the meters from which this monitor tells whether a handler is why a child is late. */
    public HandlerTimes handlerTimes() {
        return handlerTimes;
    }

    /** Sets the receiver of each polled status. */
    public void onPoll(Consumer<Status> receiver) {
        onPoll = receiver;
    }

    /** Marks lanes without a relay and children without a node as stuck at once, without waiting for a restart. */
    public synchronized void expectNoRestart() {
        awaitsRestart = false;
    }

    /** Discards earlier readings, so that the time for which the node was stopped does not count as a stall. */
    public synchronized void reset() {
        trends.clear();
        relays.clear();
        stalls.clear();
        hosts.reset();
        pollAt = platform.nanoTime();
    }

    @Override
    public String name() {
        return "lag";
    }

    /**
     * Leaves reporting outages to the other workers: this one polls rarely, and would delay the report of a recovery.
     */
    @Override
    public NextStep step() {
        failureBuffer.warnings().flush();
        boolean due = platform.nanoTime() - pollAt >= 0;
        try {
            if (due || platform.nanoTime() - storeAt >= 0) {
                storeFailures();
            }
            if (due) {
                poll();
                pollAt = platform.nanoTime() + interval.toNanos();
            }
        } catch (StoreUnavailableException down) {
            return NextStep.idleFor(interval);
        }
        long now = platform.nanoTime();
        long wait = failureBuffer.pending().isEmpty() ? pollAt - now : Math.min(pollAt - now, storeAt - now);
        return new NextStep(Math.max(0, wait), !due);
    }

    private void storeFailures() {
        List<Failure> pending = failureBuffer.pending();
        if (!pending.isEmpty()) {
            storeAt = platform.nanoTime() + STORE_INTERVAL;
            store.failureFacts().failed(pending);
            failureBuffer.stored(pending);
        }
    }

    private void poll() {
        Status status = read();
        handlerOutageStatusStore.clearExpired(platform.nanoTime());
        Map<String, Lag> lags = lags(status.lanes(), status.children());
        reportRemoved(lags.keySet());
        lags.forEach((resource, lag) -> {
            State before = reported.put(resource, lag.state());
            if (lag.state() != (before == null ? State.OK : before)) {
                listener.lagChanged(resource, lag);
            }
        });
        onPoll.accept(status);
        slowHandlerReporter.poll(status, platform.nanoTime());
    }

    /** Reports OK for late resources that no longer exist, or the listener would never see their lag end. */
    private void reportRemoved(Set<String> there) {
        reported.forEach((resource, state) -> {
            if (state != State.OK && !there.contains(resource)) {
                listener.lagChanged(resource, new Lag(0, Duration.ZERO, State.OK));
            }
        });
        reported.keySet().retainAll(there);
    }

    /** Reads and classifies the current lag. */
    public Status read() {
        try {
            Reading reading = store.lag().read();
            return classify(reading, layout.get().orElseGet(() -> new Layout(List.of(), List.of())));
        } catch (StoreUnavailableException down) {
            listenOutageDetector.outage();
            throw down;
        }
    }

    /** Classifies a reading against the earlier ones. */
    public Status classify(Reading reading, Layout current) {
        boolean mayBeLate = reading.places().stream()
                .anyMatch(place -> place.age().compareTo(limits.late().dividedBy(2)) > 0);
        return classify(
                DetachedChildProblems.hide(reading, store),
                current,
                mayBeLate ? ThrottledChildren.read(store) : ThrottledChildren.NONE);
    }

    private synchronized Status classify(Reading reading, Layout current, ThrottledChildren throttled) {
        // Read the clock under the lock: concurrent readings can complete in either order.
        long now = platform.nanoTime();
        // The backlog of a pause says nothing about how a resumed child catches up.
        Set<String> before = unpaused;
        unpaused = reading.hosts().stream().map(Hosts::child).collect(Collectors.toSet());
        reading.places().stream()
                .filter(place -> unpaused.contains(place.child()) && !before.contains(place.child()))
                .forEach(place -> trends.remove(resource(place)));
        Set<String> stuck = new HashSet<>(hosts.unowned(reading.hosts(), child -> isOverdue(reading, child), now));
        stuck.addAll(handlerOutageStatusStore.starved(reading.places(), now));
        reading.hosts().stream()
                .filter(one ->
                        !awaitsRestart && one.nodes() == 0 && !one.child().equals(Schedules.QUEUE))
                .forEach(one -> stuck.add(one.child()));
        UpstreamBacklogCalculator pipeline = new UpstreamBacklogCalculator(current, reading, this::isDraining);
        Function<Predicate<Place>, List<Status.Child>> children = selected -> reading.places().stream()
                .filter(selected)
                .map(place -> classify(place, pipeline, stuck, throttled, now))
                .toList();
        Status status = new Status(
                reading.lanes().stream()
                        .map(lane -> classify(lane, pipeline, now))
                        .toList(),
                children.apply(known),
                reading.historyFrom(),
                listenOutageDetector.check(now),
                children.apply(known.negate()),
                reading.problems().stream()
                        .filter(problem -> !SlowHandlerReporter.isReport(problem))
                        .map(ProblemKind::classify)
                        .toList());
        Set<String> there = lags(status.lanes(), status.allChildren()).keySet();
        trends.keySet().retainAll(there);
        stalls.keySet().retainAll(there);
        return status;
    }

    /** Returns whether the readings so far leave open if some child's nodes are live. */
    public synchronized boolean awaitsHeartbeat() {
        return hosts.awaitsHeartbeat();
    }

    /** A child that this process declares is exempt: the process may be about to start and deliver the backlog. */
    private boolean isOverdue(Reading reading, String child) {
        return reading.places().stream()
                .anyMatch(place -> place.child().equals(child)
                        && !known.test(place)
                        && place.age().compareTo(leaseLength) > 0);
    }

    private Status.Lane classify(Lane lane, UpstreamBacklogCalculator pipeline, long now) {
        State state = lagTrendClassifier(Resource.LaneResource.name(lane.lane()))
                .classify(now, pipeline.level(lane), lane.age(), pipeline.isUpstreamDraining(lane));
        return new Status.Lane(
                lane.lane(),
                new Lag(lane.waiting(), lane.age(), isAlive(lane, now) ? state : State.STUCK),
                lane.silence(),
                lane.asleep(),
                lane.relay());
    }

    /** If no poll is reported, as between two owners, measures the silence from the first reading of that gap. */
    private boolean isAlive(Lane lane, long now) {
        Relay before = relays.get(lane.lane());
        boolean polled = lane.silence().isPresent();
        long since = now - lane.silence().orElse(Duration.ZERO).toNanos();
        if (!polled && before != null && !before.polled() && before.token() == lane.token()) {
            since = before.silentSince();
        }
        relays.put(lane.lane(), new Relay(lane.token(), polled, since));
        return now - since < relayTimeout && (polled || awaitsRestart);
    }

    private Status.Child classify(
            Place place, UpstreamBacklogCalculator pipeline, Set<String> stuck, ThrottledChildren throttled, long now) {
        Lag lag = lag(place, pipeline, throttled, now);
        State state = stuck.contains(place.child()) ? State.STUCK : lag.state();
        if (state == State.STUCK && place.child().equals(Schedules.QUEUE) && !known.test(place)) {
            state = State.BURST; // the run that waits after the last schedule was removed is only a warning
        }
        Counts counts = place.cursor().counts();
        return new Status.Child(
                place.child(),
                place.partition(),
                place.head(),
                place.cursor().position(),
                counts.applied(),
                counts.gated(),
                counts.skipped(),
                counts.filtered(),
                pipeline.parked(place) + place.ofHistory().parked(),
                counts.discarded(),
                counts.lost(),
                place.needsRebuild(),
                new Lag(lag.events(), lag.age(), state),
                place.apply(),
                place.failure(),
                place.drill());
    }

    private Lag lag(Place place, UpstreamBacklogCalculator pipeline, ThrottledChildren throttled, long now) {
        Duration age = age(place, now);
        if (pipeline.waitsAtBarrier(place)) {
            // Only the earlier partitions show whether the child is stuck. The trend starts when they are finished.
            trends.remove(resource(place));
        }
        LagTrendClassifier trend = lagTrendClassifier(resource(place));
        if (throttled.limitOf(place.child(), place.ofHistory().unfilled() > 0).isPresent()) {
            trend.excuse(now);
        }
        State state =
                trend.classify(now, UpstreamBacklogCalculator.level(place), age, pipeline.isUpstreamDraining(place));
        return new Lag(
                place.due() + place.ofHistory().unfilled(),
                age,
                state == State.BURST && keepsFailing(place, now) ? State.STUCK : state);
    }

    /** An outage is not a burst. The wait tells it from a backlog that drains with occasional failures. */
    private boolean keepsFailing(Place place, long now) {
        Stall stall = stalls.get(resource(place));
        return stall != null
                && now - stall.since() >= limits.late().toNanos() / 2
                && place.failure().filter(Status.Failure::current).isPresent();
    }

    /**
     * Returns the age of the oldest pending event. A database clock that was ahead has dated events into the future, so
     * the age is at least the time for which the cursor has been seen at its position.
     */
    private Duration age(Place place, long now) {
        String resource = resource(place);
        long position = place.cursor().position();
        Stall known = stalls.get(resource);
        if (place.due() == 0) {
            stalls.remove(resource);
        } else if (known == null || known.position() != position) {
            stalls.put(resource, new Stall(position, now));
        } else if (now - known.since() > place.age().toNanos()) {
            return Duration.ofNanos(now - known.since());
        }
        return place.age();
    }

    private static String resource(Place place) {
        return Resource.PartitionResource.name(place.child(), place.partition());
    }

    private boolean isDraining(String resource) {
        LagTrendClassifier trend = trends.get(resource);
        return trend != null && trend.isDraining();
    }

    private LagTrendClassifier lagTrendClassifier(String resource) {
        return trends.computeIfAbsent(resource, first -> new LagTrendClassifier(limits));
    }

    private static Map<String, Lag> lags(List<Status.Lane> lanes, List<Status.Child> children) {
        Map<String, Lag> lags = new HashMap<>();
        lanes.forEach(lane -> lags.put(Resource.LaneResource.name(lane.lane()), lane.lag()));
        children.forEach(one -> lags.put(Resource.PartitionResource.name(one.child(), one.partition()), one.lag()));
        return lags;
    }
}
