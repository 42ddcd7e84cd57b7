// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.admin;

import dev.fanout.Queue;
import dev.fanout.Status.Problem;
import dev.fanout.internal.problem.ProblemKind;
import dev.fanout.internal.store.FilterHistories;
import dev.fanout.internal.store.FilterHistories.Rejections;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Storage;
import java.util.ArrayList;
import java.util.List;

/** Reports the events that wait for a rolled-back release. They are no failures, so they need none of the remedies for those. */
final class AwaitedEventProblems {

    private static final int MAX_COUNTED_ITEMS = 100_000;

    private AwaitedEventProblems() {}

    /** Returns the problems of a child with parked events, of which the argument has those that assume failures. */
    static List<Problem> ofChild(Storage<?> store, Attachment child, List<Problem> problems) {
        Rejections parked = store.filterHistories().rejections(child);
        List<Problem> all = new ArrayList<>(problems);
        if (parked.failed() == 0 && parked.waiting() + parked.requested() > 0) {
            all.removeIf(problem -> ProblemKind.PARKED_EVENTS.is(problem) || ProblemKind.ORDER_NOT_STRICT.is(problem));
        }
        if (parked.waiting() > 0) {
            all.add(problem(
                    child.declared(),
                    child.child() + " has parked the events of " + ParkedProblemFinder.entities(parked.waiting())));
        }
        return all;
    }

    /** Returns the problems of a queue, of which the argument has those that assume failures. */
    static List<Problem> ofQueue(Storage<?> store, Queue.Statistics queue, List<Problem> problems) {
        // Only the instance of the last dead item is probed, so that a health check does not read every instance.
        Queue.Depth last = queue.lastDead();
        FilterHistories histories = store.filterHistories();
        if (last == null
                || histories
                        .rejectedItems(queue.queue(), last.tenant(), last.instance(), "", 1)
                        .isEmpty()) {
            return problems;
        }
        int items = histories
                .rejectedItems(queue.queue(), null, null, "", MAX_COUNTED_ITEMS)
                .size();
        List<Problem> all = new ArrayList<>(problems);
        if (items > 0) {
            all.removeIf(problem -> ProblemKind.DEAD_QUEUE_ITEMS.is(problem) && items >= queue.dead());
            all.add(problem(
                    queue.queue(),
                    queue.queue() + " has parked " + (items == MAX_COUNTED_ITEMS ? "at least " : "")
                            + ProblemText.count(items, "item")));
        }
        return all;
    }

    private static Problem problem(String child, String parked) {
        return ProblemKind.FILTER_ROLLOUT.problem(
                child,
                parked + " for another release",
                "only a release that is not running accepts these events, as after a rollback",
                "Deploy a release that accepts them. Only if losing them is acceptable, run `fanout resolve filter_rollout "
                        + child + "`.");
    }
}
