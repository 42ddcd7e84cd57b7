// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.ChildSpec;
import dev.fanout.Event;
import dev.fanout.FanoutBuilder;
import dev.fanout.Queue;
import dev.fanout.Rate;
import dev.fanout.RateLimits;
import dev.fanout.RateLimits.Target;
import dev.fanout.internal.store.RateLimitRecords;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The workload of {@link Use#RATE_LIMITS}. Limits one child with its rebuilds, and each queue instance. An operator lowers
 * and resets the child's rate, and lifts all limits when the faults stop.
 *
 * <p>A leaky bucket checks the upper bound. For the lower bound, the workload measures how long a low rate delays an event
 * that was already published at the previous call. It skips waits during an interruption. Other faults can still prolong
 * single waits, so only a quarter must be on time.
 */
final class RateLimitWorkload implements FeatureWorkload {
    private static final List<Integer> EVENTS_PER_SECOND = List.of(2, 4, 20);
    private static final int MIN_WAITS = 8;
    private static final Fault[] DELAYING_FAULTS = {
        Fault.KILLS, Fault.PAUSES, Fault.STALLS, Fault.CRASHES, Fault.STANDSTILLS, Fault.ATTACHMENTS, Fault.DEPLOYMENTS
    };

    private final SimulationContext context;
    private final Child limited;
    private final int perSecond;
    private final Rate lowered;
    private final List<Node> nodes = new ArrayList<>();
    private final Map<String, LeakyBucket> buckets = new HashMap<>();
    private final Map<PartitionLog, Long> headsAtLastCall = new HashMap<>();
    private final Map<PartitionLog, Long> highestPositions = new HashMap<>();
    private long lastCallAt;
    private int faultsAtLastCall;
    private boolean lastCallFailed;
    private int waits;
    private int timelyWaits;
    private int rateChanges;
    private long mostNodes;

    /** The events in excess of the rate, since the last of {@code resets} occasions on which the engine may exceed it. */
    private record LeakyBucket(double level, long at, int resets) {}

    RateLimitWorkload(SimulationContext context) {
        this.context = context;
        List<String> children = context.options().children();
        this.limited = Child.named(children.get(context.random().nextInt(children.size())));
        this.perSecond = EVENTS_PER_SECOND.get(context.random().nextInt(EVENTS_PER_SECOND.size()));
        this.lowered = Rate.perMinute(45L * perSecond);
    }

    @Override
    public void declare(Node node, FanoutBuilder<MemoryTransaction> builder) {
        nodes.add(node);
        mostNodes = Math.max(mostNodes, nodes.stream().filter(Node::isAlive).count());
    }

    @Override
    public ChildSpec<MemoryTransaction> child(Node node, Child child, ChildSpec<MemoryTransaction> spec) {
        if (child.isQueue()) {
            return spec.instanceRate(Rate.perSecond(perSecond));
        }
        return child.name().equals(limited.name()) ? spec.rate(Rate.perSecond(perSecond)) : spec;
    }

    @Override
    public void start(Cluster cluster) {
        context.schedule(context.randomDuration(Duration.ofSeconds(12)), () -> {
            if (context.isInjectingFaults()) {
                context.tryRequest(
                        () -> changeRate(cluster.appendOnlyNode().fanout().rateLimits()));
                start(cluster);
            }
        });
    }

    private void changeRate(RateLimits limits) {
        if (rateChanges++ % 2 == 0) {
            limits.set(target(limited), lowered);
        } else {
            limits.reset(target(limited));
        }
    }

    private static Target target(Child child) {
        return child.isQueue() ? Target.ofEachInstance(child.name()) : Target.ofChild(child.name());
    }

    @Override
    public void projectionCalled(Child child, Event event, PartitionLog.@Nullable Entry entry) {
        if (!context.isInjectingFaults() || !child.name().equals(limited.name())) {
            return;
        }
        count(child.name());
        int faults = context.occurrences(DELAYING_FAULTS);
        if (entry != null && !event.replayed() && entry.position() > highestPositions.getOrDefault(entry.log(), -1L)) {
            highestPositions.put(entry.log(), entry.position());
            if (faults == faultsAtLastCall
                    && !lastCallFailed
                    && entry.position() < headsAtLastCall.getOrDefault(entry.log(), 0L)) {
                waits++;
                timelyWaits += (context.now() - lastCallAt) / 1e9 < 1.1 / lowered.eventsPerSecond() ? 1 : 0;
            }
        }
        lastCallAt = context.now();
        faultsAtLastCall = faults;
        lastCallFailed = context.isStoreDown(child) || context.isPoison(child, event);
        context.model().logModel.logs().values().forEach(log -> headsAtLastCall.put(log, log.head()));
    }

    @Override
    public void itemReceived(Node node, Queue.Item item) {
        // Any other node knows no limit until one that declares the queue has stored it.
        if (context.isInjectingFaults() && node.children().contains(Child.QUEUE)) {
            count("instance " + item.tenant() + "/" + item.instance());
        }
    }

    private void count(String subject) {
        // A crash loses reservations, and a clock jump ends them. A node keeps the debt for a failed batch in memory.
        int resets = context.occurrences(Fault.CRASHES, Fault.CLOCK_JUMPS)
                + (isBatched() ? rateChanges + context.occurrences(Fault.KILLS, Fault.DEPLOYMENTS) : 0);
        LeakyBucket last = buckets.get(subject);
        double level = last == null || last.resets() != resets
                ? 1
                : 1 + Math.max(0, last.level() - perSecond * ((context.now() - last.at()) / 1e9));
        buckets.put(subject, new LeakyBucket(level, context.now(), resets));
        if (level > largestBurst()) {
            context.violated(Invariant.RATE, subject + " is " + level + " events ahead of " + perSecond + "/s");
        }
    }

    private boolean isBatched() {
        return perSecond > 5;
    }

    /** Each node holds up to two reservations, and so do slow calls and the catch-up time. A failed batch is repeated twice. */
    private long largestBurst() {
        return (2 * mostNodes + 4) * (isBatched() ? 3 * perSecond / 5 : 1);
    }

    @Override
    public void stop() {
        RateLimitRecords records = nodes.get(0).store().rateLimits();
        for (Child child : List.of(limited, Child.QUEUE)) {
            records.put(target(child), RateLimitRecords.Source.OPERATOR, Rate.perSecond(100_000));
        }
    }

    @Override
    public void check() {
        boolean delayed = !limited.delay().isZero() || context.options().has(Use.DELAY_ROLLOUTS);
        if (!isBatched() && !delayed && waits >= MIN_WAITS && 4 * timelyWaits < waits) {
            context.violated(
                    Invariant.RATE,
                    limited.name() + " received only " + timelyWaits + " of " + waits + " waiting events at "
                            + lowered);
        }
    }
}
