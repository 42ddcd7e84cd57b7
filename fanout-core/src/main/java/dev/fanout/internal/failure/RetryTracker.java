// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.failure;

import dev.fanout.EntityRef;
import dev.fanout.Outcome;
import dev.fanout.Settings;
import dev.fanout.internal.failure.FailureState.Fact;
import dev.fanout.internal.runtime.AsyncCalls;
import dev.fanout.internal.runtime.Backoff;
import dev.fanout.internal.store.Erasures;
import dev.fanout.internal.store.LogRecord;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the failing entities of a partition. Each is retried with backoff until it succeeds or is poison by the
 * {@link PoisonRule}. An event that {@linkplain #holdTenant holds its tenant} does so for as long as it is tracked here, so a success,
 * a discard, an erasure and an expiry all end the hold. Thread-safe. Callers hold their own locks, so this class MUST NOT call code that takes one.
 */
public final class RetryTracker {

    private static final long MAX_OVERDUE = Duration.ofSeconds(5).toNanos();

    private final ChildHealth childHealth;
    private final Settings settings;
    private final Backoff backoff;
    private final FailurePolicy policy;
    private final Map<Long, RetryState> failing = new HashMap<>();

    /** The position of the first event that holds each tenant; null if {@link #failing} has changed since it was computed. */
    private @Nullable Map<String, Long> heldTenants;

    /** MUST reference neither the record nor the exception: in an outage ever more entities fail. */
    private static final class RetryState {
        private final long firstFailedAt;
        private final long firstFailure;
        private long firstFailedCall = Long.MAX_VALUE;
        private long position;
        private long version;
        private boolean erased;
        private @Nullable String heldTenant;
        private int attempts;
        private int countedFailures;
        private long retryAt;
        private long earliestRetryAt;
        private long recoveries;
        private FailureState last = new FailureState(0, 0, Set.of());

        /** The child's successes at the last failure, and whether there were none since the failure before. */
        private long successes = -1;

        private boolean inOutage;

        RetryState(long now, long firstFailure) {
            this.firstFailedAt = now;
            this.firstFailure = firstFailure;
        }
    }

    public RetryTracker(ChildHealth childHealth, Settings settings, Backoff backoff, FailurePolicy policy) {
        this.childHealth = childHealth;
        this.settings = settings;
        this.backoff = backoff;
        this.policy = policy;
    }

    /** Records a failure, and returns the attempts so far. */
    public synchronized int failed(LogRecord record, Outcome failure, long now) {
        // For a latest-only child, the failing event may change between attempts.
        RetryState state = failing.computeIfAbsent(
                record.entityNo(), first -> new RetryState(now, childHealth.nextFailureSequence()));
        state.position = record.position();
        state.version = record.event().version();
        state.erased = Erasures.covers(record.event());
        state.heldTenant = null;
        heldTenants = null;
        state.attempts++;
        childHealth.failed(record.entityNo());
        state.last = policy.stateOf(failure, state.attempts, state.countedFailures)
                .with(Fact.OTHERS_SUCCEED, childHealth.classify(state.firstFailure) == FailureVerdict.COUNTED);
        boolean counts = PoisonRule.PROJECTION.counts(state.last);
        state.countedFailures += counts ? 1 : 0;
        state.inOutage = state.successes == childHealth.successes();
        state.successes = childHealth.successes();
        state.retryAt = now
                + backoff.delay(counts ? state.countedFailures + 1 : state.attempts)
                        .toNanos();
        state.earliestRetryAt = now + AsyncCalls.nanos(settings.retryBackoff());
        state.recoveries = childHealth.recoveries();
        return state.attempts;
    }

    /** Lets the failure that was just recorded hold the later events of its tenant. The caller MUST NOT park the entity. */
    public synchronized void holdTenant(LogRecord record) {
        Objects.requireNonNull(failing.get(record.entityNo())).heldTenant =
                record.event().entity().tenant();
        heldTenants = null;
    }

    public synchronized boolean holdsTenants() {
        return !heldTenants().isEmpty();
    }

    /** Returns whether an earlier event holds the tenant. */
    public synchronized boolean holdsTenant(String tenant, long position) {
        return heldTenants().getOrDefault(tenant, Long.MAX_VALUE) < position;
    }

    /** Returns whether an event must wait for a held tenant. The default tenant may own shared entities, so it waits for any. */
    public synchronized boolean holdsBack(String tenant, long position) {
        return (tenant.equals(EntityRef.DEFAULT_TENANT) && holdsTenants())
                ? Collections.min(heldTenants().values()) < position
                : holdsTenant(tenant, position);
    }

    private Map<String, Long> heldTenants() {
        if (heldTenants != null) {
            return heldTenants;
        }
        Map<String, Long> first = new HashMap<>();
        for (RetryState state : failing.values()) {
            if (state.heldTenant != null) {
                first.merge(state.heldTenant, state.position, Math::min);
            }
        }
        heldTenants = first;
        return first;
    }

    public ChildHealth health() {
        return childHealth;
    }

    public FailurePolicy policy() {
        return policy;
    }

    /** Records that an entity succeeded, in a call that began when {@link ChildHealth#failureSequence()} was {@code sequenceAtStart}. */
    public synchronized void succeeded(long entity, long sequenceAtStart) {
        childHealth.succeeded(sequenceAtStart);
        if (failing.remove(entity) != null) {
            heldTenants = null;
        }
    }

    /** Stops tracking an entity without recording a success. */
    public synchronized void drop(long entity) {
        if (failing.remove(entity) != null) {
            heldTenants = null;
            childHealth.dropped(entity);
        }
    }

    /** Ends an entity's backoff, if it is failing. */
    public synchronized void makeDue(long entity, long now) {
        RetryState state = failing.get(entity);
        if (state != null && state.retryAt - now > 0) {
            state.retryAt = now;
        }
    }

    /** Drops the entities whose failed event the cursor has passed, because it has expired. */
    public synchronized void dropBefore(long position) {
        List.copyOf(failing.entrySet()).stream()
                .filter(entry -> entry.getValue().position < position)
                .forEach(entry -> drop(entry.getKey()));
    }

    /**
     * Removes an entity if it should be parked, and returns whether it did.
     *
     * @param noOtherTraffic whether there is nothing else to deliver, so that nothing else can succeed
     */
    public synchronized boolean takeIfPoison(long entity, long now, boolean noOtherTraffic) {
        return takeIfPoison(entity, now, noOtherTraffic, false);
    }

    /** Also considers whether the entity {@linkplain Fact#HOLDS_BARRIER holds up a repartition}. */
    public synchronized boolean takeIfPoison(long entity, long now, boolean noOtherTraffic, boolean holdsBarrier) {
        RetryState state = failing.get(entity);
        if (state == null) {
            return false;
        }
        boolean mayBeBehind = state.last.has(Fact.AUTOMATIC) && !childHealth.hasRecoveredSince(now - MAX_OVERDUE);
        boolean isOld = now - state.firstFailedAt >= settings.undecidedFor().toNanos();
        FailureState known = state.last
                .with(Fact.SUCCESS_SINCE_FIRST, childHealth.hasSucceededSince(state.firstFailure))
                .with(Fact.RETRIES_BEHIND, mayBeBehind && isBacklogged(now))
                .with(Fact.HOLDS_BARRIER, holdsBarrier)
                .with(Fact.QUIET_TOO_LONG, noOtherTraffic && isOld);
        boolean poison = PoisonRule.PROJECTION.judge(known, settings.attempts()) == FailureVerdict.POISON;
        if (poison) {
            drop(entity);
        }
        return poison;
    }

    /**
     * Returns whether retries fall behind in a partial outage. Entities would then wait for their attempts for ever longer,
     * and hold the cursor back, and the next owner would take their retries for first attempts.
     */
    private boolean isBacklogged(long now) {
        long successes = childHealth.successes();
        return failing.values().stream()
                        .filter(state -> state.successes != successes && now - state.retryAt > MAX_OVERDUE)
                        .limit(2)
                        .count()
                == 2;
    }

    /**
     * The first success after an outage ends the backoffs that have grown during it. In a partial outage, a successful retry
     * does that for the entities that are retried automatically, and so lose nothing by using up their attempts.
     */
    private long dueIn(RetryState state, long now) {
        boolean hasRecovered = (state.inOutage && childHealth.successes() != state.successes)
                || (state.last.has(Fact.AUTOMATIC) && childHealth.recoveries() != state.recoveries);
        return Math.min(state.retryAt - now, hasRecovered ? state.earliestRetryAt - now : Long.MAX_VALUE);
    }

    /** Adds what a rebuild knows to the failure that was just recorded, whose call has the {@code failedSequence}. */
    public synchronized void failedInHistory(long entity, long failedSequence, boolean failedBefore) {
        RetryState state = Objects.requireNonNull(failing.get(entity));
        state.firstFailedCall = Math.min(state.firstFailedCall, failedSequence);
        boolean passed = childHealth.hasSucceededSince(state.firstFailedCall);
        state.last = state.last.with(Fact.BLAMED_IN_REBUILD, failedBefore || passed);
    }

    /** Returns whether an entity has failed again, and nothing has succeeded since. */
    public synchronized boolean needsSuccess() {
        long successes = childHealth.successes();
        return failing.values().stream().anyMatch(state -> state.attempts > 1 && state.successes == successes);
    }

    /** Returns the entities whose retry is due, longest overdue first. */
    public synchronized List<Long> due(long now) {
        return failing.entrySet().stream()
                .filter(entry -> dueIn(entry.getValue(), now) <= 0)
                .sorted(Comparator.comparingLong(entry -> entry.getValue().retryAt - now))
                .map(Map.Entry::getKey)
                .toList();
    }

    /** Returns the entities whose backoff has not expired. */
    public synchronized Set<Long> inBackoff(long now) {
        return failing.entrySet().stream()
                .filter(entry -> dueIn(entry.getValue(), now) > 0)
                .map(Map.Entry::getKey)
                .collect(Collectors.toSet());
    }

    /** Returns the time until the next backoff expires. MUST ignore expired ones, or a caller that has no room would spin. */
    public synchronized Optional<Duration> nextRetryIn(long now) {
        return failing.values().stream()
                .map(state -> dueIn(state, now))
                .filter(left -> left > 0)
                .min(Long::compare)
                .map(Duration::ofNanos);
    }

    /** Returns the number of an entity's failed attempts; 0 if it is not failing. */
    public synchronized int attempts(long entity) {
        RetryState state = failing.get(entity);
        return state == null ? 0 : state.attempts;
    }

    /** Returns whether this version of an entity has failed last. */
    public synchronized boolean hasFailed(long entity, long version) {
        RetryState state = failing.get(entity);
        return state != null && state.version == version;
    }

    /** Returns the version that failed last for each entity, unless that event was already erased. */
    public synchronized Map<Long, Long> failedVersions() {
        return failing.entrySet().stream()
                .filter(entry -> !entry.getValue().erased)
                .collect(Collectors.toMap(Map.Entry::getKey, entry -> entry.getValue().version));
    }

    /** Returns the number of failing entities. */
    public synchronized int size() {
        return failing.size();
    }

    public synchronized void clear() {
        failing.clear();
        heldTenants = null;
    }
}
