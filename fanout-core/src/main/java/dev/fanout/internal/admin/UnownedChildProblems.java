// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.admin;

import static dev.fanout.internal.admin.ProblemText.count;

import dev.fanout.Status;
import dev.fanout.Status.Problem;
import dev.fanout.internal.problem.ProblemKind;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Leases.Node;
import dev.fanout.internal.topology.Announcements;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Explains why no live node runs a child, and how to rename or detach it. */
record UnownedChildProblems(List<Node> live) {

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
            remedy = "Fix the cause, and deploy the application. It continues where it stopped.";
        } else if (live.stream().anyMatch(node -> Announcements.canRun(node, declared))) {
            cause = "the nodes that declare it cannot run its rebuild or generation";
            remedy =
                    "Start a node that also declares the handlers that feed it. A blue/green rebuild needs tables or Generations.";
        } else {
            cause = ProblemKind.UNDECLARED;
            remedy = live.isEmpty() ? "Start the application." : undeclaredRemedy(child);
        }
        return child.delayed(ProblemKind.UNOWNED, "has no node", cause, remedy);
    }

    /** Only the operator knows whether the child was renamed, or a rename was rolled back. */
    private String undeclaredRemedy(ChildStatus child) {
        Attachment old = child.attachment();
        List<String> running = old.formerNames().stream()
                .filter(name -> live.stream().anyMatch(node -> Announcements.canRun(node, name)))
                .toList();
        String renameBack = (running.isEmpty() ? old.formerNames() : running)
                .stream()
                        .sorted()
                        .map(name -> "children().rename(\"" + old.declared() + "\", \"" + name + "\")")
                        .collect(Collectors.joining(" or "));
        long parked = child.sum(Status.Child::parked);
        return "Start a node that declares it. "
                + (renameBack.isEmpty()
                        ? "If it was renamed, follow the manual's steps for renamedFrom(\"" + old.declared() + "\")."
                        : "If its rename was rolled back, call " + renameBack + ".")
                + " Only if losing " + count(child.sum(Status.Child::pending), "unread event")
                + (parked == 0 ? "" : " and " + count(parked, "parked event"))
                + " is acceptable, run `fanout detach " + old.declared() + "`.";
    }
}
