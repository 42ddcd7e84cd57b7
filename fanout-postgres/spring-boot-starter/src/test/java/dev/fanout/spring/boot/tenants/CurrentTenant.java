// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.tenants;

import java.util.Objects;
import java.util.Optional;

/** The thread-bound tenant of an application. */
final class CurrentTenant {

    static final String ROOT = "root";
    private static final ThreadLocal<String> TENANT = new ThreadLocal<>();

    private CurrentTenant() {}

    static String get() {
        return Objects.requireNonNullElse(TENANT.get(), "fallback");
    }

    static Optional<String> find() {
        return Optional.ofNullable(TENANT.get());
    }

    static void set(String tenant) {
        TENANT.set(tenant);
    }

    static void clear() {
        TENANT.remove();
    }
}
