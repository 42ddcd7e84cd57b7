// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

/** A projection that keeps totals in the store's own schema. They need the whole history, and no order across entities. */
public abstract class Totals {

    /** Creates the projection. */
    protected Totals() {}

    /** Throws a {@code StartRefusedException} if the totals would silently go to another schema than the store's. */
    protected abstract void checkSchema(String schema);

    /** Calls {@link #checkSchema}, which applications do not see. */
    public static void check(Totals totals, String schema) {
        totals.checkSchema(schema);
    }
}
