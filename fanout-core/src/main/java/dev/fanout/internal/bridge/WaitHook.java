// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.bridge;

import java.util.function.Supplier;

/** Prepares the caller's thread for a wait of the API. {@link #run} precedes the wait's first query. */
@FunctionalInterface
public interface WaitHook extends Runnable {

    /**
     * Prepares and runs a wait for a delivery, unless the caller would hold resources that the delivery needs. Calls may nest.
     *
     * @param waiting waits for the delivery
     * @param refused answers instead, without waiting
     */
    default <R> R awaitDelivery(Supplier<R> waiting, Supplier<R> refused) {
        run();
        return waiting.get();
    }
}
