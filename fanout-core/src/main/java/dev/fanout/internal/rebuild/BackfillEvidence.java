// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.rebuild;

import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.internal.rebuild.PartitionBackfill.BackfillTarget;
import dev.fanout.internal.store.Cursors.Gate;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.Storage;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Finds out whether the child could not apply a backfill's failing events before the rebuild either. That must hold for the whole
 * <em>run</em> of failures since the last success. An earlier filter also leaves events unapplied, so the run must have lasted a
 * minute, unless the child had applied other events of the same type.
 *
 * <p>Only {@link #onOutcome} is called on other threads.
 */
final class BackfillEvidence {

    private static final int SAMPLES_PER_PAGE = 64;
    private static final int MAX_SAMPLES = 1_024;

    private static final Duration MIN_RUN = Duration.ofMinutes(1);

    private record Sample(long version, String type, Instant occurredAt) {}

    private final Storage<?> store;
    private final BackfillTarget target;
    private final AtomicBoolean runEnded = new AtomicBoolean(true);

    /** The newest event that was read, for some entities. */
    private final Map<Long, Sample> samples = new HashMap<>();

    private final Set<String> receivedTypes = new HashSet<>();
    private final long minRunNanos;
    private long runBegan;
    private boolean hasNewSamples;
    private Instant receivedSince = Instant.MAX;
    private boolean runFailedBefore;

    BackfillEvidence(Storage<?> store, BackfillTarget target, Duration undecidedFor) {
        this.minRunNanos = (undecidedFor.compareTo(MIN_RUN) < 0 ? undecidedFor : MIN_RUN).toNanos();
        this.store = store;
        this.target = target;
    }

    void onPage(List<LogRecord> page) {
        hasNewSamples = true;
        int limit = Math.min(MAX_SAMPLES, samples.size() + SAMPLES_PER_PAGE);
        for (LogRecord record : page) {
            if (samples.size() < limit || samples.containsKey(record.entityNo())) {
                Event event = record.event();
                samples.put(record.entityNo(), new Sample(event.version(), event.type(), event.occurredAt()));
            }
        }
    }

    void onOutcome(Outcome outcome) {
        runEnded.compareAndSet(false, outcome instanceof Outcome.Done);
    }

    /** Records a failure that is not transient, and returns whether it points to the event. */
    boolean blames(LogRecord record) {
        long now = store.platform().nanoTime();
        if (runEnded.getAndSet(false)) {
            runFailedBefore = true;
            runBegan = now;
        }
        runFailedBefore = runFailedBefore && failedBefore(record);
        return runFailedBefore
                && (now - runBegan >= minRunNanos
                        || target.attachment().isCopy()
                        || receivedTypes.contains(record.event().type()));
    }

    /**
     * A rebuild in place has deleted the parked events, but keeps the former gates. A child that started late lacks gates
     * too, so it MUST have received an earlier event.
     */
    private boolean failedBefore(LogRecord record) {
        Event event = record.event();
        if (target.attachment().isCopy()) {
            Gate gate = store.cursors().gate(target.serving(), event.entity());
            return gate.parked() && gate.version() < event.version();
        }
        Set<Long> entities = new HashSet<>(hasNewSamples ? samples.keySet() : Set.of());
        entities.add(record.entityNo());
        Map<Long, Long> gates = store.cursors()
                .earlier(target.attachment(), target.partition().partition(), entities)
                .versions();
        hasNewSamples = false;
        samples.forEach((entity, sample) -> {
            if (gates.getOrDefault(entity, 0L) == sample.version()) {
                receivedTypes.add(sample.type());
                receivedSince = sample.occurredAt().isBefore(receivedSince) ? sample.occurredAt() : receivedSince;
            }
        });
        long gate = gates.getOrDefault(record.entityNo(), 0L);
        return gate > 0 ? gate < event.version() : !receivedSince.isAfter(event.occurredAt());
    }
}
