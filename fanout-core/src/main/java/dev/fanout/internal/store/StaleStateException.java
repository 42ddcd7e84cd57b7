// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import dev.fanout.FanoutException;

/**
 * Thrown when the database does not match the state that this process has cached as committed. Either the database lost
 * commits (through a crash after an asynchronous commit, the promotion of a lagging standby, or a restore), or another
 * writer changed the state. Nothing was committed, and the caller must reload its cached state.
 */
public final class StaleStateException extends FanoutException {

    private static final long serialVersionUID = 1L;

    /**
     * Creates the exception.
     *
     * @param what a description of the expected and the actual state
     */
    public StaleStateException(String what) {
        super(what);
    }
}
