// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.FanoutException;

/** Thrown when transactions wait for each other's locks in a cycle. The caller must roll back this transaction. */
final class DeadlockException extends FanoutException {

    private static final long serialVersionUID = 1L;

    DeadlockException(Object row, MemoryTransaction holder) {
        super("deadlock: transaction " + holder + " holds the lock on " + row
                + " and waits for this transaction; roll back, and acquire locks in a consistent order");
    }
}
