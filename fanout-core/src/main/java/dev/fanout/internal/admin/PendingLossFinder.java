// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.admin;

import static dev.fanout.internal.admin.ProblemText.count;

import dev.fanout.Queue;
import dev.fanout.Queue.State;
import dev.fanout.Status;
import dev.fanout.Status.Problem;
import dev.fanout.internal.problem.ProblemKind;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Leases.Node;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.store.StreamPartition;
import dev.fanout.internal.topology.Announcements;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * Finds unread events that retention has removed. A reader counts them as lost only when it skips them, which a paused
 * or failing one does not. Reads the first record of a partition at most once, and only for a reader that is held up.
 */
final class PendingLossFinder {

    private final Storage<?> store;
    private final Layout layout;
    private final List<Node> live;
    private final HeldLogFinder heldLogs;
    private final Map<StreamPartition, Long> firstPositions = new HashMap<>();

    PendingLossFinder(Storage<?> store, Layout layout, List<Node> live, HeldLogFinder heldLogs) {
        this.heldLogs = heldLogs;
        this.live = live;
        this.store = store;
        this.layout = layout;
    }

    Optional<Problem> find(Attachment child, List<Status.Child> partitions) {
        String name = child.child();
        if (child.isCopy() || partitions.stream().anyMatch(Status.Child::needsRebuild)) {
            return Optional.empty();
        }
        long lost = partitions.stream()
                .filter(partition -> partition.pending() > 0)
                .filter(partition -> child.paused() || partition.lag().state() != Status.State.OK)
                .filter(partition -> removedFrom(child, partition.partition(), partition.position()) > 0)
                // The child may have read those records since the status, so its cursor is read after the log.
                .mapToLong(partition -> removedFrom(
                        child,
                        partition.partition(),
                        store.cursors().cursor(child, partition.partition()).position()))
                .sum();
        return lost == 0
                ? Optional.empty()
                : Optional.of(ProblemKind.LOST_RECORDS.problem(
                        !heldLogs.dropsBehind(child),
                        name,
                        name + " has lost events",
                        "retention removed " + count(lost, "event") + " before it read them",
                        (child.paused() ? "Run `fanout resume " + name + "`" : "Let it run again")
                                + (canRebuild(child, live)
                                        ? ", and then run `fanout rebuild " + name + "`."
                                        : ". Only if losing these events is acceptable, then run `fanout resolve lost_records "
                                                + name + "`.")));
    }

    Optional<Problem> find(Queue.Statistics queue, Duration late) {
        String name = queue.queue();
        return layout.attachment(name)
                .filter(child -> queue.lost() == 0 && queue.behind().compareTo(late) > 0 && hasOvertakenInstance(child))
                // An instance may have caught up before the log was read. This reads the instances after it.
                .filter(this::hasOvertakenInstance)
                .map(child -> ProblemKind.QUEUE_LOST_RECORDS.problem(
                        !heldLogs.dropsBehind(child),
                        name,
                        "an instance of " + name + " may have missed events",
                        "retention removed records that a full or failing instance has not read",
                        "Run `fanout queue depths " + name
                                + "`. Let the instance catch up, and repair what its consumer missed."));
    }

    static boolean canRebuild(Attachment child, List<Node> live) {
        return child.isProjection() && live.stream().noneMatch(node -> Announcements.lacksReset(node, child.child()));
    }

    private boolean hasOvertakenInstance(Attachment queue) {
        return IntStream.range(0, layout.reading(queue).end())
                .anyMatch(partition -> store.queues().behind(queue, partition).stream()
                        .anyMatch(instance -> instance.state() != State.CATCHING_UP
                                && removedFrom(queue, partition, instance.position()) > 0));
    }

    private long removedFrom(Attachment child, int partition, long position) {
        long first = firstPositions.computeIfAbsent(
                new StreamPartition(child.stream(), partition),
                key -> store.log().read(key, 0, 1, 1, Duration.ZERO).records().stream()
                        .mapToLong(LogRecord::position)
                        .findFirst()
                        .orElse(0));
        return Math.max(0, first - position);
    }
}
