// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import java.util.List;

/** The properties that a {@link FlowPhase} checks. Unlike an {@link Invariant}, each concerns the speed of delivery. */
enum FlowProperty {
    /** While enough entities are ready, at least 0.9 of the threads work. A hanging call costs one thread. */
    NO_IDLE_THREAD,
    /** While healthy events wait, retries that fail again take at most a quarter of the handler's time. */
    ISOLATION,
    /** While nothing succeeds, the calls per minute are few, and do not grow with the backlog. */
    BACKOFF,
    /** After an outage, everything that waited drains at 0.9 of the ideal rate, beside new events. */
    RECOVERY,
    /** Repeats stay within what the manual states, and only the culprit is parked or dies. */
    BOUNDED_FATE,
    /** The status names the cause that the workload planted, and no other. */
    TRUE_STATUS;

    /** The properties that have a workload of their own. The status is checked in all of them. */
    static final List<FlowProperty> WITH_WORKLOAD = List.of(NO_IDLE_THREAD, ISOLATION, BACKOFF, RECOVERY, BOUNDED_FATE);
}
