// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import dev.fanout.spi.Appends;
import dev.fanout.spi.Cursors;
import dev.fanout.spi.Wakes;
import dev.fanout.spi.Wakes.Hearer;
import dev.fanout.testkit.internal.ForwardingStore;
import dev.fanout.testkit.memory.MemoryStore;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;

/** Lets a test tell a node that it has lost its listener. */
final class DeafenedStore extends ForwardingStore<MemoryTransaction> implements Wakes {

    private final MemoryStore store;
    private final List<Hearer> hearers = new ArrayList<>();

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
    public Wakes wakes() {
        return this;
    }

    @Override
    public void listen(Hearer hearer) {
        hearers.add(hearer);
        store.wakes().listen(hearer);
    }

    @Override
    public void stop() {
        store.wakes().stop();
    }

    @Override
    public boolean hold(int lane) {
        return store.wakes().hold(lane);
    }

    @Override
    public OptionalLong letGo(int lane) {
        return store.wakes().letGo(lane);
    }

    void deafen() {
        hearers.forEach(Hearer::disconnected);
    }
}
