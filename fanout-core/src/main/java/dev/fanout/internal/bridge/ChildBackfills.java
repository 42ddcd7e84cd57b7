// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.bridge;

import dev.fanout.internal.store.AttachmentEpochs;

/** Lets other modules backfill a new child. Obtain it from {@link EngineAccess}. */
public interface ChildBackfills {

    /** Starts the epoch of a backfilled attachment, which distinguishes its rebuild from an operator's. */
    String EPOCH_PREFIX = AttachmentEpochs.BACKFILL;

    /**
     * Starts a rebuild in place that does not empty the store. This process need not declare the child.
     *
     * @param attachment the number of the child's attachment. Nothing happens if that was replaced, so that concurrent
     *     callers start one rebuild
     * @throws dev.fanout.StartRefusedException if the child cannot be rebuilt now
     */
    void backfill(int attachment);
}
