// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.dispatch;

import dev.fanout.Outcome;
import dev.fanout.internal.delivery.Disposition;
import dev.fanout.spi.LogRecord;
import dev.fanout.spi.Parked.Request;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A record in the {@link Window}, from its admission until a checkpoint has stored its disposition. */
public final class Slot {

    /** The records that were read together. */
    public static final class Page {
        /** The page of all events that are redelivered from the parked ones. */
        public static final Page PARKED = new Page();

        private volatile boolean succeeded;

        /** Returns whether the handler has applied one of the records. */
        public boolean hasSucceeded() {
            return succeeded;
        }

        void succeeded() {
            succeeded = true;
        }
    }

    final LogRecord record;
    final Page page;

    /** Until the slot is settled, the disposition that it gets without a call, or {@code PENDING}. */
    Disposition disposition;

    /** Whether the slot was created with its disposition, and so has no call. */
    final boolean isPreset;

    /** The failure of the filter or an upcaster, which takes the place of a call. */
    final @Nullable Outcome failure;

    /** Whether the event may have failed a batch, and so needs a call of its own. */
    boolean alone;

    /** Whether a parked event stays parked after its delivery, because older ones are not released yet. */
    boolean staysParked;

    /** The position of the oldest record that this one supersedes, or else its own. */
    long order;

    /** Whether an operator has requeued the event, which then precedes the scheduled retries. */
    boolean isRequested;

    /** Whether the slot was admitted for a retry or a redelivery, and so counts as {@link Window#retryLoad}. */
    boolean isRetry;

    private int retries;
    private int failedAttempts;

    /** The slots that are settled when this one is acknowledged. */
    private @Nullable List<Slot> dependents;

    /** Creates a slot. With the disposition {@code PENDING}, its event is delivered. */
    public Slot(LogRecord record, Page page, Disposition disposition, @Nullable Outcome failure) {
        this.record = record;
        this.page = page;
        this.disposition = disposition;
        this.isPreset = disposition != Disposition.PENDING;
        this.failure = failure;
        this.alone = failure != null;
        this.order = record.position();
    }

    public LogRecord record() {
        return record;
    }

    public Page page() {
        return page;
    }

    public Disposition disposition() {
        return disposition;
    }

    /** Returns whether the event comes from the parked ones instead of the log. */
    public boolean isRedelivery() {
        return page == Page.PARKED;
    }

    /** Sets how often a parked event's entity was requeued, and how many attempts at the event have failed. */
    public void setHistory(Request request, int attempts) {
        this.retries = request.asks();
        this.isRequested = request.upTo() > 0;
        this.failedAttempts = attempts;
    }

    public boolean isRequested() {
        return isRequested;
    }

    public int failedAttempts() {
        return failedAttempts;
    }

    public int retries() {
        return retries;
    }

    public void keepParked() {
        staysParked = true;
    }

    /** Makes this slot's acknowledgement settle another slot, and those that depend on that one. */
    public void settles(Slot other) {
        List<Slot> all = other.dependents == null ? new ArrayList<>() : other.dependents;
        if (dependents != null && other.dependents == null) {
            all = dependents;
        } else if (dependents != null) {
            all.addAll(dependents);
        }
        all.add(other);
        other.dependents = null;
        dependents = all;
        order = Math.min(order, other.order);
    }

    /** Passes the dependent slots, and then this one. */
    void forEach(Consumer<Slot> action) {
        if (dependents != null) {
            dependents.forEach(action);
        }
        action.accept(this);
    }
}
