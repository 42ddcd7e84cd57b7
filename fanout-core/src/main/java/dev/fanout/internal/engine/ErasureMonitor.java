// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.engine;

import dev.fanout.EntityRef;
import dev.fanout.Settings;
import dev.fanout.internal.store.Erasures;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.topology.ChildRegistry;
import dev.fanout.internal.topology.EngineConfig;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Follows up on erasures in a node: drops the caches when a survey shows a new erasure, and clears the failure causes
 * that deliveries in flight have stored since. For use by the reconciler only.
 *
 * <p>Cached events are dropped at once. The cursor workers then drop their own copies, at most every {@value
 * #INTERVALS_BETWEEN_NOTIFICATIONS} reconcile intervals: erasing a tenant changes the count in every survey, and each
 * time costs them a query and their lookahead. No worker is replaced, because that would reset its retries and pauses.
 */
public final class ErasureMonitor {

    private static final int INTERVALS_BETWEEN_NOTIFICATIONS = 5;
    private static final int CAUSES_PER_TRANSACTION = 5_000;

    /** Covers, beyond the handler's own time, the notification of its worker and the buffering of its failure. */
    private static final Duration GRACE = Duration.ofMinutes(5);

    private static final Duration LONGEST_HANDLER = Duration.ofDays(365);
    private static final long UNKNOWN = -1;

    private final Storage<?> store;
    private final Settings settings;
    private final Runnable dropEvents;
    private final Runnable notifyWorkers;

    private long known = UNKNOWN;
    private boolean notificationDue;
    private long earliestNotification;
    private boolean sweepDue;
    private long noticedAt;

    ErasureMonitor(Storage<?> store, Settings settings, Runnable dropEvents, Runnable notifyWorkers) {
        this.store = store;
        this.settings = settings;
        this.dropEvents = dropEvents;
        this.notifyWorkers = notifyWorkers;
        this.earliestNotification = store.platform().nanoTime();
    }

    /** Clears one batch of the failure causes of one entity, or of all for null. Returns whether more may remain. */
    public static boolean clearCauses(Erasures erasures, @Nullable EntityRef entity, Duration grace) {
        long changed = entity == null
                ? erasures.clearCauses(grace, CAUSES_PER_TRANSACTION)
                : erasures.clearCausesOf(entity, grace, CAUSES_PER_TRANSACTION);
        return changed >= CAUSES_PER_TRANSACTION;
    }

    /** Returns for how long after an erasure a delivery can still store a cause that quotes an erased event. */
    public static Duration grace(EngineConfig<?> config, ChildRegistry<?> children) {
        Duration handler = config.longestTimeout(children.all().stream());
        return GRACE.plus(handler.compareTo(LONGEST_HANDLER) < 0 ? handler : LONGEST_HANDLER);
    }

    /** Takes the number of erasures from a survey. */
    void onSurvey(long erasures) {
        if (known != UNKNOWN && erasures != known) {
            dropEvents.run();
            notificationDue = true;
        }
        if (erasures > 0 && erasures != known) {
            sweepDue = true;
            noticedAt = store.platform().nanoTime();
        }
        known = erasures;
        if (notificationDue && store.platform().nanoTime() - earliestNotification >= 0) {
            notificationDue = false;
            earliestNotification = store.platform().nanoTime()
                    + settings.reconcileInterval()
                            .multipliedBy(INTERVALS_BETWEEN_NOTIFICATIONS)
                            .toNanos();
            notifyWorkers.run();
        }
    }

    /**
     * Clears late failure causes, up to and including the first complete run after the grace period. That period begins when this node
     * notices an erasure, so a node that starts also completes what others have left.
     */
    void sweep(Duration grace) {
        if (sweepDue) {
            store.lifecycle().checkMayErase();
            boolean inGrace = store.platform().nanoTime() - noticedAt < grace.toNanos();
            sweepDue = clearCauses(store.erasures(), null, grace) || inGrace;
        }
    }
}
