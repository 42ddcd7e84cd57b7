// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.Rebuild;
import dev.fanout.Rebuilds;
import dev.fanout.Rebuilds.Option;
import dev.fanout.spi.Attachments;
import dev.fanout.spi.History;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.simulation.Attached.Place;
import dev.fanout.testkit.simulation.Attached.Story;
import dev.fanout.testkit.simulation.PublishedLog.Entry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/**
 * Simulates operators who rebuild children at random times from any process, in place or side by side, and checks the
 * results.
 */
final class Rebuilders {

    private final World world;
    private final Cluster cluster;
    private final List<Child> children;

    Rebuilders(World world, Cluster cluster) {
        this.world = world;
        this.cluster = cluster;
        this.children = world.options().has(Use.REBUILDS)
                ? cluster.all().stream().filter(Child::isProjection).toList()
                : List.of();
    }

    void start() {
        if (!children.isEmpty()) {
            world.later(world.upTo(world.options().chaos()), this::next);
        }
    }

    private void next() {
        if (world.isFaulty()) {
            Child child = children.get(world.random().nextInt(children.size()));
            cluster.any()
                    .filter(node -> !node.process().isStopped())
                    .ifPresent(node -> world.ask(() -> act(node.fanout().rebuilds(), child)));
            world.later(world.upTo(Duration.ofSeconds(10)), this::next);
        }
    }

    private void act(Rebuilds<MemoryTransaction> rebuilds, Child child) {
        if (world.random().nextInt(8) == 0) {
            rebuilds.cancel(child.name());
        } else {
            rebuilds.start(child.name(), options(child).toArray(Option[]::new));
        }
    }

    private List<Option> options(Child child) {
        List<Option> options = new ArrayList<>();
        if (!child.isTransactional() && world.random().nextBoolean()) {
            options.add(world.random().nextInt(4) == 0 ? Option.DRILL : Option.BESIDE);
        }
        if (world.random().nextInt(6) == 0) {
            options.add(Option.SIDE_EFFECTS);
        }
        return options;
    }

    /** Returns whether no rebuild is in progress. */
    boolean isDone() {
        return underWay().isEmpty();
    }

    List<Rebuild> underWay() {
        return children.stream()
                .flatMap(child -> latest(child).stream())
                .filter(rebuild -> !rebuild.state().isOver())
                .toList();
    }

    private Optional<Rebuild> latest(Child child) {
        History history = cluster.api().store().history();
        return history.latest(child.name());
    }

    /**
     * Compares each rebuilt store with its stream's full history. A store that was reset too late must be complete
     * again or marked for rebuild.
     */
    void check() {
        for (Attached one : world.model().current()) {
            if (one.isFilled() && !one.isCalledOff() && !(one.isEmptied() && isMarked(one))) {
                one.places().values().forEach(place -> check(one, place));
            }
        }
    }

    private boolean isMarked(Attached one) {
        return cluster.api().store().attachments().all().stream()
                .filter(stored -> stored.attachment().no() == one.attachment.no())
                .anyMatch(Attachments.Stored::needsRebuild);
    }

    private void check(Attached one, Place place) {
        for (long at = 0; at < place.log.head(); at++) {
            Entry entry = place.log.get(at);
            boolean lost = at >= place.anchor && place.log.isRemoved(at);
            if (one.child.wants(entry.type()) && !lost && !isThere(one, entry)) {
                world.broken(Invariant.REBUILT, one + " was rebuilt and lacks " + entry);
            }
        }
    }

    private boolean isThere(Attached one, Entry entry) {
        Story story = one.story(entry.entityNo());
        Collection<Long> held = held(one, entry);
        return held.contains(entry.version())
                || story.parked.containsKey(entry.version())
                || story.discarded.contains(entry.version())
                || (one.child.latestOnly() && held.stream().anyMatch(version -> version > entry.version()));
    }

    private Collection<Long> held(Attached one, Entry entry) {
        return one.child.isTransactional()
                ? world.model().effects().versions(one.child, entry.entity())
                : world.derived().versions(one.child, one.attachment.generation(), entry.entity());
    }
}
