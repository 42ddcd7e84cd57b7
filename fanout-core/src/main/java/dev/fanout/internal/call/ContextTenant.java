// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.call;

import dev.fanout.AppendRefusedException;
import dev.fanout.DeliveryContext;
import dev.fanout.internal.error.NotImplementedException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Supports the optional method {@link DeliveryContext#currentTenant}. */
public final class ContextTenant {

    private static final ScopedValue<String> INHERITED_METHOD = ScopedValue.newInstance();

    private ContextTenant() {}

    /** Returns whether a context implements the method. Calls it, because reflection would mistake a proxy's method for one. */
    public static boolean isImplemented(DeliveryContext context) {
        try {
            var _ = context.currentTenant();
            return true;
        } catch (RuntimeException failure) { // an implementation may throw outside a request
            return !(failure instanceof NotImplementedException);
        }
    }

    /** Runs a default method of the starter's appender, which has chosen a tenant without access to the context. */
    public static <R> R withoutContext(String method, Supplier<R> code) {
        return ScopedValue.where(INHERITED_METHOD, method).call(code::get);
    }

    /** Refuses a timer call inside {@link #withoutContext} if the context should have chosen the tenant. */
    public static void checkNotBypassed(@Nullable DeliveryContext context) {
        if (INHERITED_METHOD.isBound() && context != null && isImplemented(context)) {
            throw new AppendRefusedException("the timer is unchanged, because the application's own EventAppender"
                    + " ignores DeliveryContext.currentTenant(): override its method " + INHERITED_METHOD.get());
        }
    }
}
