// SPDX-License-Identifier: Apache-2.0
package dev.fanout.console;

import dev.fanout.Children;
import dev.fanout.Inspector;
import dev.fanout.Status;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.ToLongFunction;

/**
 * A child with the status of its partitions.
 *
 * @param child what is stored about the child
 * @param partitions empty if the child is detached
 */
record ChildSummary(Inspector.Child child, List<Status.Child> partitions) {

    /** Removes the suffix of a blue/green rebuild's new generation. */
    static String declaredName(String name) {
        return name.replaceFirst("@[0-9]+$", "");
    }

    String name() {
        return child.stored().name();
    }

    boolean isNewGeneration() {
        return !declaredName(name()).equals(name());
    }

    boolean is(Children.State state) {
        return child.stored().state() == state;
    }

    String kind() {
        return switch (child.kind()) {
            case QUEUE -> "queue";
            case STREAM -> "child stream";
            case PROJECTION, TRANSACTIONAL -> "handler";
        };
    }

    long sum(ToLongFunction<Status.Child> counter) {
        return partitions.stream().mapToLong(counter).sum();
    }

    long lag() {
        return sum(partition -> partition.lag().events());
    }

    long parked() {
        return sum(Status.Child::parked);
    }

    Duration age() {
        return partitions.stream()
                .map(partition -> partition.lag().age())
                .max(Comparator.naturalOrder())
                .orElse(Duration.ZERO);
    }

    Status.State lagState() {
        return partitions.stream()
                .map(partition -> partition.lag().state())
                .max(Comparator.naturalOrder())
                .orElse(Status.State.OK);
    }

    Optional<Status.Failure> lastFailure() {
        return partitions.stream()
                .flatMap(partition -> partition.failure().stream())
                .max(Comparator.comparing(Status.Failure::at));
    }

    boolean needsRebuild() {
        return child.stored().needsRebuild() || partitions.stream().anyMatch(Status.Child::needsRebuild);
    }

    String owners() {
        return String.join(", ", new TreeSet<>(child.owners().values()));
    }
}
