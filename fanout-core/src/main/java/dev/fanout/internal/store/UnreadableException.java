// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import dev.fanout.FanoutException;

/**
 * Thrown when a result is larger than the database can return at once or than this process can hold in memory. A
 * smaller read may succeed. The size limits on appends exist to prevent this.
 */
public final class UnreadableException extends FanoutException {

    private static final long serialVersionUID = 1L;

    /**
     * Creates the exception.
     *
     * @param message a description of the read
     * @param cause the underlying failure
     */
    public UnreadableException(String message, Throwable cause) {
        super(message, cause);
    }
}
