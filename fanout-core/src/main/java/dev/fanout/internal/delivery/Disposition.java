// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.delivery;

import dev.fanout.spi.Cursors.Counts;

/** The processing state of a record. */
public enum Disposition {
    /** Not settled; the cursor stops before it. */
    PENDING,
    APPLIED,
    GATED,
    SKIPPED,
    FILTERED,
    PARKED,
    /** Given up by an operator. */
    DISCARDED;

    /** Returns the counts for one record with this disposition. */
    public Counts asCounts() {
        return switch (this) {
            case PENDING -> Counts.NONE;
            case APPLIED -> new Counts(1, 0, 0, 0, 0, 0, 0);
            case GATED -> new Counts(0, 1, 0, 0, 0, 0, 0);
            case SKIPPED -> new Counts(0, 0, 1, 0, 0, 0, 0);
            case FILTERED -> new Counts(0, 0, 0, 1, 0, 0, 0);
            case PARKED -> new Counts(0, 0, 0, 0, 1, 0, 0);
            case DISCARDED -> new Counts(0, 0, 0, 0, 0, 1, 0);
        };
    }
}
