// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.combination;

import java.util.List;
import java.util.Optional;

/** One feature's part in a {@link Scenario}: its code in the replicas, its traffic and steps, and the model of what must result. */
interface Feature {

    /** An action that the trace lists by its name. */
    record Step(String name, Runnable action) {}

    /** Returns the statements that create the feature's tables. */
    String tables();

    /** Returns the class of the bean that each replica runs. */
    Class<?> bean();

    /** Publishes events before each step, and does not wait for their delivery. */
    default void write() {}

    /** Returns the steps, which run in this order, between those of the other features and the faults. */
    default List<Step> steps() {
        return List.of();
    }

    /** Causes a call that waits at a {@link Gate} while a fault happens, and returns the name of that gate. */
    default Optional<String> blockCall() {
        return Optional.empty();
    }

    /** Compares the feature's tables with its model. The scenario repeats this after each fault and at the end, until it passes. */
    void verify();
}
