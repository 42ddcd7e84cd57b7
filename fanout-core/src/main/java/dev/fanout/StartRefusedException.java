// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import org.jspecify.annotations.Nullable;

/**
 * Thrown when the engine cannot use the given declarations with this database. Causes include settings that differ from
 * the stored ones, an exceeded limit, a database that is too old or is a standby, and missing privileges. Retrying does
 * not help. The message gives the rule, the values and the remedy.
 */
public final class StartRefusedException extends FanoutException {

    private static final long serialVersionUID = 1L;

    /**
     * Creates the exception.
     *
     * @param message the rule, the values and the remedy
     */
    public StartRefusedException(String message) {
        super(message);
    }

    /**
     * Creates the exception.
     *
     * @param message the rule, the values and the remedy
     * @param cause the cause, or null
     */
    public StartRefusedException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}
