// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.admin;

import static dev.fanout.internal.admin.ProblemText.count;

import dev.fanout.Status;
import dev.fanout.Status.Problem;
import dev.fanout.internal.problem.ProblemKind;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Leases.Node;
import dev.fanout.internal.store.Leases.Survey;
import dev.fanout.internal.store.RebuildRecords;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.topology.Announcements;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Explains why no live node runs a child, and how to rename or detach it. */
record UnownedChildProblems(Storage<?> store, Survey survey, List<Node> live) {

    Problem unowned(ChildStatus child, Set<String> required) {
        String declared = child.attachment().declared();
        // A backfill also requires the upstream children.
        Optional<String> givenUp = Stream.concat(Stream.of(declared), required.stream())
                .flatMap(name -> live.stream()
                        .flatMap(node -> Announcements.reasonsToGiveUp(node, name)
                                .map(reason -> "node " + node.name() + " has given " + name + " up: " + reason)))
                .findFirst();
        String cause;
        String remedy;
        if (givenUp.isPresent()) {
            cause = givenUp.get();
            remedy =
                    "Fix the cause, and deploy the application. The child keeps its backlog, and continues where it stopped.";
        } else if (live.stream().anyMatch(node -> Announcements.canRun(node, declared))) {
            cause = "the nodes that declare this child cannot run its rebuild or generation";
            remedy = "Start a node that also declares the upstream children. After a blue/green rebuild, the projection"
                    + " must implement Generations.";
        } else {
            cause = ProblemKind.UNDECLARED;
            remedy = live.isEmpty() ? "Start the application." : undeclaredRemedy(child);
        }
        return child.delayed(ProblemKind.UNOWNED, "has no node", cause, remedy);
    }

    /** Returns the advice for a rollback of a release that renamed the child; empty if it has had no other name. */
    private String renameBack(Attachment child) {
        List<String> running = child.formerNames().stream()
                .filter(name -> live.stream().anyMatch(node -> Announcements.canRun(node, name)))
                .toList();
        String calls = (running.isEmpty() ? child.formerNames() : running)
                .stream()
                        .sorted()
                        .map(name -> "children().rename(\"" + child.declared() + "\", \"" + name + "\")")
                        .collect(Collectors.joining(" or "));
        return calls.isEmpty()
                ? ""
                : "If the release that renamed it was rolled back, rename it back with " + calls
                        + ", and do not detach it, which deletes its position. ";
    }

    /** Only the operator knows whether the child was renamed. Its new name would be that of a later child of its stream. */
    private String undeclaredRemedy(ChildStatus child) {
        Attachment old = child.attachment();
        String detachNew = survey.layout().attachments().stream()
                .filter(other -> other.stream() == old.stream() && other.no() > old.no())
                .map(Attachment::child)
                .filter(name -> live.stream().anyMatch(node -> Announcements.canRun(node, name)))
                .filter(name -> lastEntityAtStart(name) > lastEntityAtStart(old.child()))
                .map(name -> "`fanout detach " + name + "` if it is now called " + name)
                .collect(Collectors.joining(", or "));
        // A detached queue keeps its instances, and with them its name.
        String target = old.isQueue() ? "a third, unused name" : "the new name";
        long parked = child.sum(Status.Child::parked);
        String rename = " If it was renamed, detach the new name"
                + (detachNew.isEmpty() ? "" : " (" + detachNew + ")")
                + ", and then deploy " + target + " with renamedFrom(\"" + old.declared() + "\"), or renamedFrom = \""
                + old.declared()
                + "\" in an annotation. The events that the new name has received then repeat, also in a transactional child, so"
                + " rebuild a read model afterwards.";
        // After a rollback, "the new name" would be read as this child's.
        return renameBack(old) + "Start a node that declares it."
                + (old.formerNames().isEmpty() || !detachNew.isEmpty() ? rename : "")
                + " Only if it is obsolete or was replaced, run `fanout detach "
                + old.declared() + "`, which drops " + count(child.sum(Status.Child::pending), "unread event")
                + (parked == 0 ? "" : " and " + count(parked, "parked event")) + ".";
    }

    /** Children of one release have the same value, and neither can be the other's new name. */
    private long lastEntityAtStart(String child) {
        return store.rebuilds()
                .beginning(child)
                .map(RebuildRecords.Beginning::lastEntity)
                .orElse(0L);
    }
}
