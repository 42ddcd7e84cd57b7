// SPDX-License-Identifier: Apache-2.0
package dev.fanout.console;

import dev.fanout.Children;
import dev.fanout.Inspector;
import dev.fanout.Status;
import dev.fanout.internal.problem.ChildView;
import java.util.List;

/**
 * A child with the status of its partitions.
 *
 * @param child what is stored about the child
 * @param partitions empty if the child is detached
 */
record ChildSummary(Inspector.Child child, List<Status.Child> partitions) implements ChildView {

    /** Removes the suffix of a blue/green rebuild's new generation. */
    static String declaredName(String name) {
        return name.replaceFirst("@[0-9]+$", "");
    }

    boolean isNewGeneration() {
        return !declaredName(name()).equals(name());
    }

    boolean is(Children.State state) {
        return child.stored().state() == state;
    }

    long parked() {
        return sum(Status.Child::parked);
    }
}
