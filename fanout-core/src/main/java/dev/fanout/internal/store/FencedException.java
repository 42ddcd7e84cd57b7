// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import dev.fanout.FanoutException;

/** Thrown when a write is rejected because another node has acquired the lease. Nothing was committed. */
public final class FencedException extends FanoutException {

    private static final long serialVersionUID = 1L;

    /**
     * Creates the exception.
     *
     * @param lease the stale lease
     */
    public FencedException(Lease lease) {
        super("lease of " + lease.resource() + " with token " + lease.token() + " has been taken by another node;"
                + " nothing was committed");
    }
}
