// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.delivery;

import dev.fanout.EntityRef;
import dev.fanout.Settings;
import dev.fanout.internal.log.CursorStoreAccess;
import dev.fanout.internal.log.MemoryBudget;
import dev.fanout.internal.runtime.LeaseGuard;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.Parked.Action;
import dev.fanout.internal.store.Parked.Selection;
import dev.fanout.internal.store.Platform;
import dev.fanout.internal.store.Storage;

/** One partition of a child under one lease, with the store and the limits that apply to it. Holds no delivery state. */
public record OwnedPartition(
        Lease lease,
        Attachment attachment,
        int number,
        CursorStoreAccess<?> store,
        LeaseGuard leaseGuard,
        Platform platform,
        Settings settings,
        MemoryBudget memory) {

    public boolean isHeld() {
        return leaseGuard.holds(lease);
    }

    /** Returns whether a call of application code may start: the lease is held, and the worker is not stopping. */
    public boolean mayCall() {
        return leaseGuard.mayCall(lease);
    }

    public TimeSlice slice(long nanos) {
        return new TimeSlice(platform, this::mayCall, nanos);
    }

    public long now() {
        return platform.nanoTime();
    }

    /** Returns whether a rebuild supplies the records, which can then only be read in order. */
    public boolean readsHistory() {
        return !store.source().canLookAhead();
    }

    public Storage<?> storage() {
        return store.storage();
    }

    /** Stores a request to redeliver a parked entity. */
    public void requeue(EntityRef entity) {
        storage().parked().request(attachment, Selection.of(entity), Action.REQUEUE);
    }
}
