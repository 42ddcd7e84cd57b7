// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cursor;

import dev.fanout.internal.delivery.CursorState;
import dev.fanout.internal.delivery.Disposition;
import dev.fanout.internal.delivery.OwnedPartition;
import dev.fanout.internal.dispatch.Window;
import dev.fanout.internal.store.Cursors.Gate;
import dev.fanout.internal.store.EventRequests;
import dev.fanout.internal.store.EventRequests.Request;
import dev.fanout.internal.store.FailureFacts;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.Storage;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;

/**
 * Answers the requests to give up single events of a partition, and knows which events are given up. Those are admitted to the
 * {@link Window} as discarded, from the log, the history or the parked events, and so get no call.
 *
 * <p>A request is accepted only while the window holds nothing of its entity. No call can then apply the event, and none has.
 * A request for {@link EventRequests#RETRY} only ends the entity's wait. Only {@link #request} may be called from other threads.
 */
final class DiscardedEvents {

    private record Key(long entityNo, long version) {}

    private final OwnedPartition partition;
    private final CursorState cursor;
    private final Window window;
    private final PendingRetries retries;
    private final Attachment attachment;
    private final EventRequests store;
    private final Set<Key> accepted = new HashSet<>();

    /** Initially true, because an earlier owner may have accepted a request. */
    private final AtomicBoolean requested = new AtomicBoolean(true);

    private long readAt;

    DiscardedEvents(OwnedPartition partition, CursorState cursor, Window window, PendingRetries retries) {
        this.partition = partition;
        this.cursor = cursor;
        this.window = window;
        this.retries = retries;
        this.attachment = partition.attachment();
        this.store = partition.storage().eventRequests();
        this.readAt = partition.now();
    }

    /** Records that the store may hold a new request. */
    void request() {
        requested.set(true);
    }

    /** Returns a mutable map, by position, of the records that are given up and meet a condition. */
    Map<Long, Disposition> among(List<LogRecord> records, Predicate<LogRecord> condition) {
        Map<Long, Disposition> found = new HashMap<>();
        for (LogRecord one : accepted.isEmpty() ? List.<LogRecord>of() : records) {
            if (accepted.contains(new Key(one.entityNo(), one.event().version())) && condition.test(one)) {
                found.put(one.position(), Disposition.DISCARDED);
            }
        }
        return found;
    }

    /** Reads and answers the requests, if there may be any. MUST precede every admission. */
    void answer(Runnable onRequeue) {
        if (!(requested.getAndSet(false) || isPollDue())) {
            return;
        }
        readAt = partition.now();
        try {
            for (Request discard : store.requests(attachment)) {
                if (discard.accepted() || (discard.partition() == cursor.partition() && accepts(discard, onRequeue))) {
                    accepted.add(new Key(discard.entityNo(), discard.version()));
                    if (retries.contains(discard.entityNo(), discard.version())) {
                        retries.end(discard.entityNo());
                    }
                }
            }
        } catch (RuntimeException | Error failure) {
            request();
            throw failure;
        }
    }

    /** Each survey that finds an open request wakes a backfill, but calls {@link #request} only on the log's cursor. */
    private boolean isPollDue() {
        return partition.readsHistory()
                && partition.now() - readAt
                        >= partition.settings().reconcileInterval().toNanos();
    }

    private boolean accepts(Request discard, Runnable onRequeue) {
        if (discard.version() == EventRequests.RETRY) {
            store.remove(attachment, discard);
            retries.retryNow(discard.entityNo());
            return false;
        }
        Gate gate = cursor.gate(discard.entityNo());
        boolean isApplied = gate.version() >= discard.version();
        if (!isApplied && window.contains(discard.entityNo())) {
            request();
            return false;
        }
        Storage<?> whole = partition.storage();
        boolean fails = gate.parked()
                ? whole.parked()
                        .find(attachment, discard.entity())
                        .filter(entity -> entity.version() == discard.version())
                        .isPresent()
                : retries.contains(discard.entityNo(), discard.version());
        // A call of an earlier owner may have hung.
        fails = fails || FailureFacts.hung(whole, attachment, discard.entity(), discard.version());
        if (isApplied || !fails) {
            store.remove(attachment, discard);
            return false;
        }
        if (gate.parked()) {
            // Stored first, so that a crash cannot leave the entity parked behind an event that is given up.
            partition.requeue(discard.entity());
            onRequeue.run();
        }
        return store.accept(partition.lease(), attachment, discard);
    }
}
