// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.runtime;

import java.util.Objects;
import java.util.concurrent.Callable;

/** Runs code inside a {@link dev.fanout.DeliveryContext}. */
public final class ContextCalls {

    private static final SanitizingLogger LOG = SanitizingLogger.of(ContextCalls.class);

    private ContextCalls() {}

    /** Runs the code and closes the context. A failure to close must not repeat work that has been committed. */
    public static <R> R callAndClose(AutoCloseable opened, Callable<R> code) throws Exception {
        requireOpened(opened);
        try {
            return code.call();
        } finally {
            try {
                opened.close();
            } catch (Throwable failure) {
                LOG.warn("a DeliveryContext could not be closed; the delivery is not affected", failure);
            }
        }
    }

    /** Checks the result of the application's method. */
    public static AutoCloseable requireOpened(AutoCloseable opened) {
        return Objects.requireNonNull(opened, "the DeliveryContext returned null: return () -> {} instead");
    }
}
