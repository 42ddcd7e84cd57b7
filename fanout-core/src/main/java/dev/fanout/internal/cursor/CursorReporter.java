// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cursor;

import dev.fanout.ChildSpec;
import dev.fanout.Event;
import dev.fanout.FailureKind;
import dev.fanout.Outcome;
import dev.fanout.internal.cluster.UnknownEvent;
import dev.fanout.internal.failure.FailurePolicy;
import dev.fanout.internal.handler.CallGrouping;
import dev.fanout.internal.handler.SharedTransaction;
import dev.fanout.internal.lag.HandlerTimes;
import dev.fanout.internal.lag.PartitionFailureBuffer;
import dev.fanout.internal.runtime.AsyncCalls;
import dev.fanout.internal.runtime.FailureText;
import dev.fanout.internal.runtime.HangListener;
import dev.fanout.internal.runtime.SanitizingLogger;
import dev.fanout.internal.store.Cursors.Blocked;
import dev.fanout.internal.store.Cursors.Checkpoint;
import dev.fanout.internal.store.Cursors.Counts;
import dev.fanout.internal.store.FailureFacts.FailedEvent;
import dev.fanout.internal.store.FailureFacts.Failure;
import dev.fanout.internal.store.FailureFacts.Kind;
import dev.fanout.internal.store.Lag.Failed;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.topology.LazyGenerationProjection;
import dev.fanout.internal.topology.StrictOrderValidator;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Reports the delivery results of one partition of a child to the listener, the logger, the retry scheduler,
 * threads in {@code awaitApplied} and {@link PartitionFailureBuffer}.
 */
public final class CursorReporter implements HangListener {

    private static final SanitizingLogger LOG = SanitizingLogger.of(CursorWorker.class);

    /** The search for a poison event takes fewer failed lists than this: about three for each fourfold size. */
    private static final int FAILED_LISTS_TO_WARN = 20;

    /** Lists that fail further apart than this have unrelated causes. */
    private static final long FAILED_LISTS_GAP = Duration.ofMinutes(1).toNanos();

    /** The grace of a failure that holds up no other event, and so never becomes current by itself. */
    private static final Duration ENDLESS_GRACE = Duration.ofDays(365);

    private final Attachment attachment;
    private final String child;
    private final int partition;
    private final String label;
    private final CursorContext node;
    private final LongSupplier position;
    private final boolean takesLists;
    private final FailureGrace grace = new FailureGrace();

    private HandlerTimes.@Nullable Meter meter;
    private int failures;
    private boolean namedEvent;
    private volatile boolean hanging;
    private @Nullable UUID lastFailed;

    /** Whether records were settled without a success since the last failure. */
    private boolean progressed;

    /** The lists that have failed since an event last failed alone. */
    private int failedLists;

    private long listFailedAt;
    private boolean advisedMerge;

    /** Creates a reporter. It measures the calls of {@code timed}, if that is given. */
    public CursorReporter(
            Attachment attachment,
            int partition,
            @Nullable ChildRuntime<?> timed,
            CursorContext node,
            LongSupplier position) {
        this.attachment = attachment;
        this.child = attachment.child();
        this.partition = partition;
        this.label = "child=" + child + " partition=" + partition;
        this.node = node;
        this.position = position;
        this.takesLists = timed != null && LazyGenerationProjection.projectionOf(timed.spec()) instanceof CallGrouping;
        if (timed != null) {
            ChildSpec<?> spec = timed.spec();
            HandlerTimes.Kind kind =
                    spec.projection() != null ? HandlerTimes.Kind.PLAIN : HandlerTimes.Kind.TRANSACTIONAL;
            kind = timed.serial() ? HandlerTimes.Kind.SERIAL : kind;
            boolean strictOrder = StrictOrderValidator.optionOf(spec) != null;
            meter = node.handlerTimes()
                    .meter(new HandlerTimes.Source(
                            child, kind, partition, spec.concurrency(), strictOrder, takesLists));
        }
    }

    /** Stores a cause of failure for the status. */
    private void store(String cause, Kind kind, @Nullable FailedEvent event, Duration graceLeft) {
        node.failureBuffer().add(new Failure(new Failed(attachment.no(), partition, cause), kind, event, graceLeft));
    }

    /** A handler can request any pause, but a store cannot hold any time. */
    private static @Nullable FailedEvent describe(
            @Nullable Event event, Duration pause, boolean suspect, boolean holds) {
        Duration retryIn = Duration.ofNanos(AsyncCalls.nanos(pause));
        return event == null
                ? null
                : new FailedEvent(event.entity(), event.type(), event.version(), retryIn, suspect, holds);
    }

    private static String name(@Nullable Event event) {
        return event == null ? "" : " entity=" + event.entity() + " version=" + event.version();
    }

    /** Reports a committed checkpoint. */
    void checkpointed(Checkpoint checkpoint, List<LogRecord> acknowledged) {
        List<Event> events = acknowledged.stream().map(LogRecord::event).toList();
        node.waiterRegistry().applied(child, events);
        if (!events.isEmpty()) {
            node.listener().acknowledged(child, partition, events);
        }
        Counts now = checkpoint.to().counts().minus(checkpoint.from().counts());
        node.listener().delivered(child, partition, now.applied(), now.gated(), now.skipped(), now.filtered());
        if (now.lost() > 0) {
            node.listener().lost(child, partition, now.lost());
        }
    }

    /**
     * Reports a failed attempt that is retried after {@code pause}. Tolerates a cause whose message throws.
     *
     * @param alone whether the record's entity is the only one of the partition that fails
     * @param holds whether the record holds the partition or its tenant
     */
    void failed(
            Outcome failedOutcome,
            String explanation,
            @Nullable LogRecord record,
            Duration pause,
            boolean alone,
            boolean holds) {
        UUID id = record == null ? null : record.event().id();
        // If the last event was parked or discarded, another one's failure is a first failure.
        failures = progressed && !Objects.equals(id, lastFailed) ? 1 : failures + 1;
        lastFailed = id;
        progressed = false;
        Throwable cause = failedOutcome instanceof Outcome.Failed thrown ? thrown.cause() : null;
        boolean suspect = alone && cause != null && FailureKind.of(cause) != FailureKind.LIKELY_OUTAGE;
        Event event = record == null ? null : record.event();
        FailedEvent described = describe(event, pause, suspect && event != null && !event.erased(), holds);
        if (takesLists && event == null && pause.isZero()) {
            // The status MUST NOT show this failure: the events are repeated singly at once, and may all succeed.
            listFailed(failedOutcome);
        } else {
            failedLists = 0;
            // No success can follow while an event holds the partition.
            store(explanation, FailurePolicy.kindOf(failedOutcome), described, holds ? Duration.ZERO : graceLeft());
        }
        // Lists fail before their poison event is known. Their warnings must not displace the one that names it.
        if ((failures == 1 || (takesLists && event != null && !namedEvent)) && !hasWarned(id)) {
            namedEvent = event != null;
            boolean isList = takesLists && event == null;
            warnThrottled(
                    isList ? "failed a list" : "failed a delivery",
                    isList
                            ? "{} position={}{} a list of later events failed and will be tried again; if an event then"
                                    + " fails alone, another warning names it: {}"
                            : "{} position={}{} delivery failed and will be tried again: {}",
                    label,
                    position.getAsLong(),
                    name(event),
                    FailurePolicy.summarize(failedOutcome),
                    cause);
        }
        if (failedOutcome instanceof Outcome.Unknown unknown) {
            node.unknownEventHandler().accept(attachment.declared(), UnknownEvent.of(event, unknown.why()));
        }
        node.listener().failed(child, partition, failures, cause, pause);
    }

    /** Warns once if lists keep failing, and no event is the cause. */
    private void listFailed(Outcome failure) {
        long now = node.platform().nanoTime();
        failedLists = now - listFailedAt < FAILED_LISTS_GAP ? failedLists + 1 : 1;
        listFailedAt = now;
        if (failedLists == FAILED_LISTS_TO_WARN && !advisedMerge) {
            advisedMerge = true;
            LOG.warn(
                    "{} lists keep failing although each of their events succeeds alone, which slows the handler. Merge"
                            + " the events of a list by key before you write them, or lower maxBatch: {}",
                    label,
                    FailurePolicy.summarize(failure));
        }
    }

    /** Reports that a shared transaction was rolled back, and for how long events get a transaction each. */
    void conflicted() {
        warnThrottled(
                "rolled back a shared transaction",
                "{} rolled back a transaction of several events to end a lock conflict, and repeats"
                        + " their calls. Events share no transaction for {} s. If this recurs, {}",
                label,
                SharedTransaction.PAUSE.toSeconds(),
                takesLists
                        ? "set a smaller maxBatch. Below 100 it also limits the transaction, and 1 rules out the conflict"
                        : "declare transactionPerEvent(), or REQUIRES_NEW on a @FanoutHandler");
        node.listener().conflicted(child, partition);
    }

    /** Records a failure of the worker itself, as opposed to the child. The worker's runner logs it and retries. */
    void stepFailed(RuntimeException cause) {
        Outcome failure = Outcome.failed(cause);
        store(FailurePolicy.describe(failure), FailurePolicy.kindOf(failure), null, Duration.ZERO);
    }

    void periodicWorkFailed(Throwable cause, int attempts, Duration pause) {
        store(FailureText.full(cause), FailurePolicy.kindOf(Outcome.failed(cause)), null, Duration.ZERO);
        node.listener().failed(child, partition, attempts, cause, pause);
    }

    /** Reports a call that has not returned despite an interrupt, and so needs an operator. */
    @Override
    public void hangs(Duration elapsed, @Nullable Event event) {
        LOG.warn(
                "{} elapsed={}{} a call of its projection or filter was interrupted and does not return;"
                        + " its events are blocked until it does: find the call in a thread dump, and"
                        + " restart the process if it never will",
                label,
                elapsed,
                name(event));
        String cause = "a call was interrupted and does not return; it has run for " + elapsed;
        hanging = true;
        store(cause, Kind.HANGING, describe(event, Duration.ZERO, true, false), Duration.ZERO);
        node.listener().hanging(child, partition, elapsed);
    }

    @Override
    public void ended(long nanos) {
        if (meter != null) {
            meter.add(nanos);
        }
    }

    /** Reports that a hanging call has returned. */
    @Override
    public void returned(Duration elapsed) {
        hanging = false;
        LOG.warn("{} elapsed={} the call returned, and the partition resumes", label, elapsed);
    }

    /** Reports that a batch was too large to read. */
    void unreadable(int records, Throwable cause) {
        LOG.warn(
                "{} position={}: a batch can't be read, retrying with records={}",
                label,
                position.getAsLong(),
                records,
                cause);
    }

    /** Records that records were settled without a success, as by parking. */
    void progressed() {
        progressed = true;
    }

    /** Records that a call has succeeded, whether or not other entities fail. */
    void succeeded() {
        grace.succeeded(node.platform().nanoTime());
    }

    /** Reports recovery, if an attempt had failed. */
    void recovered() {
        if (failures > 0) {
            LOG.info("{} delivers again after attempts={}", label, failures);
            failures = 0;
        }
    }

    /** Reports that the child did not know a tombstone that it was given as a precaution. */
    void declined(LogRecord tombstone) {
        warnThrottled(
                "declined a tombstone",
                "child={} does not know type={}, and no delivery of the erased entity={} is recorded, so its tombstone is"
                        + " dropped. If the child stores such entities, handle the type and rebuild it; otherwise add a"
                        + " type filter",
                child,
                tombstone.event().type(),
                tombstone.event().entity());
    }

    private boolean hasWarned(@Nullable UUID event) {
        return node.failureBuffer().warnings().hasWarnedInContext(attachment.declared(), event);
    }

    void warnThrottled(String what, String format, @Nullable Object... arguments) {
        node.failureBuffer().warnings().warn(LOG, "child=" + child + " " + what, format, arguments);
    }

    /** Records a failure, and returns for how long the status waits for the next success. */
    Duration graceLeft() {
        return grace.failed(node.platform().nanoTime());
    }

    /** Stores the failed retry of a parked entity, unless that would replace a failure which holds up delivery. */
    void failedAgain(Blocked blocked, Outcome failure) {
        if (!hanging && (failures == 0 || progressed)) {
            store(blocked.cause(), FailurePolicy.kindOf(failure), null, ENDLESS_GRACE);
        }
    }

    /** Reports an entity whose parking is committed. With a limit of attempts, {@link PendingRetries} finds an outage. */
    void parked(LogRecord record, Blocked blocked, Outcome failure, boolean limited) {
        failedLists = 0;
        if (blocked.attempts() > 1 || !hasWarned(record.event().id())) {
            warnThrottled(
                    "parked an entity, see children().parked(..)",
                    "{} parked {} at version={} after attempts={}: {}",
                    label,
                    record.event().entity(),
                    record.event().version(),
                    blocked.attempts(),
                    FailurePolicy.summarize(failure));
        }
        store(blocked.cause(), FailurePolicy.kindOf(failure), null, limited ? ENDLESS_GRACE : graceLeft());
        node.listener().parked(child, partition, record.event(), FailurePolicy.summarize(failure));
        node.waiterRegistry().parked(child, record.event().entity());
    }

    /** Reports an event that is parked for another release. It stores no failure, because the child is not failing. */
    void awaits(Event event, String cause) {
        warnThrottled("parked an entity for another release", "{} parked {}: {}", label, event.entity(), cause);
        node.listener().parked(child, partition, event, cause);
        node.waiterRegistry().parked(child, event.entity());
    }

    /** Reports an event whose fallback's result is stored. */
    void fellBack(Event event, String cause) {
        warnThrottled(
                "ran its fallback",
                "{}{} used up its attempts, and its fallback has run: {}",
                label,
                name(event),
                cause);
        node.listener().fellBack(child, event, cause);
    }

    /** Reports a parked entity that no automatic retry will requeue. */
    void gaveUp(Event event, Outcome failure) {
        node.listener().gaveUp(child, null, event, failure);
    }

    void retryNeeded(long callBegun) {
        node.retryScheduler().parked(attachment, callBegun);
    }

    void retrySucceeded(int earlierRetries) {
        node.retryScheduler().recovered(attachment, earlierRetries);
    }
}
