// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.runtime;

import dev.fanout.DeliveryContext;
import dev.fanout.internal.call.HandlerEntry;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/** Runs code inside a {@link DeliveryContext}. */
public final class ContextCalls {

    private static final SanitizingLogger LOG = SanitizingLogger.of(ContextCalls.class);

    /** The tenant of the changes that the documents module records. The application does not know it. */
    private static final String DOCUMENT_CHANGES_TENANT = "fanout.documents";

    private ContextCalls() {}

    /** Opens the context of one of the application's tenants. */
    public static AutoCloseable open(DeliveryContext context, String tenant) throws Exception {
        return tenant.equals(DOCUMENT_CHANGES_TENANT)
                ? () -> {}
                : HandlerEntry.before(() -> requireOpened(context.open(tenant)));
    }

    /** Runs code in a tenant's context, or directly if there is no {@code context}. */
    public static <R> R callFor(@Nullable DeliveryContext context, String tenant, Callable<R> code) throws Exception {
        return context == null ? code.call() : callAndClose(open(context, tenant), code);
    }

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
