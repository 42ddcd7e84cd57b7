// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.delivery;

import dev.fanout.Outcome;
import dev.fanout.Settings;
import dev.fanout.internal.log.MemoryBudget;
import dev.fanout.internal.runtime.Backoff;
import dev.fanout.internal.runtime.NextStep;
import dev.fanout.internal.runtime.OutageSigns;
import dev.fanout.spi.Cursors.Blocked;
import dev.fanout.spi.LogRecord;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The entities of a child's partition whose event keeps failing, and how long each is left alone. Tells a broken event from
 * a broken store: an event is at fault if it failed again although others of the child succeeded since it first did.
 *
 * <p>States of an entity: flowing → held (tried again after pauses that grow) → flowing, or parked.
 */
public final class RetryTracker {

    private final ChildHealth childHealth;
    private final Settings settings;
    private final Backoff backoff;
    private final Map<Long, Failing> failing = new HashMap<>();

    /** MUST NOT keep the record: in an outage ever more entities are held, and their payloads would outgrow the {@link MemoryBudget}. */
    private static final class Failing {
        private final long since;
        private final long alarm;
        private long position;
        private int attempts;
        private int faults = 1;
        private long triedAt;
        private long retryAt;
        private Outcome refusal;

        Failing(long now, long alarm, Outcome refusal) {
            this.since = now;
            this.alarm = alarm;
            this.refusal = refusal;
        }
    }

    /**
     * An entity that is to be set aside.
     *
     * @param record the event that failed
     * @param attempts how often it was tried
     * @param refusal what was said of it last
     */
    public record Poison(LogRecord record, int attempts, Outcome refusal) {

        public Blocked blocked() {
            return new Blocked(record.entityNo(), record.event().version(), DeliveryResult.why(refusal), attempts, 0);
        }
    }

    /**
     * Holds nothing.
     *
     * @param childHealth what the child did lately, in all its partitions here
     * @param settings the numbers
     * @param backoff how pauses grow
     */
    public RetryTracker(ChildHealth childHealth, Settings settings, Backoff backoff) {
        this.childHealth = childHealth;
        this.settings = settings;
        this.backoff = backoff;
    }

    /** The entities that are left alone now. */
    public Set<Long> waiting(long now) {
        return failing.entrySet().stream()
                .filter(one -> one.getValue().retryAt - now > 0)
                .map(Map.Entry::getKey)
                .collect(Collectors.toSet());
    }

    /** All of them, whether or not it is time for another attempt. */
    public Set<Long> entities() {
        return failing.keySet();
    }

    /**
     * Notes how far the cursor has come: an event that was settled without being delivered, since its filter has changed its mind, or
     * that is gone, holds up its entity no more, and tells nothing of the others.
     */
    public void passed(long position, Map<Long, Disposition> settled) {
        failing.entrySet().stream()
                .filter(one -> one.getValue().position < position || settled.containsKey(one.getValue().position))
                .map(Map.Entry::getKey)
                .toList()
                .forEach(this::drop);
    }

    /** Notes that an event failed, and returns how often it has. */
    public int failed(LogRecord record, Outcome refusal, long now) {
        // of a child that wants the latest only, another event may be the one that fails
        Failing known =
                failing.computeIfAbsent(record.entityNo(), first -> new Failing(now, childHealth.alarm(), refusal));
        known.position = record.position();
        known.attempts++;
        childHealth.failed(record.entityNo(), now);
        known.faults += childHealth.isAtFault(known.alarm) ? 1 : 0;
        known.refusal = refusal;
        known.triedAt = now;
        known.retryAt = now + backoff.pause(known.attempts).toNanos();
        return known.attempts;
    }

    /** To be noted before a call, for {@link #succeeded}. */
    public long alarms() {
        return childHealth.alarms();
    }

    /** Notes that an event of an entity succeeded, in a call that began after so many {@link #alarms()}. */
    public void succeeded(long entity, long alarmsBefore) {
        childHealth.succeeded(alarmsBefore);
        failing.remove(entity);
    }

    /** Holds an entity no more, though nothing of it succeeded. */
    public void drop(long entity) {
        if (failing.remove(entity) != null) {
            childHealth.dropped(entity);
        }
    }

    /**
     * Takes out the entities that failed just now and for which another attempt is not worth while.
     *
     * @param plan what was attempted
     * @param since when the attempts began
     * @param now the time
     * @param alone whether nothing else was there to be delivered, so that nothing else could succeed
     * @param cramped whether nothing else may be delivered before one of them is out of the way
     */
    public List<Poison> takePoison(SlabPlan plan, long since, long now, boolean alone, boolean cramped) {
        List<Poison> poison = new ArrayList<>();
        failing.values().removeIf(one -> {
            if (one.triedAt - since < 0 || !isPoison(one, now, alone, cramped)) {
                return false;
            }
            Optional<LogRecord> record = plan.recordAt(one.position);
            record.ifPresent(failed -> poison.add(new Poison(failed, one.attempts, one.refusal)));
            return record.isPresent();
        });
        poison.forEach(one -> childHealth.dropped(one.record().entityNo()));
        return poison;
    }

    /**
     * Returns whether the failures of a child that has nothing else to deliver point to the events. That is so if a single
     * entity fails in the whole child, or if the same few have failed for {@code undecidedFor}, none with a network error
     * or a timeout.
     */
    public boolean rulesOutOutage(long now) {
        return childHealth.isSingleFailure()
                || (childHealth.isConfinedFor(settings.undecidedFor().toNanos(), now)
                        && failing.values().stream().noneMatch(one -> OutageSigns.in(one.refusal)));
    }

    /** Takes out one entity, if another attempt is not worth while. */
    public boolean takeIfPoison(long entity, long now, boolean alone) {
        Failing one = failing.get(entity);
        return one != null && isPoison(one, now, alone, false) && failing.remove(entity, one);
    }

    private boolean isPoison(Failing one, long now, boolean alone, boolean cramped) {
        if (DeliveryResult.isHopeless(one.refusal)) {
            return true;
        }
        boolean othersSucceeded = childHealth.hasWorkedSince(one.alarm);
        return one.faults >= settings.attempts()
                || (cramped && othersSucceeded && one.attempts >= settings.attempts())
                || ((alone || cramped)
                        && now - one.since >= settings.undecidedFor().toNanos());
    }

    /**
     * How long until the first of those that wait is to be tried again. MUST leave out those whose time has come: where that of
     * one is beyond the slab, nobody can try it, and a cursor that went on at once would turn in circles.
     */
    public Optional<Duration> next(long now) {
        return failing.values().stream()
                .map(one -> one.retryAt - now)
                .filter(left -> left > 0)
                .min(Long::compare)
                .map(Duration::ofNanos);
    }

    /** Whether what the child drives may be what is broken, and not the events. */
    public boolean isSuspect() {
        return childHealth.isSuspect();
    }

    /** When the next step is worth while where nothing can be done but to try one of them again, or what is not there yet. */
    public NextStep rest(Optional<Duration> others, long now) {
        NextStep retry = next(now).map(NextStep::after).orElse(NextStep.NOW);
        return others.map(NextStep::after).orElse(retry).orSooner(retry);
    }

    /** How often the most stubborn one has been tried. */
    int attempts() {
        return failing.values().stream().mapToInt(one -> one.attempts).max().orElse(0);
    }

    public boolean isEmpty() {
        return failing.isEmpty();
    }

    public void clear() {
        failing.clear();
    }
}
