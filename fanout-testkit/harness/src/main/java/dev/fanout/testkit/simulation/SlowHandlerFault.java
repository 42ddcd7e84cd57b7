// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

/** What a {@link SlowHandlerPhase} does while a handler's call runs. */
enum SlowHandlerFault {
    /** The node closes gracefully, and another one starts. */
    CLOSE,
    /** The node is killed, and another one starts. */
    KILL,
    /** The node's process stops for up to three leases. */
    STOP,
    /** The node cannot reach the database for up to three leases. */
    DISCONNECT,
    /** The node's heartbeats fail for up to three leases, while its other statements succeed. */
    LOSE_HEARTBEATS,
    /** An operator pauses the child, and resumes it later. */
    PAUSE,
    /** The handler's next event fails with a network error, once. */
    FAIL_ONCE,
    /** The handler's server refuses connections for up to a minute. Only every second event needs that server. */
    OUTAGE
}
