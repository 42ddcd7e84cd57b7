// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Indicates that a projection, job or filter function exceeded {@link ChildSpec#timeout()}, {@link ConsumerSpec#timeout()} or
 * {@link Settings#handlerTimeout()} and was interrupted.
 */
public final class HandlerTimeoutException extends FanoutException {

    private static final long serialVersionUID = 1L;

    /** The limit that was exceeded. */
    private final Duration timeout;

    /**
     * Creates the exception.
     *
     * @param timeout the limit that was exceeded
     * @param cause the exception thrown by the interrupted call, or null if it returned
     */
    public HandlerTimeoutException(Duration timeout, @Nullable Throwable cause) {
        super(
                "a call did not return within " + timeout
                        + " and was interrupted; the call counts as failed:"
                        + " give its client a shorter timeout of its own, or raise the timeout of its annotation,"
                        + " ChildSpec or ConsumerSpec. Except for a job, that overrides Settings.handlerTimeout",
                cause);
        this.timeout = timeout;
    }

    /** {@return the limit that was exceeded} */
    public Duration timeout() {
        return timeout;
    }
}
