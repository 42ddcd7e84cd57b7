// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.queue;

import dev.fanout.Outcome;
import dev.fanout.internal.failure.FailurePolicy;
import dev.fanout.internal.failure.PoisonRule;
import dev.fanout.internal.failure.RetryTracker;
import dev.fanout.internal.runtime.NextStep;
import dev.fanout.internal.store.Blocks.Block;
import dev.fanout.internal.store.LogRecord;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Tracks the failures of one instance's filter function in one partition. Applies {@link
 * PoisonRule#PROJECTION} independently of other instances.
 *
 * <p>States of an entity: flowing → blocked (its events are stored and retried with backoff) → flowing, or parked until
 * requeued or discarded. A requeue, whether automatic or manual, allows one call. If the function fails for one entity after another, an outage is suspected and the whole
 * instance waits at its log position. Each retry then advances a few entities, in case those were poison after all.
 */
final class FilterRetryState {

    /** An outage is suspected after this many consecutive failures, or after {@link #MAX_FAILING_NANOS} spent in them. */
    private static final int MAX_CONSECUTIVE_FAILURES = 16;

    private static final long MAX_FAILING_NANOS = Duration.ofSeconds(1).toNanos();

    /** Caps the blocked entities, because each is kept in memory. */
    private static final int MAX_BLOCKED = 10_000;

    /** A retry waits this multiple of the failed attempt's duration, because all instances share the thread. */
    private static final int PAUSE_FACTOR = 4;

    private final RetryTracker retryTracker;
    private final Set<Long> failing = new LinkedHashSet<>();
    private final Set<Long> parked = new HashSet<>();

    /** The stored attempts of the entities that were parked, and get one call. */
    private final Map<Long, Integer> requeued = new HashMap<>();

    private int consecutiveFailures;
    private long failingNanos;
    private int outages;
    private long pausedUntil;

    FilterRetryState(RetryTracker retryTracker, long now) {
        this.retryTracker = retryTracker;
        this.pausedUntil = now;
    }

    boolean blocks(long entity) {
        return failing.contains(entity) || parked.contains(entity);
    }

    void succeeded(long entity) {
        retryTracker.succeeded(entity, retryTracker.health().failureSequence());
        consecutiveFailures = 0;
        failingNanos = 0;
        outages = 0;
    }

    /** Returns whether the next failing entity should stop the whole instance. */
    boolean suspectsOutage() {
        return consecutiveFailures >= MAX_CONSECUTIVE_FAILURES
                || failingNanos > MAX_FAILING_NANOS
                || failing.size() + parked.size() >= MAX_BLOCKED;
    }

    /** Records that the whole instance stops. Returns how often it has stopped since the last success. */
    int outageBegan() {
        consecutiveFailures = 0;
        failingNanos = 0;
        return ++outages;
    }

    /**
     * Records an entity's first failure. Never parks it, because the store may show that the instance already has the
     * event.
     */
    Block failed(long instance, LogRecord record, Outcome failure, long begun, long now) {
        consecutiveFailures++;
        failingNanos += now - begun;
        return new Block(
                instance,
                record.entityNo(),
                retryTracker.failed(record, failure, now),
                false,
                FailurePolicy.describe(failure));
    }

    /** Records a failed retry of an undecided event, and parks the entity if it is poison. */
    Block failedAgain(long instance, LogRecord record, Outcome failure, long begun, long now) {
        pausedUntil = now + PAUSE_FACTOR * (now - begun);
        Integer earlier = requeued.get(record.entityNo());
        int attempts = earlier != null ? earlier + 1 : retryTracker.failed(record, failure, now);
        boolean isPoison = earlier != null || retryTracker.takeIfPoison(record.entityNo(), now, failing.size() == 1);
        return new Block(instance, record.entityNo(), attempts, isPoison, FailurePolicy.describe(failure));
    }

    /** Suspends retries until the given time. */
    void pauseUntil(long until) {
        pausedUntil = until;
    }

    /** Returns the entities due for a retry, least recently tried first. */
    List<Long> due(long now) {
        Set<Long> waiting = retryTracker.inBackoff(now);
        return pausedUntil - now > 0
                ? List.of()
                : failing.stream().filter(one -> !waiting.contains(one)).toList();
    }

    /** Returns all blocked entities, including parked ones. */
    List<Long> all() {
        return Stream.concat(failing.stream(), parked.stream()).toList();
    }

    /**
     * Returns when to check again if nothing is due. Polls while entities are parked, to find requeue and discard
     * requests.
     */
    NextStep nextStep(long now, Duration pollInterval) {
        Optional<Duration> retry = pausedUntil - now > 0
                ? Optional.of(Duration.ofNanos(pausedUntil - now))
                : retryTracker.nextRetryIn(now);
        return retry.map(NextStep::after)
                .orElse(NextStep.ON_SIGNAL)
                .orSooner(parked.isEmpty() ? NextStep.ON_SIGNAL : NextStep.after(pollInterval));
    }

    /** Caches a stored block. */
    void stored(Block block) {
        failing.remove(block.entityNo());
        (block.parked() ? parked : failing).add(block.entityNo());
        requeued.compute(block.entityNo(), (entity, any) -> block.requeued() ? block.attempts() : null);
    }

    /** Removes a block that has ended. */
    void freed(long entity) {
        failing.remove(entity);
        parked.remove(entity);
        requeued.remove(entity);
        retryTracker.drop(entity);
    }

    /** Drops the cached blocks, and keeps the failure counts. */
    void clearBlocks() {
        failing.clear();
        parked.clear();
        requeued.clear();
    }

    boolean isEmpty() {
        return failing.isEmpty() && parked.isEmpty();
    }
}
