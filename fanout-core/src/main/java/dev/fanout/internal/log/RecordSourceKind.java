// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.log;

/** Where a cursor's records come from, which determines how the cursor may read them. */
public enum RecordSourceKind {

    /** The log, while the node would notice a server crash as a lost connection. */
    LOG,

    /** The log, while a server crash could go unnoticed. */
    UNMONITORED_LOG,

    /** The pages that a rebuild reads. Its workers are never notified of a lost connection. */
    HISTORY;

    /** Returns whether records beyond the batch can be read. A rebuild's pages must be read sequentially. */
    public boolean canLookAhead() {
        return this != HISTORY;
    }

    /** Returns whether a crash may have undone what the cursor read or stored earlier without the cursor noticing. */
    public boolean needsVerification() {
        return this != LOG;
    }
}
