// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import dev.fanout.Children;
import dev.fanout.Inspector;
import dev.fanout.Status;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.ToLongFunction;

/** The status of one child, summed over its partitions. */
record ChildStatus(Inspector.Child child, List<Status.Child> partitions) {

    String name() {
        return child.stored().name();
    }

    boolean isPaused() {
        return child.stored().state() == Children.State.PAUSED;
    }

    long sum(ToLongFunction<Status.Child> count) {
        return partitions.stream().mapToLong(count).sum();
    }

    /** Returns the total backlog, with the age and the state of the worst partition. */
    Status.Lag lag() {
        List<Status.Lag> lags = partitions.stream().map(Status.Child::lag).toList();
        return new Status.Lag(
                lags.stream().mapToLong(Status.Lag::events).sum(),
                lags.stream()
                        .map(Status.Lag::age)
                        .max(Comparator.naturalOrder())
                        .orElse(Duration.ZERO),
                lags.stream()
                        .map(Status.Lag::state)
                        .max(Comparator.naturalOrder())
                        .orElse(Status.State.OK));
    }

    private Optional<Status.Failure> lastFailure() {
        return partitions.stream()
                .flatMap(partition -> partition.failure().stream())
                .max(Comparator.comparing(Status.Failure::at));
    }

    /** Returns the last failure that still holds up delivery. */
    Optional<Status.Failure> currentFailure() {
        return partitions.stream()
                .flatMap(partition -> partition.failure().stream())
                .filter(Status.Failure::current)
                .max(Comparator.comparing(Status.Failure::at));
    }

    boolean needsRebuild() {
        return child.stored().needsRebuild() || partitions.stream().anyMatch(Status.Child::needsRebuild);
    }

    List<String> owners() {
        return child.owners().values().stream().distinct().sorted().toList();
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
