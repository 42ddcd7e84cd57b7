// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

/**
 * A callback that runs in a transaction.
 *
 * @param <T> the transaction handle
 * @param <R> the result type
 * @since 0.13.0
 */
@FunctionalInterface
public interface Work<T, R> {

    /**
     * Runs the callback.
     *
     * @param tx the transaction
     * @return any result
     * @throws Exception to roll the transaction back
     */
    R in(T tx) throws Exception;
}
