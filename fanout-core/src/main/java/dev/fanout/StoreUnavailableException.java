// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import org.jspecify.annotations.Nullable;

/**
 * Thrown when the database is unreachable or the connection is lost. The operation can be retried later. If the
 * connection was lost during a commit, the outcome of that transaction is unknown.
 */
public final class StoreUnavailableException extends FanoutException {

    private static final long serialVersionUID = 1L;

    /**
     * Creates the exception.
     *
     * @param message the operation that failed
     * @param cause the driver's exception
     */
    public StoreUnavailableException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}
