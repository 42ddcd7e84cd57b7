// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * Removes the rebuild mark that a move of the database set. After the promotion of a standby, the nodes can prove that a child saw
 * no lost event. After any other move they can only disprove it, and an operator must confirm it. Also stores whether this
 * database may write to a child's external store, which may record another database as its owner.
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

    /**
     * What this database knows of its right to a child's external store.
     *
     * @param database this database, as {@code schema S of database D in cluster C #object ids}
     * @param writer the database that attached the child or last wrote to its store, which in a copy is the original
     * @param storeId the store's id when the writer last checked it, or empty
     * @param hasApplied whether the child has applied events without recording a store's id
     * @param mayTakeOver whether an operator has permitted this database to replace the owner
     */
    record StoreClaim(String database, String writer, String storeId, boolean hasApplied, boolean mayTakeOver) {}

    StoreClaim storeClaim(String child);

    /** Lets this database, but no copy of it, take over the store of a child, or of every attached child, once. */
    void permitTakeover(Optional<String> child);

    /** Records that this database writes to the child's store, and ends the permission that the claim has used. */
    void recordWriter(String child, StoreClaim claim);
}
