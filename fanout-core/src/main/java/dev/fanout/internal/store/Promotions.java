// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.UUID;

/**
 * Removes the rebuild mark that a move of the database set. After the promotion of a standby, the nodes can prove that a child saw
 * no lost event. After any other move they can only disprove it, and an operator must confirm it.
 */
public interface Promotions {

    /** Identifies a log record without its content. */
    record Read(int partition, long position, Instant committedAt, long entityNo, long version, UUID event) {}

    /**
     * What a node last knew of the cluster on the old primary.
     *
     * @param alive the nodes that were alive, which the new primary must know
     * @param dead the nodes that were dead, and need not report unless they own a partition
     */
    record Witness(long node, int incarnation, Set<Long> alive, Set<Long> dead) {}

    /**
     * What a node knows of one child on the old primary.
     *
     * @param tokens the sum of its partitions' fencing tokens, which is lower on a primary that lost a change of owner
     * @param recent the latest records that the node read, whose events must exist
     * @param earlier the last of each partition's other records, and any whose position was just reused; their publication must exist
     */
    record Evidence(int attachment, long tokens, List<Read> recent, List<Read> earlier) {}

    /**
     * Compares a node's evidence with the database. A mismatch leaves the child marked, or marks it again. Does nothing unless a
     * move began the current incarnation. Idempotent.
     *
     * @return whether the proof is complete
     */
    boolean report(Witness witness, Evidence evidence);

    /** Returns the children that are reported only because of the last move, for which no node has found a loss. */
    List<String> unconfirmed();

    /** Begins the move's incarnation if no node has, completes the {@link #unconfirmed()} proofs, and returns their children. */
    List<String> confirm();
}
