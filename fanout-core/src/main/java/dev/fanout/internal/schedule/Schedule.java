// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.schedule;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.function.Function;

/**
 * A recurring task.
 *
 * @param name MUST be valid as a child's name
 * @param isOn false if only an operator's request runs the task
 * @param next returns the first due time after an instant; empty if there is none, or the schedule is off
 * @param lease the lease of a run
 */
public record Schedule(
        String name, boolean isOn, Function<Instant, Optional<Instant>> next, Duration lease, Task task) {

    /** The application's code. */
    public interface Task {

        /** Runs once. After an exception, the run is retried until the next one is due. */
        void run(Instant dueAt) throws Exception;
    }
}
