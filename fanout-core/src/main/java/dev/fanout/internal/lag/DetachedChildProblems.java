// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.lag;

import static dev.fanout.internal.store.RemedyTemplate.child;

import dev.fanout.Status.Problem;
import dev.fanout.internal.problem.ProblemKind;
import dev.fanout.internal.store.Attachments;
import dev.fanout.internal.store.Lag.Reading;
import dev.fanout.internal.store.Storage;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Ends the stored problems of a child that is gone. Detaching only hides them, because they apply again after a reattachment. */
public final class DetachedChildProblems {

    /** Omits skipped erasures and timers, whose effects outlast the child. */
    private static final Set<ProblemKind> ENDING_WITH_CHILD = EnumSet.of(
            ProblemKind.FILTER_ROLLOUT,
            ProblemKind.HISTORY_HELD,
            ProblemKind.IGNORED_TENANT,
            ProblemKind.INSTANCE_FILTER_NARROWED,
            ProblemKind.ITEMS_SKIPPED,
            ProblemKind.ITEMS_UNHANDLED,
            ProblemKind.LATE_START,
            ProblemKind.ORDER_BROKEN,
            ProblemKind.REBUILD_INCOMPLETE,
            ProblemKind.STORE_UNCHECKED);

    private DetachedChildProblems() {}

    /** Removes the problems of detached children from a reading, and follows renames. Queries the store only if there may be one. */
    static Reading hide(Reading reading, Storage<?> store) {
        List<Problem> unattached = reading.problems().stream()
                .filter(problem -> endsWithChild(problem) || RenamedChildProblems.followsRename(problem.kind()))
                .filter(problem -> reading.places().stream()
                        .noneMatch(place -> place.child().equals(child(problem.subject()))))
                .toList();
        if (unattached.isEmpty()) {
            return reading;
        }
        List<Attachments.Stored> children = store.attachments().all();
        Set<String> detached = children.stream()
                .filter(stored -> stored.state() == Attachments.State.DETACHED)
                .flatMap(stored -> Stream.concat(
                        Stream.of(stored.attachment().child()), stored.attachment().formerNames().stream()))
                .collect(Collectors.toSet());
        List<Problem> shown = reading.problems().stream()
                .filter(problem -> !unattached.contains(problem)
                        || !endsWithChild(problem)
                        || !detached.contains(child(problem.subject())))
                .toList();
        return new Reading(
                reading.lanes(),
                reading.places(),
                reading.historyFrom(),
                reading.hosts(),
                RenamedChildProblems.withCurrentNames(shown, reading.templates(), children),
                reading.templates());
    }

    /** Resolves the problems of deleted children. */
    public static void resolve(Storage<?> store, Set<String> children) {
        for (Problem problem : store.lag().read().problems()) {
            if (endsWithChild(problem) && children.contains(child(problem.subject()))) {
                store.lag().resolve(problem.kind(), problem.subject());
            }
        }
    }

    private static boolean endsWithChild(Problem problem) {
        return ENDING_WITH_CHILD.stream().anyMatch(kind -> kind.is(problem));
    }
}
