// SPDX-License-Identifier: Apache-2.0
package dev.fanout.console;

import dev.fanout.Children;
import dev.fanout.Inspector;
import dev.fanout.Status;
import dev.fanout.internal.problem.PartitionSums;
import java.util.List;
import java.util.TreeSet;

/**
 * A child with the status of its partitions.
 *
 * @param child what is stored about the child
 * @param partitions empty if the child is detached
 */
record ChildSummary(Inspector.Child child, List<Status.Child> partitions) implements PartitionSums {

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

    long parked() {
        return sum(Status.Child::parked);
    }

    boolean needsRebuild() {
        return child.stored().needsRebuild() || partitions.stream().anyMatch(Status.Child::needsRebuild);
    }

    String owners() {
        return String.join(", ", new TreeSet<>(child.owners().values()));
    }
}
