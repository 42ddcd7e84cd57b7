// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.dispatch;

import java.util.function.BooleanSupplier;

/**
 * Says when a partition's events are taken in log order, instead of tenants taking turns.
 *
 * @param isStrict whether they always are, and no samples are taken either, as for a strict order or an ordered rebuild
 * @param joinsTenants whether the child is known to join across tenants. It is asked before each call, and MUST NOT block
 */
public record LogOrder(boolean isStrict, BooleanSupplier joinsTenants) {

    boolean applies() {
        return isStrict || joinsTenants.getAsBoolean();
    }
}
