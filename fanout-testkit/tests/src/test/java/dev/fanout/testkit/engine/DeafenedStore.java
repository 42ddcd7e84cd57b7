// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import dev.fanout.internal.store.Appends;
import dev.fanout.internal.store.Cursors;
import dev.fanout.internal.store.Notifications;
import dev.fanout.internal.store.Notifications.Listener;
import dev.fanout.testkit.internal.ForwardingStore;
import dev.fanout.testkit.memory.MemoryStore;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;

/** Lets a test tell a node that it has lost its listener. */
final class DeafenedStore extends ForwardingStore<MemoryTransaction> implements Notifications {

    private final MemoryStore store;
    private final List<Listener> hearers = new ArrayList<>();

    DeafenedStore(MemoryStore store) {
        super(store);
        this.store = store;
    }

    @Override
    public Appends<MemoryTransaction> appends() {
        return store.appends();
    }

    @Override
    public Cursors<MemoryTransaction> cursors() {
        return store.cursors();
    }

    @Override
    public Notifications notifications() {
        return this;
    }

    @Override
    public void listen(Listener hearer) {
        hearers.add(hearer);
        store.notifications().listen(hearer);
    }

    @Override
    public void stop() {
        store.notifications().stop();
    }

    @Override
    public boolean hold(int lane) {
        return store.notifications().hold(lane);
    }

    @Override
    public OptionalLong letGo(int lane) {
        return store.notifications().letGo(lane);
    }

    void deafen() {
        hearers.forEach(Listener::disconnected);
    }
}
