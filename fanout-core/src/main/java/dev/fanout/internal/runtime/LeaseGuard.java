// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.runtime;

import dev.fanout.spi.Lease;

/** Whether a worker may still act on its lease, as far as this node knows. */
public interface LeaseGuard {

    /**
     * Returns whether what the lease is about is still there, and the lease can't have been taken by another yet: by this node's own
     * monotonic clock, its heartbeat was renewed recently enough.
     *
     * @param lease the lease
     * @return false if the worker must begin nothing more
     */
    boolean holds(Lease lease);

    /**
     * Tells that the store refused a write on the lease.
     *
     * @param lease the lease
     */
    void lost(Lease lease);
}
