// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.admin;

import static dev.fanout.internal.admin.ProblemText.backlog;
import static dev.fanout.internal.runtime.FailureText.statusLine;

import dev.fanout.Rebuild;
import dev.fanout.Status;
import dev.fanout.Status.Problem;
import dev.fanout.Status.State;
import dev.fanout.internal.lag.HandlerOutageStatusStore;
import dev.fanout.internal.problem.PartitionSums;
import dev.fanout.internal.problem.ProblemKind;
import dev.fanout.internal.store.FailureFacts.Failure;
import dev.fanout.internal.store.Layout.Attachment;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * A child with its partitions and its running rebuild.
 *
 * @param isStrict whether a live node declares a strict order for it
 */
record ChildStatus(Attachment attachment, List<Status.Child> partitions, Optional<Rebuild> rebuild, boolean isStrict)
        implements PartitionSums {

    String name() {
        return attachment.child();
    }

    boolean isStuck() {
        return lag().state() == State.STUCK;
    }

    /** Returns a problem that is an error once the child is stuck. */
    Problem delayed(ProblemKind kind, String condition, String cause, String remedy) {
        return kind.problem(isStuck(), name(), name() + " " + condition + backlog(lag()), cause, remedy);
    }

    /** Returns the cause of the newest failure that still holds up delivery. */
    Optional<String> currentFailure() {
        return failing().stream()
                .findFirst()
                .flatMap(Status.Child::failure)
                .map(failure -> statusLine(failure.cause()));
    }

    /** Returns the partitions in which a failure still holds up delivery, the newest failure first. */
    List<Status.Child> failing() {
        return partitions.stream()
                .filter(partition -> partition
                        .failure()
                        .filter(failure ->
                                failure.current() || (isStuck() && HandlerOutageStatusStore.isReport(failure)))
                        .isPresent())
                .sorted(Comparator.comparing(
                        partition -> partition.failure().orElseThrow().at(), Comparator.reverseOrder()))
                .toList();
    }

    /** Returns the failure of the first of these partitions, unless an event that needs an operator holds another. */
    static Optional<Failure> mostUrgent(List<Failure> failures, List<Status.Child> partitions) {
        List<Integer> numbers = partitions.stream().map(Status.Child::partition).toList();
        return failures.stream()
                .filter(one -> numbers.contains(one.failed().partition())
                        && one.event() != null
                        && one.event().needsOperator())
                .findFirst()
                .or(() -> failures.stream()
                        .filter(one -> numbers.indexOf(one.failed().partition()) == 0)
                        .findFirst());
    }

    boolean isRebuiltInPlace() {
        return rebuild.filter(running -> running.form() == Rebuild.Form.IN_PLACE)
                .isPresent();
    }

    /** Returns how late the oldest unread event is. */
    Duration late() {
        return partitions.stream()
                .filter(partition -> partition.pending() > 0)
                .map(partition -> partition.lag().age())
                .max(Comparator.naturalOrder())
                .orElse(Duration.ZERO);
    }
}
