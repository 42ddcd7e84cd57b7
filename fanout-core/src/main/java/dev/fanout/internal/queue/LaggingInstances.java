// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.queue;

import dev.fanout.Queue.State;
import dev.fanout.Settings;
import dev.fanout.internal.runtime.Backoff;
import dev.fanout.internal.runtime.NextStep;
import dev.fanout.spi.Queues.Behind;
import dev.fanout.spi.Queues.Enqueued;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * The instances of a queue that are behind in a partition, as its owner knows them: who else changes them only adds some.
 *
 * <p>States: with the cursor → saturated (its line is full) or failing (its function fails for all, see {@link FilterRetryState}) → catching
 * up, from where it fell → with the cursor. One that was registered to start earlier begins as catching up.
 */
final class LaggingInstances {

    /** How many full lines are looked at together. */
    private static final int LOOKED_AT = 1_000;

    private final Settings settings;
    private final Backoff backoff;

    private final Map<Long, Behind> behind = new TreeMap<>();
    private final Map<Long, Long> notBefore = new HashMap<>();

    private long known = -1;

    LaggingInstances(Settings settings, Backoff backoff) {
        this.settings = settings;

        this.backoff = backoff;
    }

    /** Reads them, if an instance may have come that begins behind. MUST come after the instances were read. */
    void read(long newest, Supplier<List<Behind>> stored) {
        if (newest > known) {
            behind.clear();
            stored.get().forEach(one -> behind.put(one.instance(), one));
            known = newest;
        }
    }

    /** Reads them again at the next occasion. */
    void forget() {
        known = -1;
        notBefore.clear();
    }

    /**
     * Returns whether an instance gets a record from the cursor. One that is behind gets what had been set aside for the whole
     * queue, where it has been already; and one of which nothing is known yet begins behind, if it began late.
     */
    boolean isWith(Subscriber one, long position, long cursor) {
        Behind there = behind.get(one.no());
        return there == null
                ? !one.isLate() || one.no() <= known
                : there.position() > position && there.position() <= cursor;
    }

    /** One that has caught up to a position, and goes on there. */
    static Behind at(Behind one, long position, Subscriptions subscriptions) {
        Subscriber instance = subscriptions.find(one.instance());
        long change = instance == null ? one.change() : instance.change();
        return new Behind(one.instance(), position, State.CATCHING_UP, change, 0, null);
    }

    /** Takes in what is written. */
    void written(Enqueued step, long now) {
        for (Behind one : step.behind()) {
            behind.put(one.instance(), one);

            switch (one.state()) {
                case SATURATED ->
                    notBefore.put(
                            one.instance(), now + settings.reconcileInterval().toNanos());
                case FAILING ->
                    notBefore.put(
                            one.instance(), now + backoff.pause(one.attempts()).toNanos());
                default -> notBefore.remove(one.instance());
            }
        }
        step.joined().forEach(one -> {
            behind.remove(one);
            notBefore.remove(one);
        });
    }

    /**
     * Those that were removed: nothing is to be known of them. One that is newer than all that are known was registered after the
     * instances were read, and before this was; MUST NOT be taken for removed, or it would miss everything before the cursor.
     */
    Set<Long> gone(Subscriptions subscriptions) {
        long newest = subscriptions.newest();
        return behind.keySet().stream()
                .filter(one -> one <= newest && subscriptions.find(one) == null)
                .collect(Collectors.toSet());
    }

    /**
     * Those that can go on.
     *
     * @param subscriptions the instances
     * @param depthQuota tells whose line has emptied
     * @param cursor where the queue's cursor stands
     * @param now the time
     */
    List<Behind> due(Subscriptions subscriptions, DepthQuota depthQuota, long cursor, long now) {
        List<Behind> due = new ArrayList<>();
        List<Subscriber> full = new ArrayList<>();
        for (Behind one : behind.values()) {
            Subscriber instance = subscriptions.find(one.instance());
            if (instance == null || one.position() > cursor) {
                continue;
            }
            boolean waits = notBefore.getOrDefault(one.instance(), now) - now > 0;
            if (one.change() != instance.change() || one.state() == State.CATCHING_UP) {
                due.add(one);
            } else if (one.state() == State.FAILING && !waits) {
                due.add(one);
            } else if (one.state() == State.SATURATED && !waits && full.size() < LOOKED_AT) {
                full.add(instance);
            }
        }
        due.addAll(emptied(full, depthQuota, now));
        return due;
    }

    private Collection<Behind> emptied(List<Subscriber> full, DepthQuota depthQuota, long now) {
        Set<Long> emptied = depthQuota.halfEmpty(full);
        full.forEach(one ->
                notBefore.put(one.no(), now + settings.reconcileInterval().toNanos()));
        return behind.values().stream()
                .filter(one -> emptied.contains(one.instance()))
                .toList();
    }

    /** When the first of those that wait is to be looked at. One that fell ahead of the cursor waits for that, whatever the time. */
    NextStep nextStep(long cursor, long now, Predicate<Behind> canProceed) {
        return behind.values().stream()
                .filter(one -> one.position() <= cursor && notBefore.containsKey(one.instance()))
                .filter(canProceed)
                .map(one -> notBefore.getOrDefault(one.instance(), now) - now)
                .map(left -> NextStep.after(Duration.ofNanos(Math.max(0, left))))
                .reduce(NextStep.ON_SIGNAL, NextStep::orSooner);
    }
}
