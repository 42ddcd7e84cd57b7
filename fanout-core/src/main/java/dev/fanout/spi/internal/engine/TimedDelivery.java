// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spi.internal.engine;

import dev.fanout.spi.Cursors;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** Tells the store how long a call may keep the transaction open. It is the outermost wrapper of a delivery. */
public record TimedDelivery<T>(Cursors.Delivery<T> delivery, Duration timeout) implements Cursors.Delivery<T> {

    /** Gives other work the timeout and the serial execution of a delivery. */
    public static <T> Cursors.Delivery<T> rewrap(Cursors.Delivery<T> original, Cursors.Delivery<T> work) {
        if (original instanceof TimedDelivery<T> timed) {
            return new TimedDelivery<>(rewrap(timed.delivery, work), timed.timeout);
        }
        return original instanceof SerialDelivery<T> serial ? new SerialDelivery<>(work, serial.mayStart()) : work;
    }

    @Override
    public Cursors.@Nullable Advance in(T tx) throws Exception {
        return delivery.in(tx);
    }
}
