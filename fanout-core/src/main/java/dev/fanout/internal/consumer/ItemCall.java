// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.consumer;

import dev.fanout.FanoutException;
import dev.fanout.Queue.Item;
import dev.fanout.Queue.Progress;
import dev.fanout.internal.call.CallThread;
import dev.fanout.internal.store.Claims.Claim;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** What a handler shares with its consumer about one claim: the progress, and an acknowledgement in its own transaction. Thread-safe. */
public final class ItemCall {

    static final ScopedValue<ItemCall> CURRENT = ScopedValue.newInstance();

    enum State {
        OPEN,
        /** The handler's transaction locks the item. */
        COMMITTING,
        /** The call has succeeded, and its transaction has acknowledged the item. */
        COMMITTED,
        /** The call has succeeded, and the consumer acknowledges the item. */
        FINISHED
    }

    interface Source {
        ItemCall call();
    }

    interface Leases {
        void wake();

        /** Acknowledges the call's item in a transaction, and returns whether it was still owned. */
        boolean acknowledge(ItemCall call, Object tx);
    }

    private final Claim claim;
    volatile State state = State.OPEN;

    /** Null for a manual claim. */
    volatile @Nullable Leases leases;

    private volatile @Nullable Progress progress;

    /** The newest progress that no rollback can undo. */
    private volatile @Nullable Progress durable;

    private volatile boolean reports;
    private boolean inTransaction;

    ItemCall(Claim claim) {
        this.claim = claim;
        this.progress = claim.progress();
        this.durable = claim.progress();
    }

    /** Returns the call that the current thread makes for a consumer. */
    public static Optional<ItemCall> current() {
        return CURRENT.isBound() ? Optional.of(CURRENT.get()) : Optional.empty();
    }

    public static ItemCall of(Item item) {
        if (item instanceof Source claimed && claimed.call().leases != null) {
            return claimed.call();
        }
        throw new IllegalArgumentException(
                "no consumer is handling the item; use Queue.acknowledge for a manual claim");
    }

    Progress progress() {
        return Objects.requireNonNullElseGet(progress, () -> new Progress(0, 0));
    }

    synchronized void report(Progress newest) {
        progress = newest;
        durable = inTransaction ? durable : newest;
        Leases renewer = leases;
        if (!reports && renewer != null) {
            reports = true;
            renewer.wake();
        }
    }

    boolean reports() {
        return reports;
    }

    /** Returns the claim with the progress to store. */
    Claim claim() {
        return Objects.equals(durable, claim.progress()) ? claim : claim.with(durable);
    }

    public synchronized void transactionBegan() {
        inTransaction = true;
    }

    public synchronized void transactionEnded(boolean committed) {
        inTransaction = false;
        durable = committed ? progress : durable;
        progress = durable;
        state = committed ? state : State.OPEN;
    }

    /** Implements {@link dev.fanout.Fanout#acknowledge}. */
    public void acknowledge(Object tx) {
        boolean owned = false;
        try {
            owned = Objects.requireNonNull(leases).acknowledge(this, tx) && !CallThread.hasNoticed();
        } finally {
            state = owned ? State.COMMITTING : State.OPEN;
        }
        if (!owned) {
            throw new FanoutException(
                    "the job has lost its lease or was interrupted, so its transaction must roll back");
        }
    }

    void ended(boolean succeeded) {
        state = !succeeded ? State.OPEN : state == State.COMMITTING ? State.COMMITTED : State.FINISHED;
    }

    /** Two listings of a dead item are equal. */
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof ItemCall call && claim.equals(call.claim);
    }

    @Override
    public int hashCode() {
        return claim.hashCode();
    }
}
