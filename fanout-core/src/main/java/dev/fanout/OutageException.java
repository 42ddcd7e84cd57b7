// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import org.jspecify.annotations.Nullable;

/**
 * Reports that the target of a projection or queue handler accepts no event now, for example because it is down,
 * throttles requests or refuses the credentials. Throw it, or return it in {@link Outcome#failed}; do not wrap it.
 *
 * <p>Like {@link Outcome#retry}, it never parks an entity or uses up an item's attempts. Unlike that outcome, it has a
 * cause that the status and the log show, and the engine chooses the backoff.
 */
public final class OutageException extends FanoutException {

    private static final long serialVersionUID = 1L;

    /**
     * Creates the exception.
     *
     * @param message what is unavailable, and the remedy if there is one
     * @param cause the client's exception, if any
     */
    public OutageException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}
