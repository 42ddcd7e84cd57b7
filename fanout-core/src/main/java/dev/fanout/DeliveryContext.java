// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import dev.fanout.internal.error.NotImplementedException;
import java.util.Optional;

/**
 * Sets the application's thread-bound context, such as the current tenant or a security context, around the calls of
 * projections and queue handlers. Register it with {@link FanoutBuilder#deliveryContext}, or as a bean in Spring Boot.
 *
 * <p>The engine splits each batch by tenant, so a call never mixes tenants. For a transactional projection it opens the
 * context before it borrows the connection, and closes it after the commit. Each tenant of a batch then costs one transaction.
 *
 * <p>Many threads call an implementation at once. Each context is opened and closed on the thread of its call. Unlike a {@link
 * FanoutInterceptor}, a context that cannot be opened fails the delivery.
 */
public interface DeliveryContext {

    /**
     * Sets the context for events of one tenant.
     *
     * @param tenant the {@linkplain EntityRef#tenant() tenant} of the events
     * @return restores the previous context; the engine logs an exception from it
     * @throws Exception to fail the events without calling the handler
     */
    AutoCloseable open(String tenant) throws Exception;

    /**
     * Sets the context in which a rebuild empties a projection. The reset must reach the data of all tenants: with
     * Hibernate's {@code @TenantId}, select the root tenant, or delete with SQL.
     *
     * @return restores the previous context; the engine logs an exception from it
     * @throws Exception to fail the reset
     */
    AutoCloseable openForReset() throws Exception;

    /**
     * Returns the tenant of the calling thread, including one that {@link #open} has set. Implementing this method is optional.
     * If you do, it gives the tenant of each published or scheduled {@code @FanoutEvent} that has no {@code tenant}, and of
     * {@link Fanout#cancel(Object, String) cancel(key)}. An {@link Append} keeps the tenant of its {@link EntityRef}, and one of
     * {@link Append#to(String, String)} is refused while another tenant than the default one is current.
     *
     * <p>First give {@code tenant = "'default'"} to the classes of shared data, and of entity types that are already stored in
     * the default tenant. Otherwise the next publication for such an entity throws.
     *
     * <p>fanout also calls this method at the start, and ignores that result or exception.
     *
     * @return the tenant, or empty if the thread has none, which makes the publication throw
     * @throws UnsupportedOperationException by default; fanout then uses the default tenant
     * @since 0.14.0
     */
    default Optional<String> currentTenant() {
        throw new NotImplementedException("DeliveryContext.currentTenant()");
    }

    /**
     * Returns whether a child needs the context. Exclude a child that handles all tenants alike, such as a sink, to keep
     * its batches large.
     *
     * @param child the name of a projection or a queue
     * @return true by default
     */
    default boolean appliesTo(String child) {
        return true;
    }
}
