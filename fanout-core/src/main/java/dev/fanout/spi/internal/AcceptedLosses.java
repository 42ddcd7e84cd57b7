// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spi.internal;

/**
 * Records that an operator accepts an incomplete store. It is separate from {@code Distances.resolve}, which nodes also
 * call to replace or withdraw their own reports.
 */
public interface AcceptedLosses {

    /** Hides a problem until the next loss. Does nothing for a kind that cannot be accepted, or during a rebuild in place. */
    void accept(ProblemKind kind, String subject);

    /** Returns whether an operator has accepted, for every child of a stream, that it lacks events of an entity type. */
    boolean acceptsUnrouted(int stream, String entityType);
}
