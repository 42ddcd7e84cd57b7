// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.spi.Layout;
import dev.fanout.spi.StreamPartition;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/** Injects faults and operator actions into processes, the database, derived stores and children at random times. */
final class Adversary {

    private static final Duration PACE = Duration.ofMillis(1500);

    private final World world;
    private final Cluster cluster;
    private final Application application;
    private final Map<Fault, Runnable> acts = new EnumMap<>(Fault.class);
    private final List<Fault> possible;

    Adversary(World world, Cluster cluster, Application application) {
        this.world = world;
        this.cluster = cluster;
        this.application = application;
        acts.put(Fault.KILLS, () -> cluster.any().ifPresent(this::kill));
        acts.put(Fault.PAUSES, () -> cluster.any().ifPresent(this::pause));
        acts.put(Fault.LOST_WAKES, this::loseWakes);
        acts.put(
                Fault.DISCONNECTIONS,
                () -> cluster.any().ifPresent(node -> node.wakes().breakFor(seconds(3))));
        acts.put(Fault.OUTAGES, this::cutOff);
        acts.put(Fault.CRASHES, this::crash);
        acts.put(Fault.CLOCK_JUMPS, this::setClock);
        acts.put(Fault.FOREIGN_OUTAGES, () -> world.breakStore(child().name(), seconds(8)));
        acts.put(Fault.REQUEUES, this::seeToParked);
        acts.put(Fault.ATTACHMENTS, this::detach);
        acts.put(Fault.STANDSTILLS, this::standStill);
        acts.put(Fault.DEPLOYMENTS, this::deploy);
        acts.put(Fault.HOLES, this::removeRecords);
        this.possible = acts.keySet().stream().filter(world.options()::has).toList();
    }

    void start() {
        if (!possible.isEmpty()) {
            world.later(world.upTo(PACE.multipliedBy(2)), this::next);
        }
    }

    private void next() {
        if (world.isFaulty()) {
            Fault fault = possible.get(world.random().nextInt(possible.size()));
            world.happened(fault);
            acts.getOrDefault(fault, () -> {}).run();
            world.later(world.upTo(PACE.multipliedBy(2)), this::next);
        }
    }

    private Duration seconds(int most) {
        return world.upTo(Duration.ofSeconds(most));
    }

    private Child child() {
        List<Child> all = cluster.all();
        return all.get(world.random().nextInt(all.size()));
    }

    private void kill(Node node) {
        application.died(node);
        node.kill(seconds(5));
        world.later(seconds(6), () -> startIfFaulty(cluster.all()));
    }

    private void startIfFaulty(List<Child> children) {
        if (world.isFaulty()) {
            cluster.start(children);
        }
    }

    private void pause(Node node) {
        node.process().stop();
        world.later(world.upTo(world.options().lease().multipliedBy(3)), () -> {
            if (node.process().isStopped() && world.isFaulty()) {
                node.process().resume();
            }
        });
    }

    private void loseWakes() {
        world.database().loseNotifications(true);
        world.later(seconds(4), () -> world.database().loseNotifications(false));
    }

    /** Makes the database unreachable for a single process or for all of them. */
    private void cutOff() {
        Duration time = seconds(8);
        if (world.random().nextBoolean()) {
            cluster.alive().forEach(node -> node.connection().breakFor(time));
        } else {
            cluster.any().ifPresent(node -> node.connection().breakFor(time));
        }
    }

    /** Crashes the database, ending all transactions and connections, and restarts it later. */
    private void crash() {
        if (world.isUp()) {
            world.crash();
            application.lost();
            world.later(seconds(4), this::restart);
        }
    }

    void restart() {
        if (world.restart()) {
            world.model().crashed(cluster.api().store());
            world.lines().crashed();
        }
    }

    private void setClock() {
        Duration by = world.random().nextBoolean() ? Duration.ofHours(1) : seconds(5);
        world.clock().step(world.random().nextBoolean() ? by : by.negated());
    }

    private void seeToParked() {
        String name = child().name();
        // never discard from the queue: every instance must receive every event
        boolean discard = world.random().nextInt(3) == 0 && !name.equals(Child.LINES.name());
        cluster.any()
                .filter(node -> !node.process().isStopped())
                .ifPresent(node -> world.ask(() -> {
                    if (discard) {
                        node.fanout()
                                .children()
                                .parked(name, 1)
                                .forEach(one -> node.fanout().children().discard(name, one.entity()));
                    } else {
                        node.fanout().children().requeue(name);
                    }
                }));
    }

    private void detach() {
        String name = child().name();
        cluster.any().ifPresent(node -> world.ask(() -> node.fanout().children().detach(name)));
        world.later(seconds(6), () -> attach(name));
    }

    private void attach(String name) {
        world.ask(() -> cluster.api().fanout().children().attach(name));
    }

    private void standStill() {
        String name = child().name();
        cluster.any().ifPresent(node -> world.ask(() -> node.fanout().children().pause(name)));
        world.later(
                seconds(5),
                () -> world.ask(() -> cluster.api().fanout().children().resume(name)));
    }

    /** Closes a process and starts a replacement, which may lack a child. */
    private void deploy() {
        List<Child> children = new ArrayList<>(cluster.all());
        if (world.random().nextBoolean()) {
            children.remove(world.random().nextInt(children.size()));
        }
        cluster.any().ifPresent(node -> {
            if (cluster.close(node)) {
                application.died(node);
                startIfFaulty(children);
            }
        });
    }

    /**
     * Deletes records before the last one, which defines the head. Skipped while the database is down, because the last
     * record is then unknown.
     */
    private void removeRecords() {
        if (!world.isUp()) {
            return;
        }
        List<Layout.Stream> streams = List.copyOf(world.model().published.streams());
        Layout.Stream stream = streams.get(world.random().nextInt(streams.size()));
        StreamPartition at = new StreamPartition(stream.no(), world.random().nextInt(stream.partitions()));
        long head = world.model().published.log(at).head();
        if (head > 1) {
            long from = world.random().nextInt((int) head - 1);
            long to = Math.min(head - 1, from + 1 + world.random().nextInt(3));
            world.database().removeRecords(at, from, to);
            world.model().removed(at, from, to);
        }
    }

    /** Reattaches and resumes all children, as an operator eventually would. */
    void relent() {
        for (Child child : cluster.all()) {
            world.ask(() -> cluster.api().fanout().children().attach(child.name()));
            world.ask(() -> cluster.api().fanout().children().resume(child.name()));
        }
    }
}
