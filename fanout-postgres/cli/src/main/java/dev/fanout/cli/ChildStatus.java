// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import dev.fanout.Children;
import dev.fanout.Inspector;
import dev.fanout.Status;
import dev.fanout.internal.problem.ChildView;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The status of one child, summed over its partitions. */
record ChildStatus(Inspector.Child child, List<Status.Child> partitions) implements ChildView {

    boolean isPaused() {
        return child.stored().state() == Children.State.PAUSED;
    }

    /** Returns the last failure that still holds up delivery. */
    Optional<Status.Failure> currentFailure() {
        return partitions.stream()
                .flatMap(partition -> partition.failure().stream())
                .filter(Status.Failure::current)
                .max(Comparator.comparing(Status.Failure::at));
    }

    Map<String, Object> json() {
        return Json.object(
                "name",
                name(),
                "stream",
                child.stored().stream(),
                "kind",
                child.kind(),
                "state",
                child.stored().state(),
                "lag",
                json(lag()),
                "applied",
                sum(Status.Child::applied),
                "parked",
                sum(Status.Child::parked),
                "discarded",
                sum(Status.Child::discarded),
                "lost",
                sum(Status.Child::lost),
                "needsRebuild",
                needsRebuild(),
                "owners",
                owners(),
                "lastError",
                lastFailure().map(failure -> Json.object("at", failure.at(), "cause", failure.cause())),
                "partitions",
                partitions.stream().map(this::json).toList());
    }

    private Map<String, Object> json(Status.Child partition) {
        return Json.object(
                "partition",
                partition.partition(),
                "lag",
                json(partition.lag()),
                "parked",
                partition.parked(),
                "owner",
                Optional.ofNullable(child.owners().get(partition.partition())));
    }

    static Map<String, Object> json(Status.Lag lag) {
        return Json.object("state", lag.state(), "events", lag.events(), "ageMillis", lag.age());
    }
}
