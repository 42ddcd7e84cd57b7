// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.rebuild;

import dev.fanout.FanoutListener;
import dev.fanout.Rebuild;
import dev.fanout.Settings;
import dev.fanout.StartRefusedException;
import dev.fanout.internal.runtime.LeaseGuard;
import dev.fanout.internal.runtime.NextStep;
import dev.fanout.internal.runtime.SafeLogger;
import dev.fanout.internal.runtime.Throwables;
import dev.fanout.internal.runtime.Worker;
import dev.fanout.spi.FencedException;
import dev.fanout.spi.History;
import dev.fanout.spi.Layout.Rebuilding;
import dev.fanout.spi.Lease;
import dev.fanout.spi.Platform;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Takes a rebuild from one state to the next, on one node of all, and tells how far it is. The partitions are filled by their owners
 * ({@link BackfillWorker}).
 *
 * <p>A worker is for one state: whatever changes makes the reconciler begin another, with what it has read then. What it does in a
 * state is done before the next is stored, so a crash between the two does it again.
 */
public final class RebuildCoordinator implements Worker {

    private static final SafeLogger LOG = SafeLogger.of(RebuildCoordinator.class);
    private static final Duration LOOK = Duration.ofMillis(200);

    /** What both copies are on their way to apply needs a moment. */
    private static final Duration WHILE_COMPARING = Duration.ofMillis(20);

    private static final long TOLD = Duration.ofSeconds(1).toNanos();
    private static final long LOGGED = Duration.ofSeconds(10).toNanos();

    private final Lease lease;
    private final Rebuilding rebuild;
    private final History history;
    private final Derived store;
    private final Settings settings;
    private final Duration longestLease;
    private final Platform platform;
    private final FanoutListener listener;
    private final LeaseGuard leaseGuard;

    private long told;
    private long logged;
    /** Whether the store was emptied, and nobody has asked yet whether that was in time. */
    private boolean touched;
    /** Whether it was not, and the rebuild is still to begin anew. */
    private boolean lacking;

    private boolean waited;
    private @Nullable GenerationComparison generationComparison;

    /** The derived store of the child. */
    public interface Derived {

        /**
         * Empties it.
         *
         * @throws Exception if it can't be; it is tried again
         */
        void reset() throws Exception;

        /**
         * Begins the rebuild anew, whether it is under way or done.
         *
         * @throws StartRefusedException if that can't be now
         */
        void again();

        /** {@return whether a call that began before copies changed places, or were called off, may still write to one} */
        boolean isInUse();

        /**
         * Drops a copy.
         *
         * @param generation its number
         * @throws Exception if it can't be; it is tried again
         */
        void drop(int generation) throws Exception;

        /**
         * Begins to compare the copy that a drill has filled with the one that serves.
         *
         * @return the comparison
         * @throws Exception if the copy can't be opened; it is tried again
         */
        GenerationComparison compare() throws Exception;
    }

    /**
     * Makes the worker of a rebuild.
     *
     * @param lease its lease
     * @param rebuild the rebuild as it is now
     * @param history where it is kept
     * @param store the child's derived store
     * @param settings the numbers
     * @param longestLease the longest that a live node has: so long one may go on without having seen that copies changed places
     * @param platform the clock
     * @param listener hears of its progress
     * @param leaseGuard whether the lease may still be used
     */
    public RebuildCoordinator(
            Lease lease,
            Rebuilding rebuild,
            History history,
            Derived store,
            Settings settings,
            Duration longestLease,
            Platform platform,
            FanoutListener listener,
            LeaseGuard leaseGuard) {
        this.lease = lease;
        this.rebuild = rebuild;
        this.history = history;
        this.store = store;
        this.settings = settings;
        this.longestLease = longestLease;
        this.platform = platform;
        this.listener = listener;
        this.leaseGuard = leaseGuard;
        this.told = platform.nanoTime() - TOLD;
        this.logged = platform.nanoTime();
    }

    @Override
    public String name() {
        return lease.resource();
    }

    @Override
    public NextStep step() throws Exception {
        if (!leaseGuard.holds(lease)) {
            return NextStep.idleFor(settings.reconcileInterval());
        }
        Optional<Rebuild> now = history.rebuild(rebuild);
        if (now.isEmpty() || now.get().state() != rebuild.state()) {
            return untilReplaced();
        }
        tell(now.get());
        try {
            return act();
        } catch (FencedException stale) {
            if (touched) {
                mend();
            }
            leaseGuard.lost(lease);
            return NextStep.ON_SIGNAL;
        }
    }

    /**
     * Whoever stands still for longer than its lease, and then empties the store, takes away what others have filled since: no lease of
     * ours keeps anybody from writing to a foreign store. So does who is still emptying it when the child has been detached and attached
     * again. The child is marked first: whatever happens to this process, it is known that its store lacks something.
     */
    private void mend() {
        lacking = lacking || history.emptied(lease, rebuild);
        if (lacking) {
            again();
        }
        lacking = false;
        touched = false;
    }

    /** Nobody can fill the store of a child that is paused by now: that is left to whoever resumes it. */
    private void again() {
        try {
            store.again();
            LOG.warn(
                    "child={} begins its rebuild anew: its store was still being emptied while others filled it",
                    rebuild.child());
        } catch (StartRefusedException refused) {
            LOG.warn(
                    "child={} needs a rebuild, since its store was still being emptied while others filled it. None began by itself: {}",
                    rebuild.child(),
                    refused.getMessage());
        }
    }

    private NextStep act() throws Exception {
        switch (rebuild.state()) {
            case EMPTYING -> {
                if (!history.isOwned(rebuild.child()) || !leaseGuard.holds(lease)) {
                    return NextStep.after(LOOK);
                }
                reset();
            }
            case COMPARING -> {
                if (!isCompared()) {
                    return NextStep.after(WHILE_COMPARING);
                }
            }
            case DROPPING -> {
                if (!waited) {
                    waited = true;
                    return NextStep.after(longestLease);
                }
                if (store.isInUse()) {
                    return NextStep.after(LOOK);
                }
                drop();
            }
            default -> {}
        }
        if (!history.proceed(lease, rebuild, rebuild.state())) {
            if (touched) {
                mend();
            }
            return NextStep.after(LOOK);
        }
        touched = false;
        history.rebuild(rebuild).filter(end -> end.state().isOver()).ifPresent(this::report);
        return untilReplaced();
    }

    /** The database was away when the store had been emptied: nobody has asked yet whether others had filled it by then. */
    @Override
    public void finish() {
        if (touched) {
            mend();
        }
    }

    /** Looks on: a crash may undo the step to the next state before the reconciler has seen that. */
    private NextStep untilReplaced() {
        return NextStep.idleFor(settings.reconcileInterval());
    }

    private void reset() throws Exception {
        touched = true;
        try {
            store.reset();
        } catch (Exception failure) {
            history.blame(lease, rebuild, "the store can't be emptied: " + Throwables.text(failure));
            throw failure;
        }
    }

    private void drop() throws Exception {
        try {
            store.drop(rebuild.generation());
        } catch (Exception failure) {
            // the cause of a drill is what it has found
            if (rebuild.form() != Rebuild.Form.DRILL) {
                history.blame(
                        lease,
                        rebuild,
                        "copy " + rebuild.generation() + " can't be dropped: " + Throwables.text(failure));
            }
            throw failure;
        }
    }

    private boolean isCompared() throws Exception {
        GenerationComparison known = generationComparison;
        if (known == null) {
            known = store.compare();
            generationComparison = known;
        }
        boolean decided = known.look();
        if (decided) {
            known.found().ifPresent(what -> history.blame(lease, rebuild, what));
        }
        return decided;
    }

    private void tell(Rebuild now) {
        long time = platform.nanoTime();
        if (time - told >= TOLD) {
            told = time;
            listener.rebuilding(now);
        }
        if (time - logged >= LOGGED) {
            logged = time;
            LOG.info("rebuilding {}", now);
        }
    }

    private void report(Rebuild end) {
        listener.rebuilding(end);
        if (end.parked() > 0) {
            LOG.warn("rebuilt {}: see to what is parked, and requeue it", end);
        } else if (end.cause().isPresent()) {
            LOG.warn("the drill of {} found a difference: rebuild it", end);
        } else {
            LOG.info("rebuilt {}", end);
        }
    }
}
