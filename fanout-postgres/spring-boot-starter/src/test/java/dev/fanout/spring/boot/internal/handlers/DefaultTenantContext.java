// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import dev.fanout.DeliveryContext;
import dev.fanout.EntityRef;
import java.util.Optional;

/** Lets an application start that scans this package, where the event classes of different tests disagree on having a tenant. */
final class DefaultTenantContext implements DeliveryContext {

    @Override
    public Optional<String> currentTenant() {
        return Optional.of(EntityRef.DEFAULT_TENANT);
    }

    @Override
    public boolean appliesTo(String child) {
        return false;
    }

    @Override
    public AutoCloseable open(String tenant) {
        return () -> {};
    }

    @Override
    public AutoCloseable openForReset() {
        return () -> {};
    }
}
