// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit;

import dev.fanout.EntityRef;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.store.Timers;
import dev.fanout.testkit.memory.MemoryStore;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The timers of an {@link AppendRecorder}. Commits each change at once, ignores the caller's handle, and fires nothing. */
final class RecordingTimers<T> implements Timers<T> {

    private final MemoryStore store;
    private final Timers<MemoryTransaction> timers;

    RecordingTimers(MemoryStore store) {
        this.store = store;
        this.timers = Storage.of(store).timers();
    }

    @Override
    public Duration schedule(T tx, Timer timer, long seenVersion) {
        try (MemoryTransaction own = store.database().begin()) {
            Duration dueIn = timers.schedule(own, timer, seenVersion);
            own.commit();
            return dueIn;
        }
    }

    @Override
    public boolean cancel(T tx, Key key) {
        try (MemoryTransaction own = store.database().begin()) {
            boolean existed = timers.cancel(own, key);
            own.commit();
            return existed;
        }
    }

    @Override
    public boolean exists(T tx, String name, boolean inDefaultTenant) {
        try (MemoryTransaction own = store.database().begin()) {
            return timers.exists(own, name, inDefaultTenant);
        }
    }

    @Override
    public List<Waiting> list(Selection selection, int limit) {
        return timers.list(selection, limit);
    }

    @Override
    public Poll poll() {
        return new Poll(false, Optional.empty());
    }

    @Override
    public void fire(List<Key> only, int limit, long bytes, Firing<T> firing) {}

    @Override
    public void postpone(List<Retry> retries) {}

    @Override
    public long erase(String tenant, @Nullable EntityRef entity) {
        return timers.erase(tenant, entity);
    }

    @Override
    public void recordCaller(T tx, Layout.Attachment attachment) {}

    @Override
    public void reportSkipped(T tx, String child) {}

    @Override
    public List<Blocked> blocked() {
        return List.of();
    }

    @Override
    public void awaitAndFire(Blocked timer, Lock lock, Duration timeout, int limit, long bytes, Firing<T> firing) {}

    @Override
    public boolean hasParkedCalls(String child) {
        return timers.hasParkedCalls(child);
    }

    @Override
    public boolean isLockConflict(RuntimeException failure) {
        return false;
    }
}
