// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

/** The outcome of a commit, and whether the caller receives the response. */
public enum CommitFate {
    /** The commit succeeds and the caller receives the response. */
    ANSWERED,
    /** The commit succeeds, but the connection is lost before the response arrives. */
    COMMITTED,
    /**
     * The connection is lost before the commit arrives, so the transaction rolls back. The caller cannot distinguish
     * this from {@link #COMMITTED}.
     */
    ROLLED_BACK
}
