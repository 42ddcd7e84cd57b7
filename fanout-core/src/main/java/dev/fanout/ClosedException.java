// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import org.jspecify.annotations.Nullable;

/** Thrown when an operation needs an open engine and the engine is closed. */
public final class ClosedException extends FanoutException {

    private static final long serialVersionUID = 1L;

    /**
     * Creates the exception.
     *
     * @param cause the cause, or null
     */
    public ClosedException(@Nullable Throwable cause) {
        super("fanout is closed: build another engine; only appending and reading entities go on without one", cause);
    }
}
