// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cursor;

import dev.fanout.internal.delivery.OwnedPartition;
import dev.fanout.internal.dispatch.Slot;
import dev.fanout.internal.runtime.FailureText;
import dev.fanout.internal.store.AttemptLimit;
import dev.fanout.internal.store.Erasures;
import dev.fanout.internal.store.EventAttempts;
import dev.fanout.internal.store.EventAttempts.Count;
import dev.fanout.internal.store.Parked.Action;
import dev.fanout.internal.store.Parked.Request;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Reads how often the parked events of one partition have failed, and ends their attempts at the child's {@link AttemptLimit}. Not
 * thread-safe.
 *
 * <p>A checkpoint stores the last failure, and a second transaction then hands the event to the fallback. A crash can separate the two,
 * and the limit may be new. So a worker that loads its state first ends the attempts of the whole partition. No count is kept here.
 */
final class StoredAttempts {

    /** The cause that a fallback receives fits the usual {@code varchar(255)}. */
    private static final int MAX_CAUSE = 255;

    private final OwnedPartition partition;
    private final AttemptLimit limit;
    private final EventAttempts store;
    private final Deque<Long> exhausted = new ArrayDeque<>();
    private boolean checksPartition;
    private boolean hasParked;
    private boolean isLimitStored;

    StoredAttempts(OwnedPartition partition, AttemptLimit limit) {
        this.partition = partition;
        this.limit = limit;
        this.store = partition.storage().eventAttempts();
        reset();
    }

    void reset() {
        exhausted.clear();
        checksPartition = limit.isDeclared();
    }

    /** Records that a checkpoint has stored a failure, and whether the fallback follows it. */
    void parked(long entity, boolean fallsBack) {
        hasParked = true;
        if (fallsBack) {
            exhausted.add(entity);
        }
    }

    boolean isLimited() {
        return limit.isDeclared();
    }

    boolean hasWork() {
        return !exhausted.isEmpty() || (hasParked && !isLimitStored);
    }

    /** Ends the attempts that are used up. MUST precede the reading of requests. If the store fails, the next call continues. */
    void endExhausted() {
        // A child without a limit pays for removing a former one only if it parks.
        if (!isLimitStored && (limit.isDeclared() || hasParked)) {
            store.storeLimit(partition.attachment(), limit);
            isLimitStored = true;
        }
        if (checksPartition) {
            store.endAttempts(partition.attachment(), partition.number(), null, limit);
            checksPartition = false;
        }
        for (Long entity = exhausted.peek(); entity != null; entity = exhausted.peek()) {
            store.endAttempts(partition.attachment(), partition.number(), entity, limit);
            exhausted.remove();
        }
    }

    /** Reads the counts of the requests' entities, by entity number. */
    Map<Long, Count> read(List<Request> requests) {
        // A discard can stop short of the failed event, which then MUST keep its count.
        List<Long> entities = requests.stream()
                .filter(request -> request.wish() == Action.REQUEUE || limit.isDeclared())
                .map(Request::entityNo)
                .toList();
        return entities.isEmpty() ? Map.of() : store.counts(partition.attachment(), entities);
    }

    /** Gives a slot its event's history. The fallback gets no erased event, because the handler must delete that entity's data. */
    void applyTo(Slot slot, Request request, @Nullable Count count) {
        if (count == null || count.version() != slot.version()) {
            slot.setHistory(request, 0);
            return;
        }
        slot.setHistory(request, count.failures());
        if (limit.isDeclared() && !Erasures.covers(slot.record().event())) {
            String summary = limit.hasFallback() ? count.summary() : null;
            slot.setLimitState(
                    summary == null ? null : FailureText.shortened(summary, MAX_CAUSE),
                    !count.retryable() && count.failures() > 0);
        }
    }
}
