// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.timer;

import dev.fanout.AppendRefusedException;
import dev.fanout.EntityRef;
import dev.fanout.Settings;
import dev.fanout.StoreUnavailableException;
import dev.fanout.VersionConflictException;
import dev.fanout.internal.runtime.Backoff;
import dev.fanout.internal.runtime.FailureText;
import dev.fanout.internal.runtime.SanitizingLogger;
import dev.fanout.internal.store.Appends;
import dev.fanout.internal.store.Appends.EntityAppend;
import dev.fanout.internal.store.Appends.Result;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Platform;
import dev.fanout.internal.store.Timers;
import dev.fanout.internal.store.Timers.Due;
import dev.fanout.internal.store.Timers.Retry;
import dev.fanout.internal.store.Timers.Target;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Runs the transactions that delete due timers and append their events. Postpones a timer that fails on its own. */
public final class TimerTransaction<T> {

    /** Bounds how long an append or a cancellation can wait for a firing transaction. */
    static final int BATCH_SIZE = 500;

    private static final SanitizingLogger LOG = SanitizingLogger.of(TimerWorker.class);

    /** A lock conflict or a lost connection is reported only after this many attempts. */
    private static final int UNREPORTED_ATTEMPTS = 10;

    private final Supplier<Layout> layout;
    private final Runnable onAppended;
    private final Backoff conflictBackoff;
    private final Backoff refusalBackoff;

    public TimerTransaction(Platform platform, Settings settings, Supplier<Layout> layout, Runnable onAppended) {
        this.layout = layout;
        this.onAppended = onAppended;
        this.conflictBackoff = new Backoff(platform, Duration.ofMillis(10), Duration.ofSeconds(2));
        this.refusalBackoff = new Backoff(platform, settings.retryBackoff(), settings.retryBackoffCap());
    }

    /**
     * Runs one transaction, and returns whether it has claimed a timer.
     *
     * @param claim calls the store
     * @param onBatchFailed receives the timers if several have failed together
     */
    boolean run(Timers<T> timers, Consumer<Timers.Firing<T>> claim, Consumer<List<Timers.Key>> onBatchFailed) {
        Batch batch = new Batch();
        try {
            claim.accept(batch);
        } catch (RuntimeException failure) {
            if (batch.claimed.size() > 1) {
                onBatchFailed.accept(
                        batch.claimed.stream().map(due -> due.timer().key()).toList());
            } else if (batch.claimed.size() == 1) {
                timers.postpone(List.of(retry(batch.claimed.getFirst(), failure, timers.isLockConflict(failure))));
            }
            if (failure instanceof StoreUnavailableException || batch.claimed.isEmpty()) {
                throw failure;
            }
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

    private Retry retry(Due due, RuntimeException failure, boolean locked) {
        boolean reported = due.attempts() >= UNREPORTED_ATTEMPTS;
        boolean conflict = locked || failure instanceof VersionConflictException;
        return conflict || (failure instanceof StoreUnavailableException && !reported)
                ? new Retry(
                        due.timer(), conflictBackoff.delay(due.attempts() + 1), reported ? Timers.LOCK_CONFLICT : null)
                : refusal(due, failure);
    }

    private Retry refusal(Due due, RuntimeException failure) {
        String cause = FailureText.summary(failure);
        return new Retry(due.timer(), refusalBackoff.delay(due.attempts() + 1), cause);
    }

    /** The work of one transaction. */
    private final class Batch implements Timers.Firing<T> {

        private final List<Retry> refused = new ArrayList<>();
        private final List<EntityAppend> appending = new ArrayList<>();
        private List<Due> claimed = List.of();

        @Override
        public List<Timers.Key> fire(T tx, Appends<T> appends, List<Due> due) {
            claimed = due;
            Layout current = layoutFor(tx, appends);
            List<Timers.Key> finished = new ArrayList<>();
            Set<EntityRef> absent = new HashSet<>();
            Set<EntityRef> deleting = new HashSet<>();
            for (Due one : due) {
                EntityRef entity = one.timer().entity();
                if (one.target() == Target.ERASED) {
                    finished.add(one.timer().key());
                } else if (one.target() == Target.DELETED) {
                    LOG.info(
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
                requireCreated(absent, appends.append(tx, appending));
            }
            return finished;
        }

        /** The node's layout can be a second old, and a stream that it lacks may be new instead of deleted. */
        private Layout layoutFor(T tx, Appends<T> appends) {
            Layout known = layout.get();
            return claimed.stream().allMatch(due -> TimerRouter.knowsStreams(due.timer(), known))
                    ? known
                    : appends.layout(tx).orElse(known);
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
}
