// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.Appended;
import dev.fanout.Applied;
import dev.fanout.testkit.simulation.Attached.Story;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.IntStream;

/**
 * Simulates read-your-writes callers, which append and then wait in any process for a child to apply the event. Runs a
 * single wait at a time, because on a single thread a nested wait would keep earlier waits from returning.
 */
final class Readers {

    private static final Duration PATIENCE = Duration.ofSeconds(2);

    /** The time limit for delivery after faults stop, including rebuilds, delays and pauses. */
    private static final Duration BOUND = Duration.ofMinutes(2);

    private final World world;
    private final Cluster cluster;
    private final List<Written> all = new ArrayList<>();

    Readers(World world, Cluster cluster) {
        this.world = world;
        this.cluster = cluster;
    }

    /** A committed append. */
    record Written(Appended appended, List<String> types) {}

    /** Records a write and sometimes waits for it or for an earlier write. */
    void wrote(Written what) {
        if (world.options().has(Use.WAITS)) {
            all.add(what);
            if (world.random().nextInt(3) == 0) {
                boolean faulty = world.isFaulty();
                boolean again = faulty && world.random().nextBoolean();
                Written about = again ? all.get(world.random().nextInt(all.size())) : what;
                world.later(world.upTo(Duration.ofMillis(100)), () -> read(about, faulty));
            }
        }
    }

    private void read(Written what, boolean faulty) {
        Node node = cluster.any().filter(one -> world.random().nextBoolean()).orElse(cluster.api());
        List<Child> children = node.children();
        if (world.depth() == 1 && !node.process().isStopped() && !children.isEmpty()) {
            new Wait(node, children.get(world.random().nextInt(children.size())), what, faulty).run();
        }
    }

    private final class Wait {
        private final Node node;
        private final Child child;
        private final Written what;

        /**
         * Whether the event must arrive. True if no fault has occurred since the write, so that the child cannot have
         * been attached after it, and retention cannot delete it first.
         */
        private final boolean calm;

        /** The number of the child's attachment when the wait begins, or of its next attachment. */
        private final int since;

        Wait(Node node, Child child, Written what, boolean faulty) {
            this.node = node;
            this.child = child;
            this.what = what;
            this.calm = !world.isFaulty() && !world.options().has(Fault.RETENTION) && !faulty;
            Attached now = world.model().current(child.name());
            List<Attached> before = world.model().since(child.name(), 0);
            this.since = now != null
                    ? now.attachment.no()
                    : before.get(before.size() - 1).attachment.no() + 1;
        }

        void run() {
            try {
                Applied answer = world.within(
                        () -> node.fanout().awaitApplied(child.name(), what.appended(), calm ? BOUND : PATIENCE));
                world.trace().add(answer.name().hashCode());
                if (!isTrue(answer)) {
                    broken("was told " + answer);
                }
            } catch (RuntimeException failure) {
                if (node.isServing()) {
                    broken("got " + failure);
                }
            }
        }

        private void broken(String seen) {
            world.broken(
                    Invariant.WAITS,
                    "who waited on " + node + " for " + child.name() + " to have v"
                            + what.appended().version() + " of "
                            + what.appended().entity() + " " + seen);
        }

        private boolean isTrue(Applied answer) {
            return switch (answer) {
                case APPLIED ->
                    stories().stream()
                            .anyMatch(story -> story.reached
                                    >= lastWanted().orElse(what.appended().version()));
                case PARKED -> stories().stream().anyMatch(story -> story.wasParked);
                case FILTERED ->
                    !what.appended().streams().contains(child.root())
                            || lastWanted().isEmpty();
                case REBUILDING -> attachments().stream().anyMatch(Attached::isFilled);
                case TIMED_OUT -> !calm;
            };
        }

        private OptionalLong lastWanted() {
            return IntStream.range(0, what.types().size())
                    .filter(n -> child.wants(what.types().get(n)))
                    .mapToLong(n -> what.appended().events().get(n).version())
                    .max();
        }

        private List<Attached> attachments() {
            return world.model().since(child.name(), since);
        }

        private List<Story> stories() {
            return world.model().stories(attachments(), what.appended().entity());
        }
    }
}
