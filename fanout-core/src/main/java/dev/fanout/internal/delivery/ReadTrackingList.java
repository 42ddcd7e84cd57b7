// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.delivery;

import dev.fanout.Event;
import java.util.AbstractList;
import java.util.List;
import java.util.Optional;
import java.util.RandomAccess;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Records how far a projection has read its batch. The outcomes do not show that: they can end at the first failure, whether
 * the projection stopped there or sent the whole batch to its target. Thread-safe.
 */
final class ReadTrackingList extends AbstractList<Event> implements RandomAccess {

    private final List<Event> events;
    private final AtomicInteger readUpTo = new AtomicInteger();

    ReadTrackingList(List<Event> events) {
        this.events = events;
    }

    @Override
    public Event get(int index) {
        readUpTo.accumulateAndGet(index + 1, Math::max);
        return events.get(index);
    }

    @Override
    public int size() {
        return events.size();
    }

    /** Returns the furthest event that was read, which a loop over the batch is applying. */
    Optional<Event> furthestRead() {
        return readUpTo() == 0 ? Optional.empty() : Optional.of(events.get(readUpTo() - 1));
    }

    /** Returns the index after the last event that was read. */
    int readUpTo() {
        return readUpTo.get();
    }
}
