// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Indicates that a projection or filter function exceeded {@link ChildSpec#timeout()} or {@link
 * Settings#handlerTimeout()} and was interrupted.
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
        this(
                timeout,
                "a projection or a filter did not return within " + timeout
                        + " and was interrupted; the call counts as failed:"
                        + " give its client a shorter timeout of its own, or raise Settings.handlerTimeout,"
                        + " or the timeout of its @FanoutHandler, @FanoutProjection or ChildSpec, which overrides that",
                cause);
    }

    private HandlerTimeoutException(Duration timeout, String message, @Nullable Throwable cause) {
        super(message, cause);
        this.timeout = timeout;
    }

    /**
     * Creates the exception for a transactional projection that left its transaction idle for too long.
     *
     * @param limit the maximum idle time
     * @param cause the exception from the interrupted call or from the store, or null
     * @return the exception
     * @deprecated fanout no longer limits how long a call leaves its transaction idle. Use the constructor.
     */
    @Deprecated
    public static HandlerTimeoutException idle(Duration limit, @Nullable Throwable cause) {
        return new HandlerTimeoutException(
                limit,
                "a transactional projection did nothing with its transaction for " + limit
                        + ", so the call counts as failed although handlerTimeout was not reached: move slow work before"
                        + " the transaction or into a non-transactional projection, or raise Settings.leaseLength,"
                        + " from which the idle limit is derived",
                cause);
    }

    /** {@return the limit that was exceeded} */
    public Duration timeout() {
        return timeout;
    }
}
