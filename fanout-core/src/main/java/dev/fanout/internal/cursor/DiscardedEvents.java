// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cursor;

import dev.fanout.internal.delivery.CursorState;
import dev.fanout.internal.dispatch.Window;
import dev.fanout.internal.log.CursorStoreAccess;
import dev.fanout.internal.log.RecordSourceKind;
import dev.fanout.spi.Cursors.Gate;
import dev.fanout.spi.Layout.Attachment;
import dev.fanout.spi.Lease;
import dev.fanout.spi.LogRecord;
import dev.fanout.spi.Parked;
import dev.fanout.spi.Store;
import dev.fanout.spi.internal.EventDiscards;
import dev.fanout.spi.internal.EventDiscards.Discard;
import dev.fanout.spi.internal.FailureFacts;
import java.util.HashSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Answers the requests to give up single events of a partition, and knows which events are given up. Those are admitted to the
 * {@link Window} as discarded, from the log or from the parked events, and so get no call.
 *
 * <p>A request is accepted only while the window holds nothing of its entity. No call can then apply the event, and none has.
 * Only {@link #request} may be called from other threads.
 */
final class DiscardedEvents {

    private record Key(long entityNo, long version) {}

    private final Lease lease;
    private final Attachment attachment;
    private final CursorState<?> cursorState;
    private final Window window;
    private final Parked parked;
    private final @Nullable Store<?> whole;
    private final @Nullable EventDiscards store;
    private final Set<Key> accepted = new HashSet<>();

    /** Initially true, because an earlier owner may have accepted a request. */
    private final AtomicBoolean requested = new AtomicBoolean(true);

    DiscardedEvents(
            Lease lease,
            Attachment attachment,
            CursorStoreAccess<?> access,
            CursorState<?> cursorState,
            Window window) {
        this.lease = lease;
        this.attachment = attachment;
        this.cursorState = cursorState;
        this.window = window;
        this.parked = access.parked();
        this.whole = access.source() == RecordSourceKind.HISTORY ? null : access.store();
        this.store = whole == null ? null : whole.extension(EventDiscards.class).orElse(null);
    }

    /** Records that the store may hold a new request. */
    void request() {
        requested.set(true);
    }

    boolean contains(LogRecord record) {
        return !accepted.isEmpty()
                && accepted.contains(new Key(record.entityNo(), record.event().version()));
    }

    /** Reads and answers the requests, if there may be any. MUST precede every admission. */
    void answer(CursorFailures failures, ParkedRedelivery redelivery) {
        if (store == null || !requested.getAndSet(false)) {
            return;
        }
        try {
            for (Discard discard : store.discards(attachment)) {
                if (discard.accepted()
                        || (discard.partition() == cursorState.partition()
                                && accepts(store, discard, failures, redelivery))) {
                    accepted.add(new Key(discard.entityNo(), discard.version()));
                    failures.endRetries(discard.entityNo(), discard.version());
                }
            }
        } catch (RuntimeException | Error failure) {
            request();
            throw failure;
        }
    }

    private boolean accepts(
            EventDiscards discards, Discard discard, CursorFailures failures, ParkedRedelivery redelivery) {
        Gate gate = cursorState.gate(discard.entityNo());
        boolean isApplied = gate.version() >= discard.version();
        if (!isApplied && window.contains(discard.entityNo())) {
            request();
            return false;
        }
        boolean fails = gate.parked()
                ? parked.find(attachment, discard.entity())
                        .filter(entity -> entity.version() == discard.version())
                        .isPresent()
                : failures.isRetrying(discard.entityNo(), discard.version());
        // A call of an earlier owner may have hung.
        fails = fails
                || FailureFacts.hung(Objects.requireNonNull(whole), attachment, discard.entity(), discard.version());
        if (isApplied || !fails) {
            discards.remove(attachment, discard);
            return false;
        }
        if (gate.parked()) {
            // Stored first, so that a crash cannot leave the entity parked behind an event that is given up.
            parked.request(attachment, Optional.of(discard.entity()), Parked.Wish.REQUEUE);
            redelivery.request();
        }
        return discards.accept(lease, attachment, discard);
    }
}
