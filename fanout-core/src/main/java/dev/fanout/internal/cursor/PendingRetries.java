// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cursor;

import dev.fanout.Outcome;
import dev.fanout.internal.delivery.OwnedPartition;
import dev.fanout.internal.dispatch.Call;
import dev.fanout.internal.dispatch.Slot;
import dev.fanout.internal.failure.ChildHealth;
import dev.fanout.internal.failure.FailurePolicy;
import dev.fanout.internal.failure.RetryTracker;
import dev.fanout.internal.problem.ProblemKind;
import dev.fanout.internal.runtime.Backoff;
import dev.fanout.internal.runtime.Deadline;
import dev.fanout.internal.runtime.NextStep;
import dev.fanout.internal.runtime.SanitizingLogger;
import dev.fanout.internal.store.Erasures;
import dev.fanout.internal.store.LogRecord;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Knows what waits for another attempt: single entities in their backoff, or the whole partition in a <em>pause</em>. */
final class PendingRetries {

    private static final SanitizingLogger LOG = SanitizingLogger.of(CursorWorker.class);

    private static final String UNDECIDED =
            "The rebuild cannot tell poison events from an outage, because no later event"
                    + " succeeds. Restore the store, fix the handler, or let it return Outcome.park for these events.";

    /** A join's event is suspect, and the status shows an error, once it has held others this often. */
    private static final int HELD_ATTEMPTS = 5;

    private final OwnedPartition partition;
    private final RetryTracker tracker;
    private final FailurePolicy policy;
    private final String child;
    private final Backoff backoff;
    private final CursorReporter reporter;
    private final Predicate<LogRecord> failedBefore;

    /** The version of the event that caused the last pause, by entity. At most one entry. */
    private Map<Long, Long> pausedBy = Map.of();

    private @Nullable Deadline pause;
    private long resolvedAt = -1;
    private int pauses;
    private long seenSettled;
    private long seenAcknowledged;
    private long seenSuccesses;

    PendingRetries(
            OwnedPartition partition,
            RetryTracker tracker,
            Backoff backoff,
            CursorReporter reporter,
            Predicate<LogRecord> failedBefore) {
        this.failedBefore = failedBefore;
        this.partition = partition;
        this.tracker = tracker;
        this.policy = tracker.policy();
        this.child = partition.attachment().child();
        this.backoff = backoff;
        this.reporter = reporter;
    }

    /**
     * Counts a failed attempt. Returns the number of attempts if the event is poison, and otherwise starts its backoff.
     *
     * @param blamed the result of {@link #failedBefore}
     * @param ready the number of other entities that are ready
     * @param sealed whether a repartition waits for this partition
     */
    OptionalInt countFailure(Call call, Slot culprit, Outcome failure, boolean blamed, int ready, boolean sealed) {
        long now = partition.now();
        int attempts = tracker.failed(culprit.record(), failure, now);
        boolean suspect = mayBePoisonInHistory(failure);
        long entity = culprit.record().entityNo();
        if (suspect) {
            tracker.failedInHistory(entity, call.failedSequence(), blamed);
        }
        // With little traffic, nothing else can succeed to rule out an outage.
        // A new generation can wait, and must not go live by parking what an outage has rejected.
        int few = partition.attachment().isCopy() ? 1 : ChildHealth.MAX_POISON_ENTITIES;
        boolean isQuiet =
                tracker.size() + ready <= few && (suspect || tracker.health().isSingleFailure());
        boolean poison = tracker.takeIfPoison(entity, now, isQuiet, sealed && ready == 0);
        return poison ? OptionalInt.of(attempts) : OptionalInt.empty();
    }

    /** Reports the outage of a handler with {@code maxAttempts}. It parks each failed event, so no backlog shows one. */
    void recordParkedFailure(LogRecord record, Outcome failure) {
        int poison = policy.suggestsOutage(failure) ? 1 : ChildHealth.MAX_POISON_ENTITIES;
        boolean isDown = !policy.isPermanent(failure) && tracker.health().failed(record.entityNo()) > poison;
        if (reporter.graceLeft().isZero() && isDown) {
            // MUST match read-problems.sql, which hides the report. The status shows a current failure instead.
            var outage =
                    ProblemKind.STORE_DOWN.problem(child, child + " is failing", "every call fails", "Fix the cause.");
            partition.storage().lag().report(outage, ProblemKind.UNTIL_RESOLVED);
            resolvedAt = -1;
        }
    }

    /** Returns whether this is a rebuild's failure whose exception does not point to an outage. */
    boolean mayBePoisonInHistory(Outcome failure) {
        return partition.readsHistory() && !policy.suggestsOutage(failure);
    }

    /** Returns whether a rebuild's event failed before it too. MUST NOT throw: the caller has yet to release the call. */
    boolean failedBefore(LogRecord record, Outcome failure) {
        try {
            return mayBePoisonInHistory(failure) && failedBefore.test(record);
        } catch (RuntimeException unavailable) {
            LOG.debug("child={} judges a failure at its next attempt", child, unavailable);
            return false;
        }
    }

    /** Reports a failure that is retried after its entity's backoff, or at once if it blames no record. */
    void report(Outcome failure, @Nullable LogRecord record) {
        Duration wait = record == null ? Duration.ZERO : nextRetryIn().orElse(Duration.ZERO);
        String cause = policy.explain(failure);
        if (mayBePoisonInHistory(failure) && tracker.needsSuccess()) {
            // The first line stays the summary.
            cause = cause.replaceFirst("(?m)$", "\n" + UNDECIDED);
        }
        reporter.failed(failure, cause, record, wait, tracker.size() == 1, false);
    }

    Optional<Duration> nextRetryIn() {
        return tracker.nextRetryIn(partition.now());
    }

    /** Pauses the partition and reports why. A signal does not end the pause. */
    NextStep pause(Outcome failure, @Nullable LogRecord record) {
        pausedBy = record == null || Erasures.covers(record.event())
                ? Map.of()
                : Map.of(record.entityNo(), record.event().version());
        Duration length = extendPause(failure, ++pauses);
        reporter.failed(failure, policy.explain(failure), record, length, false, false);
        return NextStep.after(length);
    }

    /** Pauses a partition that an event holds. Records that the filter settles meanwhile do not reset the backoff. */
    void hold(Outcome failure, LogRecord record, int attempts, boolean byJoin) {
        pauses = attempts;
        // A tombstone too, or no operator could release the partition.
        pausedBy = Map.of(record.entityNo(), record.event().version());
        Duration length = extendPause(failure, attempts);
        reporter.failed(failure, policy.explain(failure), record, length, byJoin && isSuspect(failure, attempts), true);
    }

    /** Starts the backoff of an event that holds its tenant, and so is never poison. */
    void holdTenant(Outcome failure, LogRecord record) {
        int attempts = tracker.failed(record, failure, partition.now());
        tracker.holdTenant(record);
        Duration wait = nextRetryIn().orElse(Duration.ZERO);
        reporter.failed(failure, policy.explain(failure), record, wait, isSuspect(failure, attempts), true);
    }

    /** A failure of the database says nothing about the event. */
    private boolean isSuspect(Outcome failure, int attempts) {
        return attempts >= HELD_ATTEMPTS && policy.databaseState(failure) == null;
    }

    /** Calls that overlap count as one attempt, and the pause that ends last applies. */
    void pauseAfterCall(Outcome failure, @Nullable LogRecord record) {
        if (remainingPause().isZero()) {
            pause(failure, record);
        } else {
            extendPause(failure, Math.max(1, pauses));
        }
    }

    /** Pauses for at least the returned time: what the projection requested, or else the backoff for this attempt. */
    Duration extendPause(Outcome failure, int attempt) {
        Duration length = failure instanceof Outcome.Retry retry ? FailurePolicy.pause(retry) : backoff.delay(attempt);
        if (length.compareTo(remainingPause()) > 0) {
            pause = new Deadline(partition.now(), length);
        }
        return length;
    }

    Duration remainingPause() {
        return pause == null ? Duration.ZERO : pause.remaining(partition.now());
    }

    /** Resets the backoff of pauses if more records are settled. Returns whether that is so, and no entity fails. */
    boolean recordProgress(long settled) {
        boolean progressed = settled != seenSettled;
        seenSettled = settled;
        pauses = progressed ? 0 : pauses;
        return progressed && tracker.size() == 0;
    }

    /** Returns whether calls have acknowledged more events, and no entity fails. */
    boolean recordSuccesses(long acknowledged) {
        boolean succeeded = acknowledged != seenAcknowledged;
        seenAcknowledged = acknowledged;
        // A skipped event is acknowledged too, but does not show that the target is up.
        if (succeeded && tracker.health().successes() != seenSuccesses) {
            seenSuccesses = tracker.health().successes();
            reporter.succeeded();
            // An earlier owner, or another partition that has failed since, may have reported an outage.
            if (policy.limit().isDeclared() && tracker.health().failureSequence() != resolvedAt) {
                partition.storage().lag().resolve(ProblemKind.STORE_DOWN.id(), child);
                resolvedAt = tracker.health().failureSequence();
            }
        }
        return succeeded && tracker.size() == 0;
    }

    /** Returns whether an event has failed and waits for its retry, alone or with the whole partition. */
    boolean contains(long entity, long version) {
        return tracker.hasFailed(entity, version) || pausedBy.equals(Map.of(entity, version));
    }

    /** Ends the backoff and the pause that an entity has caused. */
    void end(long entity) {
        tracker.drop(entity);
        if (pausedBy.containsKey(entity)) {
            pausedBy = Map.of();
            pause = null;
        }
    }

    /** Makes an entity's retry due, and ends the pause. The attempts stay counted, so another failure backs off as before. */
    void retryNow(long entity) {
        tracker.makeDue(entity, partition.now());
        pause = null;
    }

    /** Ends the retries of erased events, so that their tombstones do not wait. */
    void endErased() {
        Map<Long, Long> failed = new HashMap<>(tracker.failedVersions());
        failed.putAll(pausedBy);
        if (!failed.isEmpty()) {
            partition.storage().erasures().erasedVersions(failed.keySet()).forEach((entity, erased) -> {
                if (failed.getOrDefault(entity, erased) < erased) {
                    end(entity);
                }
            });
        }
    }
}
