// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.delivery;

import dev.fanout.internal.store.Cursors.Counts;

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
        return new Counts(is(APPLIED), is(GATED), is(SKIPPED), is(FILTERED), is(PARKED), is(DISCARDED), 0);
    }

    private int is(Disposition other) {
        return this == other ? 1 : 0;
    }
}
