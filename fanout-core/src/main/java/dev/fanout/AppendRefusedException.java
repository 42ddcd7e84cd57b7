// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import org.jspecify.annotations.Nullable;

/**
 * Thrown when an append is refused before anything is written. Causes include a missing transaction, a read-only or
 * replica connection, a payload that is too large or not JSON, an undeclared stream, and an append that reaches no
 * stream. The application's transaction is still usable, unless the database itself rejected the statement.
 */
public final class AppendRefusedException extends FanoutException {

    private static final long serialVersionUID = 1L;

    /**
     * Creates the exception.
     *
     * @param message what was refused, the rule, and the remedy
     */
    public AppendRefusedException(String message) {
        super(message);
    }

    /**
     * Creates the exception.
     *
     * @param message what was refused, the rule, and the remedy
     * @param cause the cause, or null
     */
    public AppendRefusedException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}
