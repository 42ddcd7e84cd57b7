// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.engine;

import dev.fanout.Settings;
import dev.fanout.internal.store.Erasures;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.topology.ChildRegistry;
import dev.fanout.internal.topology.EngineConfig;
import java.time.Duration;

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

    ErasureMonitor(Storage<?> store, Settings settings, Runnable dropEvents, Runnable notifyWorkers) {
        this.store = store;
        this.settings = settings;
        this.dropEvents = dropEvents;
        this.notifyWorkers = notifyWorkers;
        this.earliestNotification = store.platform().nanoTime();
    }

    /** Clears one batch of failure causes, and returns whether more may remain. */
    public static boolean clearCauses(Erasures erasures, EngineConfig<?> config, ChildRegistry<?> children) {
        Duration handler = config.longestTimeout(children.all().stream());
        Duration grace = GRACE.plus(handler.compareTo(LONGEST_HANDLER) < 0 ? handler : LONGEST_HANDLER);
        return erasures.clearCauses(grace, CAUSES_PER_TRANSACTION) >= CAUSES_PER_TRANSACTION;
    }

    /** Takes the number of erasures from a survey. */
    void onSurvey(long erasures) {
        if (known != UNKNOWN && erasures != known) {
            dropEvents.run();
            notificationDue = true;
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

    /** Clears late failure causes. Sends no statement if nothing was ever erased. */
    void sweep(EngineConfig<?> config, ChildRegistry<?> children) {
        if (known > 0) {
            store.lifecycle().checkMayErase();
            clearCauses(store.erasures(), config, children);
        }
    }
}
