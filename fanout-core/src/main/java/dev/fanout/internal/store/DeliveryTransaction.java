// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import dev.fanout.Status.Problem;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A delivery with the settings of its transaction. It is itself a delivery, because {@link Cursors} is released and has no
 * parameter for them. A wrapper that replaces the work MUST use {@link #withWork}.
 *
 * @param <T> the transaction handle of the store
 * @param timeout how long a call may keep the transaction open; null for the store's handler timeout
 * @param serial whether it runs only while no other serial delivery of the child runs, in any process
 * @param mayStart false once the store should stop waiting for that turn, and commit nothing
 * @param warning a problem that the transaction stores until it is resolved, unless one of its kind and subject exists
 */
public record DeliveryTransaction<T>(
        Cursors.Delivery<T> work,
        @Nullable Duration timeout,
        boolean serial,
        BooleanSupplier mayStart,
        @Nullable Problem warning)
        implements Cursors.Delivery<T> {

    /** Returns a delivery with its own settings, or else with the defaults. */
    public static <T> DeliveryTransaction<T> of(Cursors.Delivery<T> delivery) {
        return delivery instanceof DeliveryTransaction<T> own
                ? own
                : new DeliveryTransaction<>(delivery, null, false, () -> true, null);
    }

    public DeliveryTransaction<T> withWork(Cursors.Delivery<T> other) {
        return new DeliveryTransaction<>(other, timeout, serial, mayStart, warning);
    }

    @Override
    public Cursors.@Nullable Checkpoint in(T tx) throws Exception {
        return work.in(tx);
    }
}
