// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import dev.fanout.Inspector.DocumentRefresh;
import dev.fanout.Inspector.DocumentStatus;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reads and controls the stored state of documents, without their definitions. */
public interface DocumentOperations {

    /** Reads the state of all definitions, ordered by name. */
    List<DocumentStatus> statuses();

    /** Reads a definition's watched tables and their lookups, ordered by table. */
    List<DocumentWatch> watches(String definition);

    /** Reads a definition's unfinished refreshes, held and failing ones first and otherwise oldest first. */
    List<DocumentRefresh> refreshes(String definition, int limit);

    /** Reads a definition's failing documents, most recent first. */
    List<DocumentFailure> failures(String definition, int limit);

    /** Requests a refresh of the given documents, or of all if the ids are null. */
    void refresh(String definition, @Nullable List<String> ids);

    /**
     * Releases a definition's held deletions, and returns their number.
     *
     * @throws dev.fanout.StartRefusedException if there are more than {@code atMost}; none is released
     */
    long confirmDeletions(String definition, long atMost);

    /** Runs {@link RebuildRecords#begin} if the child still has this attachment number. */
    void beginBackfill(RebuildRecords.Order order, int attachment);

    /** Cancels a requested refresh, and returns whether there was one. */
    boolean cancelRefresh(long refresh);

    /** Returns the operations on documents that have left a filter. */
    Withdrawals withdrawals();
}
