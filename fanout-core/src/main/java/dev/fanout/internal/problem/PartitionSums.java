// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.problem;

import dev.fanout.Status;
import dev.fanout.Status.Lag;
import dev.fanout.Status.State;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.ToLongFunction;

/** Combines the status of a child's partitions, so that the problems, the command line, the console and Actuator agree. */
public interface PartitionSums {

    List<Status.Child> partitions();

    default long sum(ToLongFunction<Status.Child> count) {
        return partitions().stream().mapToLong(count).sum();
    }

    default Lag lag() {
        return total(partitions().stream().map(Status.Child::lag).toList());
    }

    /** Combines lags into the total number of events, the greatest age and the worst state. */
    static Lag total(List<Lag> lags) {
        return new Lag(
                lags.stream().mapToLong(Lag::events).sum(),
                lags.stream().map(Lag::age).max(Comparator.naturalOrder()).orElse(Duration.ZERO),
                lags.stream().map(Lag::state).max(Comparator.naturalOrder()).orElse(State.OK));
    }

    default Optional<Status.Failure> lastFailure() {
        return partitions().stream()
                .flatMap(partition -> partition.failure().stream())
                .max(Comparator.comparing(Status.Failure::at));
    }
}
