// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.runtime;

import dev.fanout.internal.store.Lease;

/** Decides from this node's local state whether a worker may still act on its lease. */
public interface LeaseGuard {

    /**
     * Returns whether the resource still exists and the last heartbeat is recent enough, by this node's monotonic
     * clock, that no other node can have taken over the lease. If false, the worker must not start new work.
     */
    boolean holds(Lease lease);

    /** Returns whether the worker may start a call of application code: it holds the lease, and is not stopping. */
    default boolean mayCall(Lease lease) {
        return holds(lease);
    }

    /** Returns whether the whole node stops, as opposed to a single worker. */
    default boolean isShuttingDown() {
        return false;
    }

    /** Reports that the store rejected a write under the lease. */
    void lost(Lease lease);
}
