// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.timer;

import dev.fanout.Settings;
import dev.fanout.internal.runtime.NextStep;
import dev.fanout.internal.runtime.Worker;
import dev.fanout.internal.store.Platform;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.store.Timers;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Fires the timers of busy entities. Their locks pass from one transaction straight to the next, so the {@link
 * TimerWorker} never finds them free. This worker queues for such a lock as an append does, one entity at a time.
 *
 * <p>A wait occupies a connection, so it starts only after the lock has changed hands. Polling suffices for an entity
 * that a single long transaction has locked.
 */
public final class ContendedTimerWorker<T> implements Worker {

    private static final Duration LONGEST_WAIT = Duration.ofMillis(500);

    private final Storage<T> store;
    private final Platform platform;
    private final TimerTransaction<T> transaction;
    private final long bytes;
    private final Duration timeout;

    private Map<Timers.Key, Contention> contentions = Map.of();

    public ContendedTimerWorker(Storage<T> store, Settings settings, TimerTransaction<T> transaction) {
        this.store = store;
        this.platform = store.platform();
        this.transaction = transaction;
        this.bytes = settings.slabBytes();
        Duration belowNetworkTimeout = settings.leaseLength().dividedBy(4);
        this.timeout = belowNetworkTimeout.compareTo(LONGEST_WAIT) < 0 ? belowNetworkTimeout : LONGEST_WAIT;
    }

    @Override
    public NextStep step() {
        Timers<T> timers = store.timers();
        List<Contention> busy = busy(timers.blocked());
        if (busy.isEmpty()) {
            return NextStep.ON_SIGNAL;
        }
        // A random choice spreads the nodes over the entities.
        Contention chosen = busy.get(Math.floorMod(platform.random(), busy.size()));
        long start = platform.nanoTime();
        boolean claimed = transaction.run(
                timers,
                firing -> timers.awaitAndFire(chosen.timer, chosen.lock, timeout, chosen.limit, bytes, firing),
                failed -> chosen.limit = failed.size() / 2);
        if (claimed || platform.nanoTime() - start >= timeout.toNanos()) {
            return NextStep.NOW;
        }
        // The other lock was taken, so the application's transactions may queue for that one.
        chosen.lock = chosen.lock == Timers.Lock.ENTITY ? Timers.Lock.TIMER : Timers.Lock.ENTITY;
        return NextStep.ON_SIGNAL;
    }

    private List<Contention> busy(List<Timers.Blocked> blocked) {
        long now = platform.nanoTime();
        Map<Timers.Key, Contention> current = new LinkedHashMap<>();
        for (Timers.Blocked timer : blocked) {
            Contention contention = contentions.getOrDefault(timer.key(), new Contention(timer, now));
            contention.observe(timer, now);
            current.put(timer.key(), contention);
        }
        contentions = current;
        return current.values().stream().filter(one -> one.busyUntil - now > 0).toList();
    }

    /** What the worker has observed of one timer's locks. */
    private static final class Contention {

        private final long since;
        private Timers.Blocked timer;
        private long busyUntil;
        private Timers.Lock lock = Timers.Lock.ENTITY;
        private int limit = TimerTransaction.BATCH_SIZE;

        Contention(Timers.Blocked timer, long now) {
            this.timer = timer;
            this.since = now;
            this.busyUntil = now;
        }

        /** The wait for a new holder grows with the delay so far, so that it outlasts transactions of any length. */
        void observe(Timers.Blocked current, long now) {
            if (!current.equals(timer)) {
                timer = current;
                busyUntil = now + 2 * (LONGEST_WAIT.toNanos() + now - since);
            }
        }
    }

    @Override
    public String name() {
        return "contended-timers";
    }
}
