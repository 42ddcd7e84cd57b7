// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.consumer;

import dev.fanout.ConsumerSpec;
import dev.fanout.internal.log.QueueItemEventCache;
import dev.fanout.internal.runtime.Backoff;
import dev.fanout.internal.runtime.DatabaseOutageTracker;
import dev.fanout.internal.runtime.NextStep;
import dev.fanout.internal.runtime.Worker;
import dev.fanout.internal.runtime.WorkerRunner;
import dev.fanout.internal.store.Claims;
import dev.fanout.internal.store.Claims.Contents;
import dev.fanout.internal.store.Claims.Target;
import dev.fanout.internal.store.Platform;
import dev.fanout.internal.store.Storage;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** Polls for all consumers of this process in one query, and wakes those that have a reason to claim. Thread-safe. */
final class QueuePoller implements Worker {

    /** A consumer notices a pause after at most this long, whatever the poll interval. */
    static final Duration MAX_AGE = Duration.ofSeconds(2);

    private final Claims claims;
    private final QueueItemEventCache itemEventCache;
    private final Platform platform;
    private final Backoff interval;
    private final WorkerRunner runner;
    private final CopyOnWriteArrayList<Watch> watches = new CopyOnWriteArrayList<>();

    QueuePoller(Storage<?> store, Duration poll, QueueItemEventCache itemEventCache, DatabaseOutageTracker outages) {
        this.claims = store.claims();
        this.itemEventCache = itemEventCache;
        this.platform = store.platform();
        this.interval = new Backoff(platform, poll, poll);
        this.runner = new WorkerRunner(platform, this, outages);
    }

    @Override
    public String name() {
        return "queue-poller";
    }

    @Override
    public synchronized NextStep step() {
        List<Watch> all = List.copyOf(watches);
        if (all.isEmpty()) {
            return NextStep.ON_SIGNAL;
        }
        read(all);
        all.stream().filter(Watch::needsSignal).forEach(watch -> watch.signal.run());
        return NextStep.after(interval.delay(1));
    }

    private void read(List<Watch> some) {
        long now = platform.nanoTime();
        List<Contents> found =
                claims.contents(some.stream().map(watch -> watch.target).toList());
        itemEventCache.dropIfStale();
        for (int i = 0; i < some.size(); i++) {
            some.get(i).update(found.get(i), now);
        }
    }

    /** Waits for a running poll, which could deadlock with a test's TRUNCATE. */
    synchronized void awaitStep() {}

    CompletableFuture<Void> stop() {
        return runner.stop();
    }

    /** What one consumer knows about its instances. The polls include it from its first {@link #read}. */
    final class Watch {

        private final Target target;
        private final Runnable signal;
        private final BooleanSupplier isFull;
        private volatile @Nullable Contents contents;
        private volatile long readAt;
        private volatile boolean due;
        private boolean closed;

        Watch(String queue, ConsumerSpec spec, Runnable signal, BooleanSupplier isFull) {
            this.target = new Target(queue, spec.tenant(), spec.tenant() == null ? null : spec.instance());
            this.signal = signal;
            this.isFull = isFull;
        }

        /** Any change needs a claim, because even an empty one makes the {@link DepthMonitor} report depths and dead items. */
        private void update(Contents now, long at) {
            if ((now.claimable() && !now.paused()) || !now.equals(contents)) {
                due = true;
            }
            contents = now;
            readAt = at;
        }

        /** Returns whether the last poll found several instances. */
        boolean hasSeveralInstances() {
            Contents known = contents;
            return known != null && known.instances() > 1;
        }

        /** Returns whether a poll has found a reason to claim since {@link #served}. */
        boolean isDue() {
            return due;
        }

        /** A consumer without a free thread would claim ahead, and keep those items from idle consumers. */
        private boolean needsSignal() {
            Contents known = contents;
            return isDue() && (!isFull.getAsBoolean() || (known != null && known.paused()));
        }

        /** Wakes this process's other consumers of the queue that have a free thread, if any, after running {@code before}. */
        void wakeIdleOthers(Runnable before) {
            for (Watch other : watches) {
                if (other != this && other.target.queue().equals(target.queue()) && !other.isFull.getAsBoolean()) {
                    before.run();
                    other.signal.run();
                }
            }
        }

        /** MUST precede the claim, so that a poll during the claim undoes it. */
        void served() {
            due = false;
        }

        /** Returns the contents as of at most {@link #MAX_AGE} ago. */
        Contents recent() {
            Contents known = contents;
            return known != null && platform.nanoTime() - readAt < MAX_AGE.toNanos() ? known : read();
        }

        /** Polls for this consumer alone. */
        Contents read() {
            QueuePoller.this.read(List.of(this));
            join();
            return Objects.requireNonNull(contents);
        }

        private synchronized void join() {
            if (!closed && watches.addIfAbsent(this)) {
                runner.signal();
            }
        }

        synchronized void close() {
            closed = true;
            watches.remove(this);
        }
    }
}
