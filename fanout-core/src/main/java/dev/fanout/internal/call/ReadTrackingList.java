// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.call;

import dev.fanout.Event;
import dev.fanout.Outcome;
import java.util.AbstractList;
import java.util.List;
import java.util.Optional;
import java.util.RandomAccess;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Records how far a projection has read its batch. The outcomes do not show that: they can end at the first failure, whether
 * the projection stopped there or sent the whole batch to its target. Thread-safe.
 */
public final class ReadTrackingList extends AbstractList<Event> implements RandomAccess {

    private final List<Event> events;
    private final AtomicInteger readUpTo = new AtomicInteger();

    /** The number of events that the projection had read when it noticed an interrupt, if it read more. */
    private final AtomicInteger readAtInterrupt = new AtomicInteger(Integer.MAX_VALUE);

    public ReadTrackingList(List<Event> events) {
        this.events = events;
    }

    @Override
    public Event get(int index) {
        int before = readUpTo.getAndAccumulate(index + 1, Math::max);
        if (CallThread.hasNoticed()) {
            readAtInterrupt.accumulateAndGet(before, Math::min);
        }
        return events.get(index);
    }

    @Override
    public int size() {
        return events.size();
    }

    /** Returns the furthest event that was read, which a loop over the batch is applying. */
    public Optional<Event> furthestRead() {
        return readUpTo() == 0 ? Optional.empty() : Optional.of(events.get(readUpTo() - 1));
    }

    /** Returns the index after the last event that was read. */
    public int readUpTo() {
        return readUpTo.get();
    }

    /**
     * Returns whether the acknowledgements of a call that noticed an interrupt are true. They are if it reports a failure
     * among the events that it had read by then. Otherwise one of them may belong to the event that it gave up.
     */
    public boolean reportsInterrupt(List<? extends @Nullable Outcome> outcomes) {
        int read = Math.min(readUpTo(), readAtInterrupt.get());
        return outcomes.size() < read
                || outcomes.stream().limit(read).anyMatch(outcome -> outcome == null || !outcome.acknowledged());
    }
}
