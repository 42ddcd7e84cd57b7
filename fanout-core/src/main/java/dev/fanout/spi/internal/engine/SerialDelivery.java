// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spi.internal.engine;

import dev.fanout.spi.Cursors;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A delivery that the store runs only while no other serial delivery of the child runs, in any process.
 *
 * @param <T> the transaction handle of the store
 * @param mayStart false once the store should stop waiting, and commit nothing
 */
public record SerialDelivery<T>(Cursors.Delivery<T> delivery, BooleanSupplier mayStart) implements Cursors.Delivery<T> {

    @Override
    public Cursors.@Nullable Advance in(T tx) throws Exception {
        return delivery.in(tx);
    }
}
