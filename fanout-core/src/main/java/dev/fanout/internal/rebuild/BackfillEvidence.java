// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.rebuild;

import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.Rebuild;
import dev.fanout.internal.failure.FailurePolicy;
import dev.fanout.internal.failure.PoisonEvidence;
import dev.fanout.internal.rebuild.PartitionBackfill.BackfillTarget;
import dev.fanout.internal.upcast.Upcasters;
import dev.fanout.spi.Cursors.Gate;
import dev.fanout.spi.LogRecord;
import dev.fanout.spi.Store;
import dev.fanout.spi.internal.FailureFacts;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Judges the <em>run</em> of failures since a backfill's last success. A failure points to its event in three cases:
 *
 * <ul>
 *   <li>The exception is one of invalid data or a bug, and the rebuild has applied other events.
 *   <li>The child could not apply any event of the run before the rebuild either.
 *   <li>The whole run has one type or one version, which fails for several entities and has never succeeded. An outage would
 *       have had to begin exactly at the first such event.
 * </ul>
 *
 * <p>A short outage can look like each of these, so the run must have lasted a minute. The exception is the second case, if
 * the child had applied other events of the same type, so that an earlier filter does not explain it.
 *
 * <p>Only {@link #onOutcome} is called on other threads.
 */
final class BackfillEvidence implements PoisonEvidence {

    /** Limits the memory if types are generated. Further types and versions are no evidence. */
    private static final int MAX_TRAITS = 4_096;

    private static final int SAMPLES_PER_PAGE = 64;
    private static final int MAX_SAMPLES = 1_024;

    private static final Duration MIN_RUN = Duration.ofMinutes(1);

    private record Sample(long version, String type, Instant occurredAt) {}

    private final Store<?> store;
    private final BackfillTarget target;
    private final Upcasters upcasters;
    private final Set<String> appliedTypes = ConcurrentHashMap.newKeySet();
    private final AtomicLong highestApplied = new AtomicLong();
    private final AtomicBoolean runEnded = new AtomicBoolean(true);

    /** The number of failed events by <em>trait</em>: a type or a version. */
    private final Map<Object, Integer> failedEvents = new HashMap<>();

    private final Set<Object> traitsOfRun = new HashSet<>();

    /** The newest event that was read, for some entities. */
    private final Map<Long, Sample> samples = new HashMap<>();

    private final Set<String> receivedTypes = new HashSet<>();
    private final long minRunNanos;
    private long runBegan;
    private boolean hasNewSamples;
    private Instant receivedSince = Instant.MAX;
    private boolean runFailedBefore;
    private boolean hasApplied;

    BackfillEvidence(Store<?> store, BackfillTarget target, Upcasters upcasters, Duration undecidedFor) {
        this.minRunNanos = (undecidedFor.compareTo(MIN_RUN) < 0 ? undecidedFor : MIN_RUN).toNanos();
        this.store = store;
        this.target = target;
        this.upcasters = upcasters;
    }

    void onPage(List<LogRecord> page) {
        hasNewSamples = true;
        int limit = Math.min(MAX_SAMPLES, samples.size() + SAMPLES_PER_PAGE);
        for (LogRecord record : page) {
            if (samples.size() < limit || samples.containsKey(record.entityNo())) {
                samples.put(
                        record.entityNo(),
                        new Sample(
                                record.event().version(),
                                record.event().type(),
                                record.event().occurredAt()));
            }
        }
    }

    void onOutcome(Event event, Outcome outcome) {
        if (outcome instanceof Outcome.Done) {
            if (appliedTypes.size() < MAX_TRAITS) {
                appliedTypes.add(event.type());
            }
            highestApplied.accumulateAndGet(event.version(), Math::max);
            runEnded.set(true);
        }
    }

    @Override
    public boolean blames(LogRecord record, Outcome failure, int attempts) {
        long now = store.platform().nanoTime();
        Set<Object> traits =
                Set.of(upcasters.finalType(record.event()), record.event().version());
        if (attempts == 1 && failedEvents.size() < MAX_TRAITS) {
            traits.forEach(trait -> failedEvents.merge(trait, 1, Integer::sum));
        }
        if (runEnded.getAndSet(false)) {
            traitsOfRun.addAll(traits);
            runFailedBefore = true;
            runBegan = now;
        }
        traitsOfRun.retainAll(traits);
        runFailedBefore = runFailedBefore && failedBefore(record);
        if (now - runBegan < minRunNanos) {
            return runFailedBefore
                    && (target.attachment().isCopy()
                            || receivedTypes.contains(record.event().type()));
        }
        return runFailedBefore
                || (FailurePolicy.kindOf(failure) == FailureFacts.Kind.HANDLER && hasApplied())
                || (traitsOfRun.stream().anyMatch(this::alwaysFails) && !couldSwitchWithout(record));
    }

    private boolean alwaysFails(Object trait) {
        boolean neverApplied = trait instanceof Long version
                ? version > highestApplied.get()
                : appliedTypes.size() < MAX_TRAITS && !appliedTypes.contains(trait);
        return neverApplied && highestApplied.get() > 0 && failedEvents.getOrDefault(trait, 0) > 1;
    }

    /** A parked event blocks the switch only if the serving generation has applied it. */
    private boolean couldSwitchWithout(LogRecord record) {
        return target.rebuild().form() == Rebuild.Form.BESIDE
                && servingGate(record).version() < record.event().version();
    }

    /** The store knows the successes of other partitions and of earlier owners. */
    private boolean hasApplied() {
        hasApplied = hasApplied
                || highestApplied.get() > 0
                || store.history()
                                .rebuild(target.rebuild())
                                .map(Rebuild::applied)
                                .orElse(0L)
                        > 0
                || store.cursors().gates(target.attachment(), samples.keySet()).values().stream()
                        .anyMatch(gate -> gate.version() > 0);
        return hasApplied;
    }

    /**
     * A rebuild in place has deleted the parked events, but keeps the former gates. A child that started late lacks gates
     * too, so it MUST have received an earlier event.
     */
    private boolean failedBefore(LogRecord record) {
        Event event = record.event();
        if (target.attachment().isCopy()) {
            Gate gate = servingGate(record);
            return gate.parked() && gate.version() < event.version();
        }
        long gate = formerGates(Set.of(record.entityNo())).getOrDefault(record.entityNo(), 0L);
        if (hasNewSamples) {
            Map<Long, Long> gates = formerGates(samples.keySet());
            samples.forEach((entity, sample) -> {
                if (gates.getOrDefault(entity, 0L) == sample.version()) {
                    receivedTypes.add(sample.type());
                    receivedSince = sample.occurredAt().isBefore(receivedSince) ? sample.occurredAt() : receivedSince;
                }
            });
            hasNewSamples = false;
        }
        return gate > 0 ? gate < event.version() : !receivedSince.isAfter(event.occurredAt());
    }

    private Gate servingGate(LogRecord record) {
        return store.cursors().gate(target.serving(), record.event().entity());
    }

    private Map<Long, Long> formerGates(Set<Long> entities) {
        return store.cursors()
                .earlier(target.attachment(), target.partition().partition(), entities)
                .versions();
    }
}
