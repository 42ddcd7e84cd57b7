// SPDX-License-Identifier: Apache-2.0
package dev.fanout.micrometer;

import dev.fanout.Fanout;
import dev.fanout.Queue;
import dev.fanout.RateLimits.Limit;
import dev.fanout.Status;
import dev.fanout.internal.bridge.EngineAccess;
import io.micrometer.core.instrument.Counter;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The meters of one engine in one registry. Adds and removes the meters of lanes and children to match the status. */
final class EngineMeters {

    /** The values of the {@code change} tag. */
    enum LeaseChange {
        TAKEN,
        RELEASED,
        LOST,
        FENCED
    }

    private final StatusPoller poller;
    private final MeterGroup group;
    private final TableMeters tables;
    private final AuditMeters audits;
    private final QueueMeters queues;
    private final RateLimitMeters rates;
    private final Fanout<?> fanout;
    private final Map<LeaseChange, Counter> leaseChanges;
    private final Map<Integer, LaneMeters> lanes = new ConcurrentHashMap<>();
    private final Map<String, ChildMeters> children = new ConcurrentHashMap<>();

    /** Children that the listener added after the last status. The next status may have been read before they were attached. */
    private final Set<String> newChildren = new HashSet<>();

    private boolean closed;
    private volatile boolean listenDown;
    private volatile Set<String> throttled = Set.of();
    private volatile List<Status.Severity> reported = List.of();
    private volatile List<Status.Problem> diagnosed = List.of();
    private volatile Set<String> orderBroken = Set.of();

    EngineMeters(Fanout<?> fanout, StatusPoller poller, MeterGroup group) {
        this.fanout = fanout;
        this.rates = new RateLimitMeters(group);
        this.audits = new AuditMeters(() -> fanout.audits().list(), group);
        this.tables = new TableMeters(() -> EngineAccess.of(fanout.inspect()).tableSizes(), group);
        this.queues = new QueueMeters(group);
        this.poller = poller;
        this.group = group;
        leaseChanges =
                group.counters("fanout.lease.changes", "Lease changes in this process", "change", LeaseChange.class);
        group.liveGauge(
                "fanout.status.up",
                "1 if the gauges reflect a recent read of the database",
                () -> poller.isFresh() ? 1 : 0);
        group.gauge(
                "fanout.listen.down",
                "1 if this process has lost its LISTEN connection and polls instead",
                () -> listenDown ? 1 : 0);
        group.gauge(
                "fanout.problem.errors", "Reported problems that are errors", () -> problems(Status.Severity.ERROR));
        group.gauge(
                "fanout.problem.warnings",
                "Reported problems that are warnings",
                () -> problems(Status.Severity.WARNING));
        group.gauge(
                "fanout.severity",
                "The worst problem: 0 for none, 1 for a warning, 2 for an error",
                this::worstSeverity);
        group.gauge("fanout.no.nodes", "1 if no node is running", () -> diagnosed("no_nodes"));
        group.gauge("fanout.dead.nodes", "Registered nodes without a heartbeat", () -> diagnosed("dead_node"));
    }

    void start() {
        poller.start(status -> {
            tables.refresh();
            audits.refresh();
            // A failure MUST fail the whole refresh. Otherwise alerts would end, and no other would start.
            List<Queue.Statistics> statistics = new ArrayList<>();
            List<Status.Problem> found = EngineAccess.find(fanout)
                    .map(engine -> engine.problems(status, statistics::addAll))
                    .orElseGet(() -> {
                        // A mock has no engine.
                        statistics.addAll(fanout.inspect().queues());
                        return fanout.inspect().problems(status);
                    });
            update(status, found, statistics, fanout.rateLimits().list());
        });
    }

    void close() {
        poller.stop();
        synchronized (this) {
            closed = true;
            lanes.values().forEach(LaneMeters::remove);
            children.values().forEach(ChildMeters::remove);
            tables.remove();
            audits.remove();
            queues.remove();
            rates.remove();
            group.remove();
        }
    }

    void count(LeaseChange change) {
        Objects.requireNonNull(leaseChanges.get(change)).increment();
    }

    /** Returns a lane's meters, or null if they are new and this object is closed. */
    @Nullable
    LaneMeters lane(int number) {
        LaneMeters known = lanes.get(number);
        return known != null ? known : addLane(number);
    }

    /** Returns a child's meters, or null if they are new and this object is closed. */
    @Nullable
    ChildMeters child(String name) {
        ChildMeters known = children.get(name);
        return known != null ? known : addChild(name);
    }

    private synchronized @Nullable LaneMeters addLane(int number) {
        return closed ? null : lanes.computeIfAbsent(number, this::registerLane);
    }

    private synchronized @Nullable ChildMeters addChild(String name) {
        if (closed) {
            return null;
        }
        newChildren.add(name);
        poller.refreshSoon();
        return children.computeIfAbsent(name, this::registerChild);
    }

    private synchronized void update(
            Status status, List<Status.Problem> found, List<Queue.Statistics> statistics, List<Limit> limits) {
        if (!closed) {
            listenDown = status.deaf();
            reported = status.problems().stream().map(Status.Problem::severity).toList();
            diagnosed = found;
            orderBroken = status.problems().stream()
                    .filter(problem -> problem.kind().equals("order_broken"))
                    .map(problem -> problem.subject().replaceFirst("@.*", ""))
                    .collect(Collectors.toSet());
            queues.update(statistics);
            rates.refresh(limits);
            throttled = limits.stream()
                    .filter(Limit::throttled)
                    .map(limit -> limit.target().child())
                    .collect(Collectors.toSet());
            updateLanes(status.lanes());
            updateChildren(status.allChildren().stream().collect(Collectors.groupingBy(Status.Child::child)));
        }
    }

    private void updateLanes(List<Status.Lane> current) {
        current.forEach(
                lane -> lanes.computeIfAbsent(lane.lane(), this::registerLane).update(lane));
        Set<Integer> gone = new HashSet<>(lanes.keySet());
        current.forEach(lane -> gone.remove(lane.lane()));
        gone.forEach(number -> Objects.requireNonNull(lanes.remove(number)).remove());
    }

    private void updateChildren(Map<String, List<Status.Child>> current) {
        current.forEach((name, partitions) ->
                children.computeIfAbsent(name, this::registerChild).update(partitions));
        Set<String> gone = new HashSet<>(children.keySet());
        gone.removeAll(current.keySet());
        gone.removeAll(newChildren);
        gone.forEach(name -> Objects.requireNonNull(children.remove(name)).remove());
        newChildren.clear();
    }

    private LaneMeters registerLane(int number) {
        return new LaneMeters(group.with("lane", number));
    }

    private ChildMeters registerChild(String name) {
        MeterGroup child = group.with("child", name);
        child.gauge(
                "fanout.store.down",
                "1 if the child's deliveries keep failing",
                () -> diagnosed("store_down", name) + diagnosed("handler_failing", name));
        child.gauge(
                "fanout.parked.retrying",
                "1 if all of the child's parked events wait for an automatic retry",
                () -> diagnosed(problem -> problem.kind().equals("parked_events")
                        && problem.subject().equals(name)
                        && problem.severity() == Status.Severity.WARNING));
        child.gauge(
                "fanout.rebuild.failing",
                "1 if the child's rebuild is failing",
                () -> diagnosed("rebuild_failing", name));
        child.gauge(
                "fanout.retention.near",
                "1 if retention is about to remove events that the child has not read",
                () -> Math.min(1, diagnosed("retention_near", name)));
        child.gauge(
                "fanout.order.broken",
                "1 if a read model that joins entities may be wrong, in any generation of the child",
                () -> orderBroken(name));
        child.gauge(
                "fanout.throttled",
                "1 if the child, its rebuild or one of its instances waits for a rate limit",
                () -> throttled(name));
        return new ChildMeters(child);
    }

    private double diagnosed(String kind) {
        return diagnosed(problem -> problem.kind().equals(kind));
    }

    private double diagnosed(String kind, String child) {
        return diagnosed(
                problem -> problem.kind().equals(kind) && problem.subject().equals(child));
    }

    private double diagnosed(Predicate<Status.Problem> wanted) {
        return (double) diagnosed.stream().filter(wanted).count();
    }

    private double problems(Status.Severity severity) {
        return (double) Collections.frequency(reported, severity);
    }

    private double worstSeverity() {
        return diagnosed.stream()
                .mapToInt(problem -> switch (problem.severity()) {
                    case ADVICE -> 0;
                    case WARNING -> 1;
                    case ERROR -> 2;
                })
                .max()
                .orElse(0);
    }

    /** Only the child's own name has the warning, so that a rebuild's {@code search@2} raises no second alert. */
    private double orderBroken(String child) {
        return orderBroken.contains(child) ? 1 : 0;
    }

    /** A new generation such as {@code search@2} has the limits of its child. */
    private double throttled(String child) {
        return throttled.contains(child.replaceFirst("@.*", "")) ? 1 : 0;
    }
}
