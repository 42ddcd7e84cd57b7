// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cluster;

import dev.fanout.FanoutListener;
import dev.fanout.internal.runtime.SanitizingLogger;
import dev.fanout.internal.store.Attachments;
import dev.fanout.internal.store.Leases.Incarnation;

/**
 * Detects that the database was restored to an earlier point, and reports it once. The first node to notice begins the
 * new incarnation; until then, no relay publishes. Not thread-safe.
 */
public final class RestoreDetector {

    private static final SanitizingLogger LOG = SanitizingLogger.of(RestoreDetector.class);
    private static final int NONE = -1;

    private final Attachments attachments;
    private final FanoutListener listener;
    private final Runnable onRestore;
    private int known = NONE;
    private volatile boolean expected;

    public RestoreDetector(Attachments attachments, FanoutListener listener, Runnable onRestore) {
        this.onRestore = onRestore;
        this.attachments = attachments;
        this.listener = listener;
    }

    /** Checks for a restore that left the timeline unchanged, which a survey cannot detect. */
    public void sweep() {
        attachments.restored("a cursor beyond the end of its log", false);
    }

    /** Passes the next incarnation only to the listener, because the recovery that began it has done the rest. Thread-safe. */
    public void expectIncarnation() {
        expected = true;
    }

    /** Begins the next incarnation if the surveyed one is over, and reports a new incarnation once. */
    public void onSurvey(Incarnation incarnation) {
        if (incarnation.over()) {
            attachments.restored("another timeline, cluster, database or schema", false);
            known = Math.max(known, incarnation.no());
            return;
        }
        if (expected) {
            expected = false;
            listener.restored(incarnation.no());
        } else if (known != NONE && incarnation.no() != known) {
            onRestore.run();
            LOG.warn(
                    "incarnation={} the database was restored, upgraded or moved, or a standby promoted: if commits were lost,"
                            + " external stores may hold their events, so those children are marked to be rebuilt. After a"
                            + " planned upgrade that lost nothing, run `fanout upgraded`",
                    incarnation.no());
            listener.restored(incarnation.no());
        }
        known = incarnation.no();
    }
}
