// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.engine;

import dev.fanout.Settings;
import dev.fanout.StartRefusedException;
import dev.fanout.internal.problem.ProblemKind;
import dev.fanout.internal.runtime.SanitizingLogger;
import dev.fanout.internal.store.EmptiedSchemas;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.topology.DeclarationMapper;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;

/** Brings this process up to date after stored data was restored, erased or emptied. */
public final class StoreRecovery<T> {

    private static final SanitizingLogger LOG = SanitizingLogger.of(Engine.class);

    private final Storage<T> store;
    private final EngineServices<T> services;
    private final Supplier<Optional<LocalNode<T>>> running;
    private final Duration reportValidity;
    private boolean unfinished;
    private int refusals;

    StoreRecovery(
            Storage<T> store, Settings settings, EngineServices<T> services, Supplier<Optional<LocalNode<T>>> running) {
        this.store = store;
        this.services = services;
        this.running = running;
        this.reportValidity = settings.reconcileInterval().multipliedBy(2).plusSeconds(5);
    }

    /**
     * Opens the store again if its tables were emptied, and reports in the status if it refuses. Returns whether the
     * tables were emptied. Thread-safe.
     *
     * @param suspected whether to query the store; otherwise only a failed or refused recovery is repeated
     */
    synchronized boolean recoverIfEmptied(boolean suspected) {
        unfinished = unfinished
                || ((suspected || refusals > 0)
                        && store.emptiedSchemas()
                                .filter(EmptiedSchemas::isEmptiedSinceOpen)
                                .isPresent());
        if (!unfinished) {
            refusals = 0;
            return false;
        }
        try {
            reopen();
            refusals = 0;
        } catch (StartRefusedException refused) {
            // The first refusal may have met a cleaner that empties one table at a time.
            if (++refusals > 1) {
                String cause = String.valueOf(refused.getMessage());
                String remedy = "Restore the database from a backup. In a test, empty all of fanout's tables together.";
                store.lag().report(ProblemKind.TABLES_EMPTIED.problem("recovery", cause, remedy), reportValidity);
            }
        }
        unfinished = false;
        return true;
    }

    /**
     * Drops everything that this process has cached of stored data: the layout and routes, claimed events, instance
     * queues, and the node's workers with their log batches, gates and queue subscriptions. Does not wait for running
     * deliveries.
     * <p>Other processes learn of a restore from the database: a node from its survey, a consumer from its next claim
     * ({@link dev.fanout.internal.store.Claims#generation()}), and a process that only appends from its periodic read of the
     * layout.
     */
    void invalidateCaches() {
        services.layoutCache().invalidate();
        // A stream may have another number now, so a publication would not wake its reader.
        services.subscriptions().wake();
        services.consumerManager().invalidateCaches();
        running.get().ifPresent(LocalNode::invalidateCaches);
    }

    /** Drops the cached events after an erasure. The node's workers drop their own copies once its survey shows the erasure. */
    public void erased() {
        services.subscriptions().wake();
        services.consumerManager().invalidateCaches();
        services.consumerManager().giveBackClaims();
        running.get().ifPresent(LocalNode::dropCachedEvents);
    }

    /** Registers the declarations again, as a restart would: the backup may be older than a stream or a child. */
    void afterRestore() {
        services.declaredInstances().invalidate();
        invalidateCaches();
        try {
            services.layoutCache().opened(store.lifecycle().open(services.declaration()));
        } catch (StartRefusedException refused) {
            LOG.error("the restored database does not fit this process's declarations: {}", refused.getMessage());
        }
    }

    /** Registers everything that this process declares in an emptied schema. */
    private void reopen() {
        Layout layout = store.lifecycle()
                .open(DeclarationMapper.afterEmptying(
                        services.declaration(), services.childRegistry().all(), store.platform()));
        services.childRegistry().all().forEach(child -> services.delayRollout().declare(child, layout));
        services.layoutCache().opened(layout);
        services.declaredInstances().declareAgain();
        // A cleaner may have restarted the nodes' numbers.
        services.nodeLiveness().reset();
        invalidateCaches();
        running.get().ifPresent(LocalNode::recovered);
    }
}
