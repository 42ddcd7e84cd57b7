// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.call;

import dev.fanout.AppendRefusedException;
import dev.fanout.DeliveryContext;
import dev.fanout.EntityRef;
import dev.fanout.FanoutException;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Selects the tenant in which {@code cancel(key)} looks for a timer. */
public final class TimerTenant {

    private static final String REMEDY = ": pass the tenant of the timer's entity to cancel";

    private TimerTenant() {}

    /**
     * Returns the tenant of the events that the thread is handling, or else the default tenant.
     *
     * @throws AppendRefusedException if they have several tenants
     */
    public static String of(String key) {
        List<String> tenants = HandlerCall.tenants();
        if (tenants.size() > 1) {
            throw new AppendRefusedException("timer '" + FanoutException.oneLine(key) + "' is not cancelled, because"
                    + " the running call or transaction has events of " + tenants.size() + " tenants" + REMEDY);
        }
        return tenants.isEmpty() ? EntityRef.DEFAULT_TENANT : tenants.getFirst();
    }

    /**
     * Cancels a timer in the context's current tenant, or else in that of {@link #of}, and returns whether it existed.
     *
     * @param cancelIn cancels the timer in a tenant
     * @param exists receives true to look for the key in the default tenant, and false for all others
     * @throws AppendRefusedException if the caller may mean the timer of another tenant
     */
    public static boolean cancel(
            String key, @Nullable DeliveryContext context, Predicate<String> cancelIn, Predicate<Boolean> exists) {
        String timer = "timer '" + FanoutException.oneLine(key) + "' is not cancelled, because ";
        String current = null;
        if (context != null && ContextTenant.isImplemented(context)) {
            current = context.currentTenant().orElse(null);
            if (current == null && HandlerCall.tenants().isEmpty()) {
                throw new AppendRefusedException(timer + "DeliveryContext.currentTenant() is empty" + REMEDY);
            }
        }
        String tenant = current != null ? current : of(key);
        if (cancelIn.test(tenant)) {
            return true;
        }
        if (!tenant.equals(EntityRef.DEFAULT_TENANT) && exists.test(true)) {
            throw new AppendRefusedException(timer + "the default tenant has it, and not the "
                    + (current != null ? "current" : "event's") + " tenant '"
                    + FanoutException.oneLine(tenant) + "'" + REMEDY);
        }
        if (current == null && HandlerCall.tenants().isEmpty() && exists.test(false)) {
            throw new AppendRefusedException(timer + "another tenant has it, and not the default tenant" + REMEDY);
        }
        return false;
    }
}
