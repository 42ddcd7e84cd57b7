// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

/**
 * The faults that a simulation can inject. Each seed selects its own subset, because one fault can mask the bugs that
 * another exposes.
 */
public enum Fault {
    /** Application transactions stay open for seconds. */
    LONG_TRANSACTIONS,
    /** Application transactions roll back. */
    ROLLBACKS,
    /** Processes are killed at any time, including during a worker step, and replaced. */
    KILLS,
    /** Processes pause between worker steps for up to several lease lengths. */
    PAUSES,
    /** Processes pause for up to several lease lengths inside a store or projection call. */
    STALLS,
    /** Notifications are lost. */
    LOST_WAKES,
    /** Notifications are duplicated or delayed. */
    REPEATED_WAKES,
    /** LISTEN connections are lost. */
    DISCONNECTIONS,
    /** A process cannot reach the database, for a single call or for seconds. */
    OUTAGES,
    /** Commits succeed but their responses are lost. */
    UNKNOWN_OUTCOMES,
    /** The database crashes and loses the latest asynchronous commits. */
    CRASHES,
    /** The database clock steps forward and backward. */
    CLOCK_JUMPS,
    /** Projections are slow. */
    SLOW_CHILDREN,
    /** Projections throw for an event or a whole batch, and succeed on retry. */
    FAILING_CHILDREN,
    /** Projections return retry, park or skip. */
    ANSWERS,
    /** Some events always fail in a child. */
    POISON,
    /** External stores are temporarily unavailable. */
    FOREIGN_OUTAGES,
    /** Operators requeue and discard parked events. */
    REQUEUES,
    /** Children are detached and reattached. */
    ATTACHMENTS,
    /** Children are temporarily paused. */
    STANDSTILLS,
    /** Processes are closed and replaced by processes that lack a child. */
    DEPLOYMENTS,
    /** Streams retain their records for only seconds. */
    RETENTION,
    /** Records are deleted from the log. */
    HOLES
}
