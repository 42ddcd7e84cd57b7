// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.internal;

import dev.fanout.FanoutException;

/**
 * Thrown when a transaction begun with {@code MemoryDatabase.beginWithoutWaiting()} would block on a lock. The call
 * wrote nothing and the transaction remains usable, so the call can be retried after the lock holder ends. Locks that
 * the call already acquired stay held, as they would during a wait.
 */
public final class WouldBlockException extends FanoutException {

    private static final long serialVersionUID = 1L;

    public WouldBlockException(Object row, Object holder) {
        super("lock on " + row + " is held by transaction " + holder + "; retry after that transaction has ended");
    }
}
