// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.engine;

import dev.fanout.AppendRefusedException;
import dev.fanout.EntityRef;
import dev.fanout.Settings;
import dev.fanout.StoreUnavailableException;
import dev.fanout.VersionConflictException;
import dev.fanout.internal.append.TimerRouter;
import dev.fanout.internal.runtime.Backoff;
import dev.fanout.internal.runtime.FailureText;
import dev.fanout.internal.runtime.NextStep;
import dev.fanout.internal.runtime.SanitizingLogger;
import dev.fanout.internal.runtime.Worker;
import dev.fanout.spi.Appends.EntityAppend;
import dev.fanout.spi.Appends.Result;
import dev.fanout.spi.Layout;
import dev.fanout.spi.Platform;
import dev.fanout.spi.Store;
import dev.fanout.spi.internal.Timers;
import dev.fanout.spi.internal.Timers.Due;
import dev.fanout.spi.internal.Timers.Retry;
import dev.fanout.spi.internal.Timers.Target;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Fires due timers: one transaction deletes a batch of them and appends their events. Every node runs this worker without
 * a lease, because the row locks decide which node fires a timer.
 *
 * <p>The application locks a timer and its entity in either order, so this worker waits for neither. It skips what is
 * locked and polls again. A batch that fails is halved until the failing timer is alone, which is then postponed.
 */
final class TimerWorker<T> implements Worker {

    private static final SanitizingLogger LOG = SanitizingLogger.of(TimerWorker.class);

    /** Bounds how long an append or a cancellation can wait for a firing transaction. */
    private static final int BATCH_SIZE = 500;

    /** After this process has scheduled a timer that is due soon, the worker polls this often to see the commit. */
    private static final Duration FAST_POLL = Duration.ofMillis(25);

    private static final Duration FAST_POLL_WINDOW = Duration.ofSeconds(1);

    /** A lock conflict or a lost connection is reported only after this many attempts. */
    private static final int UNREPORTED_ATTEMPTS = 10;

    private final Store<T> store;
    private final Platform platform;
    private final Settings settings;
    private final Supplier<Layout> layout;
    private final Runnable onAppended;
    private final Backoff lockBackoff;
    private final Backoff refusalBackoff;

    /** The halves of failed batches. */
    private final Deque<List<Timers.Key>> suspects = new ArrayDeque<>();

    private int blockedPolls;
    private volatile long fastPollUntil;

    TimerWorker(Store<T> store, Settings settings, Supplier<Layout> layout, Runnable onAppended) {
        this.store = store;
        this.platform = store.platform();
        this.settings = settings;
        this.layout = layout;
        this.onAppended = onAppended;
        this.lockBackoff = new Backoff(platform, Duration.ofMillis(10), Duration.ofMillis(500));
        this.refusalBackoff = new Backoff(platform, settings.retryBackoff(), settings.retryBackoffCap());
        this.fastPollUntil = platform.nanoTime();
    }

    /** Notes an uncommitted timer of this process, and returns whether the worker needs a signal to fire it on time. */
    boolean expect(Duration dueIn) {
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
        Timers<T> timers = Timers.of(store).orElse(null);
        if (timers == null) {
            return NextStep.ON_SIGNAL;
        }
        if (!suspects.isEmpty()) {
            fire(timers, suspects.pop());
            return NextStep.NOW;
        }
        Timers.Poll poll = timers.poll();
        if (poll.due() && fire(timers, List.of())) {
            blockedPolls = 0;
            return NextStep.NOW;
        }
        blockedPolls = poll.due() ? Math.min(blockedPolls + 1, 20) : 0;
        NextStep next = NextStep.after(settings.pollInterval())
                .orSooner(poll.next().map(NextStep::after).orElse(NextStep.ON_SIGNAL));
        if (blockedPolls > 0) {
            next = next.orSooner(NextStep.after(lockBackoff.delay(blockedPolls)));
        }
        return fastPollUntil - platform.nanoTime() > 0 ? next.orSooner(NextStep.after(FAST_POLL)) : next;
    }

    /** Runs one transaction, and returns whether it found a timer that was not locked. */
    private boolean fire(Timers<T> timers, List<Timers.Key> only) {
        Batch batch = new Batch();
        try {
            timers.fire(only, BATCH_SIZE, settings.slabBytes(), batch);
        } catch (RuntimeException failure) {
            isolate(timers, batch.claimed, failure);
            return true;
        }
        if (!batch.appending.isEmpty()) {
            onAppended.run();
        }
        if (!batch.refused.isEmpty()) {
            timers.postpone(batch.refused);
        }
        return !batch.claimed.isEmpty();
    }

    private void isolate(Timers<T> timers, List<Due> claimed, RuntimeException failure) {
        boolean outage = failure instanceof StoreUnavailableException;
        if (claimed.size() > 1) {
            List<Timers.Key> keys =
                    claimed.stream().map(due -> due.timer().key()).toList();
            suspects.push(keys.subList(keys.size() / 2, keys.size()));
            suspects.push(keys.subList(0, keys.size() / 2));
        } else if (claimed.size() == 1) {
            Due due = claimed.get(0);
            boolean temporary = outage || failure instanceof VersionConflictException || timers.isLockConflict(failure);
            timers.postpone(List.of(
                    temporary && due.attempts() < UNREPORTED_ATTEMPTS
                            ? new Retry(due.timer(), lockBackoff.delay(due.attempts() + 1), null)
                            : refusal(due, failure)));
        }
        if (outage || claimed.isEmpty()) {
            throw failure;
        }
    }

    private Retry refusal(Due due, RuntimeException failure) {
        String cause = FailureText.summary(failure);
        if (due.attempts() == 0) {
            LOG.warn(
                    "timer={} of entity={} could not fire and will be tried again cause={}",
                    due.timer().key().name(),
                    due.timer().entity(),
                    cause);
        }
        return new Retry(due.timer(), refusalBackoff.delay(due.attempts() + 1), cause);
    }

    /** The work of one transaction. */
    private final class Batch implements Timers.Firing<T> {

        private final List<Retry> refused = new ArrayList<>();
        private final List<EntityAppend> appending = new ArrayList<>();
        private List<Due> claimed = List.of();

        @Override
        public List<Timers.Key> fire(T tx, List<Due> due) {
            claimed = due;
            Layout current = layoutFor(tx);
            List<Timers.Key> finished = new ArrayList<>();
            Set<EntityRef> absent = new HashSet<>();
            Set<EntityRef> deleting = new HashSet<>();
            for (Due one : due) {
                EntityRef entity = one.timer().entity();
                if (one.target() == Target.GONE) {
                    LOG.debug(
                            "dropping timer={} of deleted entity={}",
                            one.timer().key().name(),
                            entity);
                    finished.add(one.timer().key());
                } else if (!deleting.contains(entity) && add(one, current)) {
                    finished.add(one.timer().key());
                    if (one.target() == Target.ABSENT) {
                        absent.add(entity);
                    }
                    if (one.timer().deletes()) {
                        deleting.add(entity); // its later timers stay for the next batch, which sees the tombstone
                    }
                }
            }
            if (!appending.isEmpty()) {
                appending.sort(Comparator.comparing(EntityAppend::entity));
                requireCreated(absent, store.appends().append(tx, appending));
            }
            return finished;
        }

        /** The node's layout can be a second old, and a stream that it lacks may be new instead of deleted. */
        private Layout layoutFor(T tx) {
            Layout known = layout.get();
            return claimed.stream().allMatch(due -> TimerRouter.knowsStreams(due.timer(), known))
                    ? known
                    : store.appends().layout(tx).orElse(known);
        }

        private boolean add(Due due, Layout current) {
            try {
                appending.add(TimerRouter.route(due.timer(), current));
                return true;
            } catch (AppendRefusedException failure) {
                refused.add(refusal(due, failure));
                return false;
            }
        }

        /** An absent entity has no lock, so another transaction may have created and deleted it since the claim. */
        private void requireCreated(Set<EntityRef> absent, List<Result> results) {
            for (int i = 0; i < appending.size(); i++) {
                EntityAppend append = appending.get(i);
                if (absent.remove(append.entity())
                        && results.get(i) instanceof Result.Written written
                        && written.version() != append.events().size()) {
                    throw new VersionConflictException(
                            append.entity(),
                            0,
                            written.version() - append.events().size(),
                            "version");
                }
            }
        }
    }

    @Override
    public String name() {
        return "timers";
    }
}
