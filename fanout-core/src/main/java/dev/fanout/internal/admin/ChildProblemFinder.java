// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.admin;

import dev.fanout.Rebuild;
import dev.fanout.Status;
import dev.fanout.Status.Problem;
import dev.fanout.internal.problem.ProblemKind;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Leases.Node;
import dev.fanout.internal.store.Leases.Survey;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.topology.Announcements;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Explains the status of children. It queries the store only for a child that fails, is late, is incomplete or has parked events. */
final class ChildProblemFinder {

    private final Storage<?> store;
    private final Survey survey;
    private final List<Node> live;
    private final HeldLogFinder heldLogs;
    private final RebuildProblemFinder rebuilds;
    private final DeliveryProblemFinder deliveries;
    private final ParkedProblemFinder parked;

    ChildProblemFinder(Storage<?> store, Survey survey, List<Node> live, HeldLogFinder heldLogs) {
        this.store = store;
        this.survey = survey;
        this.live = live;
        this.heldLogs = heldLogs;
        this.rebuilds = new RebuildProblemFinder(store, survey, live, heldLogs);
        this.deliveries = new DeliveryProblemFinder(store, survey, live, heldLogs);
        this.parked = new ParkedProblemFinder(store, survey);
    }

    /** A {@code refusal} says that the child writes nothing, because another database owns its store. */
    List<Problem> find(Attachment attachment, List<Status.Child> partitions, Optional<Problem> refusal) {
        Optional<Rebuild> rebuild = survey.layout().rebuilds().stream()
                .filter(running -> running.child().equals(attachment.child()))
                .findFirst()
                .flatMap(store.rebuilds()::rebuild)
                .filter(running -> !running.state().isOver());
        boolean isStrict = live.stream().anyMatch(node -> Announcements.hasStrictOrder(node, attachment.declared()));
        ChildStatus child = new ChildStatus(attachment, partitions, rebuild, isStrict);
        Optional<Problem> rebuildFailure = rebuilds.rebuildFailure(child);
        // A rebuild in place stops delivery, so its failure is the whole explanation of the lag. So is a refusal.
        boolean isExplained = refusal.isPresent() || (rebuildFailure.isPresent() && child.isRebuiltInPlace());
        Optional<Problem> delivery = deliveries
                .delivery(child)
                .filter(found -> !isExplained
                        || !(ProblemKind.STUCK.is(found)
                                || ProblemKind.LATE.is(found)
                                || ProblemKind.isFailing(found)));
        List<Problem> problems = Stream.of(
                        rebuildFailure,
                        delivery,
                        deliveries.retention(
                                child, refusal.or(() -> rebuildFailure).or(() -> delivery)),
                        rebuilds.incomplete(child),
                        rebuilds.postponedSwitch(child),
                        parked.orderNotStrict(child),
                        parked.parked(child),
                        heldLogs.find(attachment, child.late()))
                .flatMap(Optional::stream)
                .toList();
        return child.sum(Status.Child::parked) == 0
                ? problems
                : AwaitedEventProblems.ofChild(store, child.attachment(), problems);
    }
}
