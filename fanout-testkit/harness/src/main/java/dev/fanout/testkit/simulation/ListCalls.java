// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.internal.handler.CallGrouping;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.UUID;

/**
 * Forms, checks and counts the calls of a run's list handlers, which behave as the Spring starter's do. It has its own random
 * source, so a seed's runs with and without lists start from the same options.
 */
final class ListCalls implements CallGrouping {

    /** Occurs in the failure of a list of several events, which MUST never become the cause of a parked event. */
    static final String SEVERAL = "a list of several events failed";

    private static final int DEFAULT_MAX_BATCH = 100;
    private static final int[] MAX_BATCHES = {1, 2, 3, 5, 20, DEFAULT_MAX_BATCH, DEFAULT_MAX_BATCH};

    /** A handler's code. Returns the outcomes of a prefix of the list. */
    @FunctionalInterface
    interface Body<X extends Exception> {
        List<Outcome> call() throws X;
    }

    /** Fails a list with an event that the handler would park. */
    static final class RejectedListException extends RuntimeException {
        private static final long serialVersionUID = 1;

        RejectedListException() {
            super(SEVERAL);
        }
    }

    private final int maxBatch;
    private final boolean hasMethodPerType;
    private final Set<UUID> suspects = new HashSet<>();

    /** The calls with several events. */
    int lists;

    /** The calls with several events that have failed. */
    int failedLists;

    /** The events that have failed alone after a list with them had failed. */
    int culprits;

    ListCalls(long seed) {
        Random random = new Random((seed + 1) * 0xda942042e4dd58b5L);
        this.maxBatch = MAX_BATCHES[random.nextInt(MAX_BATCHES.length)];
        this.hasMethodPerType = random.nextInt(4) == 0;
    }

    @Override
    public boolean mayJoin(Event first, int size, Event next) {
        return size < maxBatch && isForSameMethod(first, next);
    }

    private boolean isForSameMethod(Event first, Event other) {
        return !hasMethodPerType || first.type().equals(other.type());
    }

    @Override
    public int eventsPerTransaction() {
        return maxBatch < DEFAULT_MAX_BATCH ? maxBatch : Integer.MAX_VALUE;
    }

    /** Checks a list and runs the handler. Throws if an event fails, so that the engine cannot tell which. */
    <X extends Exception> List<Outcome> call(List<Event> list, ViolationReporter violations, Body<X> body) throws X {
        check(list, violations);
        lists += list.size() > 1 ? 1 : 0;
        boolean failed = true;
        try {
            List<Outcome> outcomes = body.call();
            Outcome last = outcomes.get(outcomes.size() - 1);
            if (last instanceof Outcome.Failed failure) {
                throw new IllegalStateException(list.size() > 1 ? SEVERAL : "the handler failed", failure.cause());
            }
            failed = !last.acknowledged();
            if (failed && list.size() > 1) {
                throw new RejectedListException();
            }
            return outcomes;
        } finally {
            if (failed) {
                recordFailure(list);
            }
        }
    }

    private void check(List<Event> list, ViolationReporter violations) {
        Event first = list.get(0);
        if (list.size() > maxBatch) {
            violations.violated(Invariant.LISTS, "a list has " + list.size() + " events, and maxBatch is " + maxBatch);
        }
        if (list.stream().anyMatch(event -> event.replayed() != first.replayed())) {
            violations.violated(Invariant.LISTS, "a list mixes replays and new events: " + list);
        }
        if (!list.stream().allMatch(event -> isForSameMethod(first, event))) {
            violations.violated(Invariant.LISTS, "a list mixes the events of two methods: " + list);
        }
    }

    private void recordFailure(List<Event> list) {
        if (list.size() > 1) {
            failedLists++;
            list.forEach(event -> suspects.add(event.id()));
        } else if (suspects.remove(list.get(0).id())) {
            culprits++;
        }
    }

    @Override
    public String toString() {
        return "list handlers with maxBatch=" + maxBatch + (hasMethodPerType ? " and a method per type" : "");
    }
}
