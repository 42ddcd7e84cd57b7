// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cluster;

import dev.fanout.FanoutListener;
import dev.fanout.internal.runtime.SafeLogger;
import dev.fanout.spi.Attachments;
import dev.fanout.spi.Leases.Incarnation;

/**
 * Notices that the database goes on from a point in its past, and says so once. Whichever node sees it first begins the new
 * incarnation; until one has, no relay publishes. Not safe for use by many threads.
 */
public final class RestoreDetector {

    private static final SafeLogger LOG = SafeLogger.of(RestoreDetector.class);
    private static final int NONE = -1;

    private final Attachments attachments;
    private final FanoutListener listener;
    private final Runnable onRestore;
    private int known = NONE;

    public RestoreDetector(Attachments attachments, FanoutListener listener, Runnable onRestore) {
        this.onRestore = onRestore;
        this.attachments = attachments;
        this.listener = listener;
    }

    /** Looks for what no timeline shows, which takes more than a survey. */
    public void sweep() {
        attachments.restored("a cursor beyond the end of its log", false);
    }

    /** Takes in what a pass has seen. Begins the next incarnation if this one is over, and reports a new one once. */
    public void saw(Incarnation incarnation) {
        if (incarnation.over()) {
            attachments.restored("another timeline, cluster, database or schema", false);
            known = Math.max(known, incarnation.no());
            return;
        }
        if (known != NONE && incarnation.no() != known) {
            onRestore.run();
            LOG.warn(
                    "incarnation={} the database was restored, or a standby promoted: children outside of it may hold what was"
                            + " lost, and are marked to be rebuilt",
                    incarnation.no());
            listener.restored(incarnation.no());
        }
        known = incarnation.no();
    }
}
