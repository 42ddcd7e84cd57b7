// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.timer;

import dev.fanout.Settings;
import dev.fanout.internal.runtime.Backoff;
import dev.fanout.internal.runtime.NextStep;
import dev.fanout.internal.runtime.Worker;
import dev.fanout.internal.store.Leases;
import dev.fanout.internal.store.Platform;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.store.Timers;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Fires due timers: one transaction deletes a batch of them and appends their events. Every node runs this worker without
 * a lease, because the row locks decide which node fires a timer.
 *
 * <p>The application locks a timer and its entity in either order, so this worker waits for neither. It skips what is
 * locked, signals the {@link ContendedTimerWorker} and polls again. A batch that fails is halved until
 * the failing timer is alone, which is then postponed.
 */
public final class TimerWorker<T> implements Worker {

    /** After this process has scheduled a timer that is due soon, the worker polls this often to see the commit. */
    private static final Duration FAST_POLL = Duration.ofMillis(25);

    private static final Duration FAST_POLL_WINDOW = Duration.ofSeconds(1);

    /** During a backlog, every so many batches the worker assumes that it has skipped a locked timer. */
    private static final int BATCHES_PER_CHECK = 20;

    private final Storage<T> store;
    private final Platform platform;
    private final Settings settings;
    private final TimerTransaction<T> transaction;
    private final Runnable onBlocked;
    private final Backoff lockBackoff;

    /** The halves of failed batches. */
    private final Deque<List<Timers.Key>> suspects = new ArrayDeque<>();

    /** When the periodic poll is due; null if the last poll failed, was slow or found a due timer. */
    private @Nullable Long periodicPollAt;

    private int blockedPolls;
    private long batches;
    private volatile long fastPollUntil;

    public TimerWorker(Storage<T> store, Settings settings, TimerTransaction<T> transaction, Runnable onBlocked) {
        this.store = store;
        this.platform = store.platform();
        this.settings = settings;
        this.transaction = transaction;
        this.onBlocked = onBlocked;
        this.lockBackoff = new Backoff(platform, Duration.ofMillis(10), Duration.ofMillis(500));
        this.fastPollUntil = platform.nanoTime();
    }

    /** Notes an uncommitted timer of this process, and returns whether the worker needs a signal to fire it on time. */
    public boolean expect(Duration dueIn) {
        if (dueIn.compareTo(settings.pollInterval().plus(FAST_POLL_WINDOW)) > 0) {
            return false;
        }
        long now = platform.nanoTime();
        boolean slow = fastPollUntil - now < FAST_POLL.toNanos();
        fastPollUntil = now + FAST_POLL_WINDOW.toNanos();
        return slow;
    }

    @Override
    public NextStep step() {
        Timers<T> timers = store.timers();
        if (!suspects.isEmpty()) {
            fire(timers, suspects.pop());
            return NextStep.NOW;
        }
        long now = platform.nanoTime();
        boolean periodic = periodicPollAt != null && now - periodicPollAt >= 0 && now - fastPollUntil >= 0;
        long postponed = periodic ? store.leases().share(Leases.TIMERS).toNanos() : 0;
        periodicPollAt = null;
        if (postponed > 0) {
            periodicPollAt = now + postponed;
            return new NextStep(postponed, true);
        }
        Timers.Poll poll = timers.poll();
        if (!poll.due() && platform.nanoTime() - now < Leases.SLOW_POLL.toNanos()) {
            periodicPollAt = now + settings.pollInterval().toNanos();
        }
        if (poll.due() && fire(timers, List.of())) {
            blockedPolls = 0;
            if (++batches % BATCHES_PER_CHECK == 0) {
                onBlocked.run();
            }
            return NextStep.NOW;
        }
        blockedPolls = poll.due() ? Math.min(blockedPolls + 1, 20) : 0;
        NextStep next = NextStep.after(settings.pollInterval())
                .orSooner(poll.next().map(NextStep::after).orElse(NextStep.ON_SIGNAL));
        if (blockedPolls > 0) {
            onBlocked.run();
            next = next.orSooner(NextStep.after(lockBackoff.delay(blockedPolls)));
        }
        return fastPollUntil - platform.nanoTime() > 0 ? next.orSooner(NextStep.after(FAST_POLL)) : next;
    }

    /** Runs one transaction, and returns whether it found a timer that was not locked. */
    private boolean fire(Timers<T> timers, List<Timers.Key> only) {
        return transaction.run(
                timers,
                firing -> timers.fire(only, TimerTransaction.BATCH_SIZE, settings.slabBytes(), firing),
                failed -> {
                    suspects.push(failed.subList(failed.size() / 2, failed.size()));
                    suspects.push(failed.subList(0, failed.size() / 2));
                });
    }

    @Override
    public String name() {
        return "timers";
    }
}
