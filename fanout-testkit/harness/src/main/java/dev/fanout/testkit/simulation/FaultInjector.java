// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.StreamPartition;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/** Injects faults and operator actions into processes, the database, derived stores and children at random times. */
final class FaultInjector {

    private static final Duration MEAN_INTERVAL = Duration.ofMillis(1500);

    private final SimulationContext context;
    private final Cluster cluster;
    private final Application application;
    private final Map<Fault, Runnable> actions = new EnumMap<>(Fault.class);
    private final List<Fault> enabled;

    FaultInjector(SimulationContext context, Cluster cluster, Application application) {
        this.context = context;
        this.cluster = cluster;
        this.application = application;
        actions.put(Fault.KILLS, () -> cluster.randomNode().ifPresent(this::kill));
        actions.put(Fault.PAUSES, () -> cluster.randomNode().ifPresent(this::pause));
        actions.put(Fault.LOST_WAKES, this::dropNotifications);
        actions.put(
                Fault.DISCONNECTIONS,
                () -> cluster.randomNode()
                        .ifPresent(node -> node.notifications().disconnectFor(randomSeconds(3))));
        actions.put(Fault.OUTAGES, this::startOutage);
        actions.put(Fault.CRASHES, this::crash);
        actions.put(Fault.CLOCK_JUMPS, this::jumpClock);
        actions.put(
                Fault.FOREIGN_OUTAGES, () -> context.takeStoreDown(randomChild().name(), randomSeconds(8)));
        actions.put(Fault.REQUEUES, this::requeueOrDiscard);
        actions.put(Fault.ATTACHMENTS, this::detach);
        actions.put(Fault.STANDSTILLS, this::pauseChild);
        actions.put(Fault.DEPLOYMENTS, this::deploy);
        actions.put(Fault.HOLES, this::removeRecords);
        this.enabled = new ArrayList<>(
                actions.keySet().stream().filter(context.options()::has).toList());
        if (context.options().hasRollouts()) {
            // a rollout needs several deploys in one run
            enabled.addAll(List.of(Fault.DEPLOYMENTS, Fault.DEPLOYMENTS));
        }
    }

    void start() {
        if (!enabled.isEmpty()) {
            context.schedule(context.randomDuration(MEAN_INTERVAL.multipliedBy(2)), this::injectNext);
        }
    }

    private void injectNext() {
        if (context.isInjectingFaults()) {
            Fault fault = enabled.get(context.random().nextInt(enabled.size()));
            context.recordFault(fault);
            actions.getOrDefault(fault, () -> {}).run();
            context.schedule(context.randomDuration(MEAN_INTERVAL.multipliedBy(2)), this::injectNext);
        }
    }

    private Duration randomSeconds(int max) {
        return context.randomDuration(Duration.ofSeconds(max));
    }

    private Child randomChild() {
        List<Child> all = cluster.allChildren();
        return all.get(context.random().nextInt(all.size()));
    }

    private void kill(Node node) {
        application.nodeDied(node);
        node.kill(randomSeconds(5));
        context.schedule(randomSeconds(6), () -> startIfFaulty(cluster.allChildren()));
    }

    private void startIfFaulty(List<Child> children) {
        if (context.isInjectingFaults()) {
            cluster.start(children);
        }
    }

    private void pause(Node node) {
        node.process().stop();
        context.schedule(context.randomDuration(context.options().lease().multipliedBy(3)), () -> {
            if (node.process().isStopped() && context.isInjectingFaults()) {
                node.process().resume();
            }
        });
    }

    private void dropNotifications() {
        context.database().loseNotifications(true);
        context.schedule(randomSeconds(4), () -> context.database().loseNotifications(false));
    }

    /** Makes the database unreachable for a single process or for all of them. */
    private void startOutage() {
        Duration time = randomSeconds(8);
        if (context.random().nextBoolean()) {
            cluster.alive().forEach(node -> node.connection().disconnectFor(time));
        } else {
            cluster.randomNode().ifPresent(node -> node.connection().disconnectFor(time));
        }
    }

    /** Crashes the database, ending all transactions and connections, and restarts it later. */
    private void crash() {
        if (context.isDatabaseUp()) {
            context.crash();
            application.databaseCrashed();
            context.schedule(randomSeconds(4), this::restart);
        }
    }

    void restart() {
        if (context.restart()) {
            context.model().crashed(cluster.appendOnlyNode().store());
            context.queueChecker().crashed();
        }
    }

    private void jumpClock() {
        Duration offset = context.random().nextBoolean() ? Duration.ofHours(1) : randomSeconds(5);
        context.clock().step(context.random().nextBoolean() ? offset : offset.negated());
    }

    private void requeueOrDiscard() {
        String name = randomChild().name();
        // never discard from the queue: every instance must receive every event
        boolean discard = context.random().nextInt(3) == 0 && !name.equals(Child.QUEUE.name());
        cluster.randomNode()
                .filter(node -> !node.process().isStopped())
                .ifPresent(node -> context.tryRequest(() -> {
                    if (discard) {
                        node.fanout()
                                .children()
                                .parked(name, 1)
                                .forEach(parked -> node.fanout().children().discard(name, parked.entity()));
                    } else {
                        node.fanout().children().requeue(name);
                    }
                }));
    }

    private void detach() {
        String name = randomChild().name();
        cluster.randomNode()
                .ifPresent(node ->
                        context.tryRequest(() -> node.fanout().children().detach(name)));
        context.schedule(randomSeconds(6), () -> attach(name));
    }

    private void attach(String name) {
        context.tryRequest(() -> cluster.appendOnlyNode().fanout().children().attach(name));
    }

    private void pauseChild() {
        String name = randomChild().name();
        cluster.randomNode()
                .ifPresent(node ->
                        context.tryRequest(() -> node.fanout().children().pause(name)));
        context.schedule(
                // A long pause outlasts the short retention, and several passes of its worker.
                randomSeconds(context.options().has(Fault.RETENTION) ? 20 : 5), () -> {
                    // Later, restoreChildren has resumed the child, and this would end a pause of a final check.
                    if (context.isInjectingFaults()) {
                        context.tryRequest(() ->
                                cluster.appendOnlyNode().fanout().children().resume(name));
                    }
                });
    }

    /** Closes a process and starts a replacement, which may lack a child. */
    private void deploy() {
        List<Child> children = new ArrayList<>(cluster.allChildren());
        if (context.random().nextBoolean()) {
            children.remove(context.random().nextInt(children.size()));
        }
        cluster.randomNode().ifPresent(node -> {
            if (cluster.close(node)) {
                application.nodeDied(node);
                startIfFaulty(children);
            }
        });
    }

    /**
     * Deletes records before the last one, which defines the head. Skipped while the database is down, because the last
     * record is then unknown.
     */
    private void removeRecords() {
        if (!context.isDatabaseUp()) {
            return;
        }
        List<Layout.Stream> streams = List.copyOf(context.model().logModel.streams());
        Layout.Stream stream = streams.get(context.random().nextInt(streams.size()));
        StreamPartition at = new StreamPartition(stream.no(), context.random().nextInt(stream.partitions()));
        long head = context.model().logModel.log(at).head();
        if (head > 1) {
            long from = context.random().nextInt((int) head - 1);
            long to = Math.min(head - 1, from + 1 + context.random().nextInt(3));
            // pruning relies on retention removing the oldest records first
            from = context.options().has(Use.HISTORY_POLICIES) ? 0 : from;
            context.database().removeRecords(at, from, to);
            context.model().removed(at, from, to);
        }
    }

    /** Reattaches and resumes all children, as an operator eventually would. */
    void restoreChildren() {
        for (Child child : cluster.allChildren()) {
            context.tryRequest(
                    () -> cluster.appendOnlyNode().fanout().children().attach(child.name()));
            context.tryRequest(
                    () -> cluster.appendOnlyNode().fanout().children().resume(child.name()));
        }
    }
}
