// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.runtime;

/** Thrown for an event that only the filter of a rolled-back release accepts. Its entity is parked, but nothing has failed. */
public final class AwaitedEventException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    private final String rejectedBy;

    public AwaitedEventException(String type, String rejectedBy) {
        super("only a release that is not running accepts this event of type '" + type + "'", null, false, false);
        this.rejectedBy = rejectedBy;
    }

    /** Returns the fingerprint of this node's filter. */
    public String rejectedBy() {
        return rejectedBy;
    }
}
