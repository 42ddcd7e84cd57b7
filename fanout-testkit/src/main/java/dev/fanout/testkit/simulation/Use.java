// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

/** What a simulation does beside appending and delivering. Each seed draws its own: most have one or two of them. */
public enum Use {
    /** Entities belong to two tenants, who give them the same ids. */
    TENANTS,
    /** Children are rebuilt from the history, in place and beside, while everything else goes on. */
    REBUILDS,
    /** A queue has instances that come at any time, and consumers that work off what waits for them. */
    QUEUES,
    /** Who has written something waits until a child has it, in any process. */
    WAITS,
    /** A child keeps totals across entities. */
    TOTALS,
    /** Nodes do not agree on the length of a lease: that of every second one is five times as long. */
    LEASES
}
