// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

/** Controls when an append wakes the relay with NOTIFY. The mode affects only latency. */
public enum WakeMode {

    /**
     * Notifies only while the relay sleeps. This avoids, under load, the cluster-wide lock that a commit with NOTIFY
     * takes.
     */
    ADAPTIVE,

    /** Notifies on every append. Use it for measurements, or where advisory locks are unavailable. */
    ALWAYS,

    /**
     * Never notifies, so the relay finds events by polling. Use it with XA and JTA: NOTIFY prevents PREPARE
     * TRANSACTION.
     */
    NEVER
}
