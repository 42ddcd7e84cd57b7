// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.combination;

import dev.fanout.DeliveryContext;
import java.util.Optional;

/** Keeps the current tenant in a thread-local. No event class of this package names a tenant, so all tenants come from here. */
final class TenantContext implements DeliveryContext {

    static final String NONE = "no tenant";

    private static final ThreadLocal<String> CURRENT = new ThreadLocal<>();

    /** Returns the tenant under which a handler stores its rows, or {@link #NONE}. */
    static String current() {
        return Optional.ofNullable(CURRENT.get()).orElse(NONE);
    }

    static void runAs(String tenant, Runnable action) {
        CURRENT.set(tenant);
        try {
            action.run();
        } finally {
            CURRENT.remove();
        }
    }

    @Override
    public Optional<String> currentTenant() {
        return Optional.ofNullable(CURRENT.get());
    }

    @Override
    public AutoCloseable open(String tenant) {
        CURRENT.set(tenant);
        return CURRENT::remove;
    }

    @Override
    public AutoCloseable openForReset() {
        return () -> {};
    }
}
