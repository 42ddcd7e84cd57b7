// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.admin;

import dev.fanout.EntityRef;
import dev.fanout.Progress;
import dev.fanout.internal.engine.Engine;
import dev.fanout.internal.engine.ErasureMonitor;
import dev.fanout.internal.runtime.SanitizingLogger;
import dev.fanout.internal.store.Erasures;
import dev.fanout.internal.store.Platform;
import dev.fanout.internal.store.Storage;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Erases an entity or a tenant on the caller's thread. Needs no declarations and no running node. Keeps no position: a
 * repeated call passes over the entities that are already erased without writing.
 */
public record Eraser(Engine<?> engine) {

    private static final SanitizingLogger LOG = SanitizingLogger.of(Eraser.class);

    private static final int BATCH_SIZE = 500;

    /** Erases an entity, and returns whether it has events or had timers. */
    public boolean erase(EntityRef entity) {
        boolean hadTimers = eraseTimers(entity.tenant(), entity) > 0;
        boolean exists = eraseBatch(List.of(entity)).existing() > 0;
        if (exists) {
            cleanUp(entity.tenant(), entity);
            LOG.info("erased entity={}", entity);
        }
        return exists || hadTimers;
    }

    /** Erases all entities of a tenant, and returns the final progress. */
    public Progress eraseTenant(String tenant, Consumer<? super Progress> watcher) {
        Platform platform = engine.store().platform();
        long begun = platform.nanoTime();
        eraseTimers(tenant, null);
        long total = erasures().count(tenant);
        long done = 0;
        List<EntityRef> page = erasures().entities(tenant, Optional.empty(), BATCH_SIZE);
        while (!page.isEmpty()) {
            List<EntityRef> erasable =
                    page.stream().takeWhile(Eraser::isApplicationData).toList();
            int examined = erasable.isEmpty() ? 1 : eraseBatch(erasable).examined();
            done += examined;
            watcher.accept(new Progress(tenant, done, total, Duration.ofNanos(platform.nanoTime() - begun), false));
            page = erasures().entities(tenant, Optional.of(page.get(examined - 1)), BATCH_SIZE);
        }
        if (done > 0) {
            cleanUp(tenant, null);
            LOG.info("erased tenant={} entities={}", tenant, done);
        }
        Progress end = new Progress(tenant, done, done, Duration.ofNanos(platform.nanoTime() - begun), true);
        watcher.accept(end);
        return end;
    }

    /** An import that lost its stored position would start again, and bring the erased rows back. */
    static boolean isApplicationData(EntityRef entity) {
        return !entity.type().equals(BaselineImport.TYPE);
    }

    /** MUST precede the erasure: a timer could otherwise create an entity that the erasure has passed over. */
    private long eraseTimers(String tenant, @Nullable EntityRef entity) {
        return engine.requireOpen().timers().erase(tenant, entity);
    }

    private Erasures.Batch eraseBatch(List<EntityRef> entities) {
        Erasures.Batch batch = erasures().erase(entities);
        if (batch.existing() > 0) {
            engine.recovery().erased();
        }
        return batch;
    }

    private void cleanUp(String tenant, @Nullable EntityRef entity) {
        Duration grace =
                ErasureMonitor.grace(engine.engineConfig(), engine.services().childRegistry());
        boolean more;
        do {
            more = ErasureMonitor.clearCauses(erasures(), entity, grace);
        } while (more);
        erasures().removeEmptyGroups(tenant);
        engine.changed(); // the node's next survey shows the erasure and the requeue requests
    }

    private Erasures erasures() {
        Storage<?> store = engine.requireOpen();
        store.lifecycle().checkMayErase();
        return store.erasures();
    }
}
