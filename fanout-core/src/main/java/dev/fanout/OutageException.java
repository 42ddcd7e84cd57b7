// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import org.jspecify.annotations.Nullable;

/**
 * Reports that the target of a projection or queue handler accepts no event now, for example because it is down,
 * throttles requests or refuses the credentials. Throw it, or return it in {@link Outcome#failed}; do not wrap it.
 *
 * <p>Like {@link Outcome#retry}, it never parks an entity or uses up an item's attempts. Unlike that outcome, it has a
 * cause that the status and the log show, and the engine chooses the backoff.
 *
 * <p>Without this exception, fanout assumes an outage if several entities fail and none succeeds. {@link Outcome#skip} does
 * not count as a success. The status reports the outage 2 seconds after the last success, or up to 30 seconds after it if
 * some events were failing before.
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
