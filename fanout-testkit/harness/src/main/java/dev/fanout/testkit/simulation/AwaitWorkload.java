// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.Appended;
import dev.fanout.Applied;
import dev.fanout.EntityRef;
import dev.fanout.testkit.simulation.AttachmentModel.EntityModel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.IntStream;

/**
 * Simulates read-your-writes callers, which append and then wait in any process for a child to apply the event. Runs a
 * single wait at a time, because on a single thread a nested wait would keep earlier waits from returning.
 */
final class AwaitWorkload {

    private static final Duration SHORT_TIMEOUT = Duration.ofSeconds(2);

    /** The time limit for delivery after faults stop, including rebuilds, delays and pauses. */
    private static final Duration TIME_LIMIT = Duration.ofMinutes(2);

    private final SimulationContext context;
    private final Cluster cluster;
    private final List<CommittedAppend> writes = new ArrayList<>();

    AwaitWorkload(SimulationContext context, Cluster cluster) {
        this.context = context;
        this.cluster = cluster;
    }

    /** A committed append. */
    record CommittedAppend(Appended appended, List<String> types) {}

    /** Records a write and sometimes waits for it or for an earlier write. */
    void wrote(CommittedAppend write) {
        if (context.options().has(Use.WAITS)) {
            writes.add(write);
            if (context.random().nextInt(3) == 0) {
                boolean faulty = context.isInjectingFaults();
                boolean again = faulty && context.random().nextBoolean();
                CommittedAppend target = again ? writes.get(context.random().nextInt(writes.size())) : write;
                context.schedule(context.randomDuration(Duration.ofMillis(100)), () -> awaitWrite(target, faulty));
            }
        }
    }

    private void awaitWrite(CommittedAppend write, boolean faulty) {
        Node node = cluster.randomNode()
                .filter(candidate -> context.random().nextBoolean())
                .orElse(cluster.appendOnlyNode());
        List<Child> children = node.children();
        if (context.depth() == 1 && !node.process().isStopped() && !children.isEmpty()) {
            new AwaitCall(node, children.get(context.random().nextInt(children.size())), write, faulty).run();
        }
    }

    private final class AwaitCall {
        private final Node node;
        private final Child child;
        private final CommittedAppend write;

        /**
         * Whether the event must arrive. True if no fault has occurred since the write, so that the child cannot have
         * been attached after it, and retention cannot delete it first.
         */
        private final boolean mustArrive;

        /** The number of the child's attachment when the wait begins, or of its next attachment. */
        private final int firstAttachment;

        AwaitCall(Node node, Child child, CommittedAppend write, boolean faulty) {
            this.node = node;
            this.child = child;
            this.write = write;
            this.mustArrive = !context.isInjectingFaults() && !context.options().has(Fault.RETENTION) && !faulty;
            AttachmentModel now = context.model().current(child.name());
            List<AttachmentModel> before = context.model().attachmentsSince(child.name(), 0);
            this.firstAttachment = now != null
                    ? now.attachment.no()
                    : before.get(before.size() - 1).attachment.no() + 1;
        }

        void run() {
            try {
                Applied answer = context.runNested(() -> node.fanout()
                        .awaitApplied(child.name(), write.appended(), mustArrive ? TIME_LIMIT : SHORT_TIMEOUT));
                context.trace().add(answer.name().hashCode());
                if (!isCorrect(answer)) {
                    violated("received " + answer);
                }
            } catch (RuntimeException failure) {
                if (node.isServing()) {
                    violated("failed with " + failure);
                }
            }
        }

        private void violated(String observation) {
            context.violated(
                    Invariant.WAITS,
                    "a caller waiting on " + node + " for " + child.name() + " to apply v"
                            + write.appended().version() + " of "
                            + write.appended().entity() + " " + observation);
        }

        private boolean isCorrect(Applied answer) {
            if ((answer == Applied.APPLIED || answer == Applied.FILTERED) && isGone()) {
                return true;
            }
            return switch (answer) {
                case APPLIED ->
                    entityModels().stream()
                            .anyMatch(entityModel -> entityModel.highestAcknowledged
                                    >= lastAcceptedVersion()
                                            .orElse(write.appended().version()));
                case PARKED -> entityModels().stream().anyMatch(entityModel -> entityModel.wasParked);
                case FILTERED ->
                    !write.appended().streams().contains(child.root())
                            || lastAcceptedVersion().isEmpty();
                case REBUILDING -> attachments().stream().anyMatch(AttachmentModel::isBackfilled);
                case TIMED_OUT -> !mustArrive;
            };
        }

        /** Returns whether the engine no longer has the events from which it derives the outcome. */
        private boolean isGone() {
            EntityRef entity = write.appended().entity();
            long first = write.appended().events().get(0).version();
            return (!child.acceptsTombstones() && context.model().erasures.covers(entity, first))
                    || write.appended().events().stream().anyMatch(event -> context.isPruned(entity, event.version()));
        }

        private OptionalLong lastAcceptedVersion() {
            return IntStream.range(0, write.types().size())
                    .filter(n -> child.accepts(write.types().get(n)))
                    .mapToLong(n -> write.appended().events().get(n).version())
                    .max();
        }

        private List<AttachmentModel> attachments() {
            return context.model().attachmentsSince(child.name(), firstAttachment);
        }

        private List<EntityModel> entityModels() {
            return context.model().entityModels(attachments(), write.appended().entity());
        }
    }
}
