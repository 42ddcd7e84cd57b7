// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cursor;

import dev.fanout.FanoutException;
import dev.fanout.StoreUnavailableException;
import dev.fanout.internal.bridge.PeriodicWork;
import dev.fanout.internal.delivery.CursorState;
import dev.fanout.internal.delivery.OwnedPartition;
import dev.fanout.internal.log.LogCache;
import dev.fanout.internal.log.PartitionReader;
import dev.fanout.internal.runtime.DeferredEventException;
import dev.fanout.internal.runtime.NextStep;
import dev.fanout.internal.runtime.SanitizingLogger;
import dev.fanout.internal.runtime.Worker;
import dev.fanout.internal.runtime.WorkerHandle;
import dev.fanout.internal.store.FencedException;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.StaleStateException;
import dev.fanout.internal.store.StreamPartition;
import dev.fanout.internal.upcast.UnknownRevisionException;

/**
 * Delivers one partition to one child. It runs the {@link DeliveryLoop} while it holds the lease, and recovers from
 * failures of the store.
 *
 * <p>Delivery precedes the checkpoint, so a crash between them repeats events and never loses any. After a failure the
 * next step starts at the stored cursor; events acknowledged earlier are behind the cursor or their gate. The cursor
 * advances over all examined records, delivered or not.
 *
 * <p>The worker caches the position and gates that it wrote under its lease, and may read a batch from the {@link
 * LogCache}. The store rejects a checkpoint if the stored cursor differs, or if the log no longer holds the
 * checkpoint's last record as delivered (a crash lost an asynchronous commit). The worker then reloads everything. By
 * then an external store would have received newer events ahead of the repeated ones, so the worker also reloads after
 * every lost connection, before it delivers again.
 */
public final class CursorWorker implements Worker, LogCache.CacheReader {

    private static final SanitizingLogger LOG = SanitizingLogger.of(CursorWorker.class);

    private final OwnedPartition partition;
    private final CursorContext context;
    private final WorkerHandle handle;
    private final PartitionReader log;
    private final CursorState cursor;
    private final CursorReporter reporter;
    private final DeliveryLoop loop;
    private long seenErasures;
    private boolean fenced;

    CursorWorker(
            OwnedPartition partition,
            CursorContext context,
            WorkerHandle handle,
            PartitionReader log,
            CursorState cursor,
            CursorReporter reporter,
            DeliveryLoop loop) {
        this.partition = partition;
        this.context = context;
        this.handle = handle;
        this.log = log;
        this.cursor = cursor;
        this.reporter = reporter;
        this.loop = loop;
        this.seenErasures = context.erasures().get();
    }

    @Override
    public String name() {
        return partition.lease().resource();
    }

    public PeriodicWorker with(PeriodicWork work) {
        return new PeriodicWorker(this, work, partition, reporter, handle::signal);
    }

    public Attachment attachment() {
        return partition.attachment();
    }

    @Override
    public StreamPartition partition() {
        return log.partition();
    }

    @Override
    public long position() {
        return cursor.position();
    }

    @Override
    public void onLogAdvanced() {
        // Records published now cannot be due before the one that the worker is sleeping for.
        if (!loop.reader().isSleeping()) {
            loop.checkpointer().hurry();
            handle.signal();
        }
    }

    /** Signals that a requeue or a discard was requested. */
    public void parkedRequestArrived() {
        loop.redelivery().requestArrived();
        handle.signal();
    }

    /** Records that the node stops without waiting for the running call, which is then no crash. Thread-safe. */
    public void abandonCall() {
        loop.crashGuard().abandonCall();
    }

    /** Sets the index of the sealed partition set that the child reads, or -1 if it reads the current set. */
    public void setSealedSet(int set) {
        loop.redelivery().setSealedSet(set);
    }

    /** Signals that {@link CursorContext#erasures()} has risen. */
    public void onErasure() {
        handle.signal();
    }

    /** Records that a backfill precedes the first step. */
    public void expectBackfill() {
        log.expectBackfill();
    }

    /** Invalidates the cached state, which may be ahead of the store. The next step reloads it. */
    public void invalidate() {
        log.invalidate();
    }

    /**
     * Sets whether {@link #invalidate()} will be called when a connection is lost. If not, every step starts by reading the
     * stored cursor.
     */
    public void setTrusted(boolean trusted) {
        log.setTrusted(trusted);
    }

    @Override
    public NextStep step() throws Exception {
        if (fenced) {
            return NextStep.ON_SIGNAL;
        }
        long erasures = context.erasures().get();
        if (erasures != seenErasures) {
            loop.reader().unload();
            loop.retries().endErased();
            seenErasures = erasures;
        }
        if (!partition.mayCall()) {
            return NextStep.idleFor(context.settings().reconcileInterval());
        }
        try {
            return loop.step(context.settings().reconcileInterval());
        } catch (StoreUnavailableException lost) {
            invalidate();
            // The page may have been too large for the network timeout.
            loop.reader().shrink();
            throw lost;
        } catch (FencedException takenOver) {
            fenced = true;
            context.listener().fenced(name());
            context.leaseGuard().lost(partition.lease());
            return NextStep.ON_SIGNAL;
        } catch (StaleStateException stateMismatch) {
            context.listener().reloaded(name());
            invalidate();
            return NextStep.NOW;
        } catch (UnknownRevisionException unknown) {
            return loop.retries().pause(unknown.outcome(), null);
        } catch (DeferredEventException awaited) {
            return NextStep.after(loop.retries().extendPause(awaited.outcome(), 1));
        } catch (RuntimeException failure) {
            reporter.stepFailed(failure);
            throw failure;
        } finally {
            cursor.trimCache(log.cursorsOnNode());
        }
    }

    /** Starts no further call, and {@linkplain #finish finishes}. Returns whether the running ones had ended. */
    public boolean drain() {
        loop.limits().drain();
        finish();
        boolean ended = loop.runner().isIdle();
        if (ended) {
            finish();
        }
        return ended;
    }

    @Override
    public void finish() {
        try {
            loop.finish();
        } catch (FanoutException failure) {
            // The events are delivered again, as after any checkpoint that fails.
            LOG.debug("resource={} could not write its last checkpoint", name(), failure);
        }
    }
}
