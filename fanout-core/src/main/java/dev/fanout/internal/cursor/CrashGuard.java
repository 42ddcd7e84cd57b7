// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cursor;

import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.internal.call.CallThread;
import dev.fanout.internal.delivery.DeliveryResult;
import dev.fanout.internal.delivery.OwnedPartition;
import dev.fanout.internal.delivery.TimeSlice;
import dev.fanout.internal.dispatch.Call;
import dev.fanout.internal.dispatch.Slot;
import dev.fanout.internal.dispatch.Window;
import dev.fanout.internal.runtime.Deadline;
import dev.fanout.internal.runtime.SanitizingLogger;
import dev.fanout.internal.store.Leases;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Finds and parks an event that kills its process. The store counts the deaths of a partition's owners ({@link Leases}).
 * The <em>suspects</em> are the events that a dead owner may have reached, and an owner that passes them resets the count.
 *
 * <p>After two deaths the partition is <em>isolated</em>: it runs one event at a time, with a stored note around each call.
 * Three deaths during an event's calls park it. A death also hits the process's other calls, so two rules protect those:
 *
 * <ul>
 *   <li>Of the events that were in a crash, a node calls only one at a time.
 *   <li>An event's last call waits for two lease lengths. A process that dies for another reason mostly does so before.
 * </ul>
 *
 * <p>With a strict order, the event holds its partition instead, and gets no call until its owner has shut down.
 *
 * <p>Thread-safe. {@link #isIsolated} runs under the window's lock, and so takes no other.
 */
final class CrashGuard {

    private static final SanitizingLogger LOG = SanitizingLogger.of(CursorWorker.class);

    /** An event is parked once its process has died this many times during the event's isolated calls. */
    private static final int CRASHES_TO_PARK = 3;

    /** How long a call is postponed while another partition of this node calls an event that was in a crash. */
    private static final Duration POLL = Duration.ofMillis(100);

    /**
     * The safety factor in the estimate of how far a dead owner got beyond its last checkpoint. An owner checkpoints after one batch
     * of events, or after one {@link TimeSlice} per thread. The new owner has therefore passed the suspects once it has handled this
     * many batches, or has spent this many time slices per thread in calls. It also makes at least this many calls per thread.
     */
    private static final int MARGIN = 4;

    /**
     * Subtracted from each call's duration before that counts toward the time slices of {@link #MARGIN}. An isolated event has a
     * transaction of its own, while the dead owner shared one among many events. Counting that cost would end the isolation before
     * the new owner has reached the event that kills the process.
     */
    private static final long CALL_OVERHEAD = Duration.ofMillis(20).toNanos();

    /**
     * How many times faster a batch handler is assumed to handle events in batches than singly. The duration of its isolated calls is
     * divided by this, so the four time slices of {@link #MARGIN} end its isolation after a minute per thread. If the event that kills
     * the process lies beyond that point, further deaths isolate the partition again.
     */
    private static final int BATCH_SPEEDUP = 15;

    private final OwnedPartition partition;
    private final Window window;
    private final int threads;
    private final boolean strictOrder;
    private final Duration timeout;
    private final @Nullable Leases notes;
    private final AtomicReference<@Nullable Deadline> nodeSuspect;
    private final Deadline lastCallDelay;
    private final Map<String, Integer> crashes = new ConcurrentHashMap<>();
    private final Map<String, Integer> unstored = new ConcurrentHashMap<>();
    private final Map<String, Thread> openNotes = new ConcurrentHashMap<>();
    private volatile int deaths;
    private volatile @Nullable Deadline delay;
    private boolean loaded;

    // The calls of suspects. Guarded by this.
    private int running;
    private int calls;
    private long events;
    private long nanos;
    private boolean culpritParked;

    CrashGuard(
            OwnedPartition partition,
            CommitMode mode,
            Window window,
            Duration timeout,
            boolean strictOrder,
            AtomicReference<@Nullable Deadline> nodeSuspect) {
        this.partition = partition;
        this.window = window;
        this.threads = mode.target().threads();
        this.timeout = timeout;
        this.strictOrder = strictOrder;
        this.notes = mode.callsProjection() ? partition.storage().leases() : null;
        this.nodeSuspect = nodeSuspect;
        this.lastCallDelay =
                new Deadline(partition.now(), partition.settings().leaseLength().multipliedBy(2));
    }

    /** Reads the lease's record, once. MUST precede the first call. */
    void load() {
        if (notes != null && !loaded) {
            Leases.Crashes stored = notes.crashes(partition.lease());
            stored.events().forEach(event -> crashes.merge(event, 1, Integer::sum));
            deaths = stored.deaths();
            loaded = true;
            if (deaths >= Leases.DEATHS_TO_ISOLATE) {
                String resource = partition.lease().resource();
                LOG.info("resource={} delivers single events for a while, after deaths={}", resource, deaths);
            }
        }
    }

    /** Stores the counts that have changed outside a call, or whose write has failed. */
    void flush() {
        unstored.forEach((event, count) -> {
            Objects.requireNonNull(notes).closeNote(partition.lease(), event, count);
            unstored.remove(event);
        });
    }

    /**
     * Stores the last counts. A shutdown may deploy a fix, so an event that holds its partition then gets one more call. A
     * rebalance MUST NOT have that effect, because each death causes another rebalance.
     */
    void finish() {
        if (strictOrder && partition.leaseGuard().isShuttingDown()) {
            crashes.forEach((event, count) -> unstored.put(event, Math.min(count, CRASHES_TO_PARK - 1)));
        }
        flush();
    }

    /** Closes the note of a call that outlasts a shutdown, unless that call has caused it with {@link System#exit}. */
    void abandonCall() {
        openNotes.forEach((event, thread) -> {
            if (!CallThread.isExiting(thread)) {
                Objects.requireNonNull(notes).closeNote(partition.lease(), event, crashes.getOrDefault(event, 0));
            }
        });
    }

    boolean hasSuspects() {
        return deaths > 0;
    }

    /** A requeued culprit isolates the partition at once. */
    boolean isIsolated() {
        return deaths >= Leases.DEATHS_TO_ISOLATE
                || (!crashes.isEmpty() && crashes.keySet().stream().anyMatch(this::isRedelivered));
    }

    /** Returns the nanoseconds until a postponed call may be taken again. */
    long nextCallIn() {
        Deadline current = delay;
        return current == null ? 0 : current.remaining(partition.now()).toNanos();
    }

    /** Resets the deaths if the suspects are passed, as they are once the cursor has {@code caughtUp}. */
    void review(boolean caughtUp) {
        synchronized (this) {
            if (running > 0 || !(caughtUp || isBeyondSuspects())) {
                return;
            }
        }
        Objects.requireNonNull(notes).resetDeaths(partition.lease());
        deaths = 0;
    }

    private boolean isBeyondSuspects() {
        int slices = MARGIN * threads;
        return calls >= slices
                && (culpritParked
                        || nanos >= slices * TimeSlice.LENGTH
                        || events >= (long) MARGIN * partition.settings().slabRecords());
    }

    /**
     * Runs a call, postpones it, or parks its event.
     *
     * @param onStoreFailure receives a failure that follows the call, and so must not replace its result
     */
    DeliveryResult run(Call call, boolean perEvent, Callable<DeliveryResult> body, Consumer<Exception> onStoreFailure)
            throws Exception {
        // Single events take a batch handler far longer than they took the dead owner.
        Callable<DeliveryResult> counted = () -> count(body, perEvent || !call.isIsolated());
        if (!call.isIsolated()) {
            return counted.call();
        }
        Slot slot = call.slots().getFirst();
        String event = keyOf(slot);
        int before = crashes.getOrDefault(event, 0);
        if (before >= CRASHES_TO_PARK) {
            Event culprit = slot.record().event();
            String cause = "the process died repeatedly while it handled " + culprit.entity() + " version "
                    + culprit.version() + "; look for an OutOfMemoryError or an exit in the handler"
                    + (strictOrder ? ", then shut the owner down to try it once more" : " before you requeue it");
            return new DeliveryResult(List.of(Outcome.park(cause)), false);
        }
        Deadline turn = new Deadline(partition.now(), timeout);
        boolean isEarly =
                before == CRASHES_TO_PARK - 1 && !slot.isRequested() && !lastCallDelay.isExpired(partition.now());
        if (isEarly || (before > 0 && !tryTake(turn))) {
            delay = isEarly ? lastCallDelay : new Deadline(partition.now(), POLL);
            return DeliveryResult.NOT_CALLED;
        }
        Leases store = Objects.requireNonNull(notes);
        try {
            store.openNote(partition.lease(), event);
            openNotes.put(event, Thread.currentThread());
            DeliveryResult result = partition.mayCall() ? counted.call() : DeliveryResult.NOT_CALLED;
            if (!result.outcomes().isEmpty()) {
                crashes.remove(event);
            }
            return result;
        } finally {
            openNotes.remove(event);
            nodeSuspect.compareAndSet(turn, null);
            try {
                store.closeNote(partition.lease(), event, crashes.getOrDefault(event, 0));
            } catch (RuntimeException failure) {
                unstored.put(event, crashes.getOrDefault(event, 0));
                onStoreFailure.accept(failure);
            }
        }
    }

    /** A turn expires, so that a call that hangs blocks no other partition. */
    private boolean tryTake(Deadline turn) {
        Deadline other = nodeSuspect.get();
        return (other == null || other.isExpired(partition.now())) && nodeSuspect.compareAndSet(other, turn);
    }

    private DeliveryResult count(Callable<DeliveryResult> body, boolean timed) throws Exception {
        if (!hasSuspects() || !beginSuspect()) {
            return body.call();
        }
        long begun = partition.now();
        int acknowledged = 0;
        try {
            DeliveryResult result = body.call();
            acknowledged = result.acknowledged();
            return result;
        } finally {
            synchronized (this) {
                running--;
                calls++;
                events += acknowledged;
                nanos += Math.max(0, partition.now() - begun - CALL_OVERHEAD) / (timed ? 1 : BATCH_SPEEDUP);
            }
        }
    }

    private synchronized boolean beginSuspect() {
        boolean isSuspect = !isBeyondSuspects();
        running += isSuspect ? 1 : 0;
        return isSuspect;
    }

    /** Records that an event is stored as parked. A culprit gets one more call when it is requeued. */
    void parked(Slot slot) {
        String event = keyOf(slot);
        if (crashes.getOrDefault(event, 0) >= CRASHES_TO_PARK) {
            crashes.put(event, CRASHES_TO_PARK - 1);
            unstored.put(event, CRASHES_TO_PARK - 1);
            synchronized (this) {
                // The deaths are explained. Only the next few calls stay suspects, in case they hold another culprit.
                culpritParked = true;
                calls = 0;
            }
        }
    }

    /** The key is a stored format. A latest-only child may get another version after each death. */
    private String keyOf(Slot slot) {
        return slot.record().entityNo() + ":" + (window.isLatestOnly() ? 0 : slot.version());
    }

    private boolean isRedelivered(String key) {
        return window.redelivered(Long.parseLong(key.substring(0, key.indexOf(':')))) > 0;
    }
}
