// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import dev.fanout.EntityRef;
import dev.fanout.spi.Appends;
import dev.fanout.spi.Cursors;
import dev.fanout.spi.Layout;
import dev.fanout.spi.Store;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.spi.ForwardingStore;
import dev.fanout.testkit.spi.VirtualPlatform;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;

/** A store that takes its time for whatever a cursor reads or writes, as one does on the other side of a network. */
final class DistantStore extends ForwardingStore<MemoryTransaction> {

    private final Store<MemoryTransaction> store;
    private final VirtualPlatform time;
    private final Duration trip;

    DistantStore(Store<MemoryTransaction> store, VirtualPlatform time, Duration trip) {
        super(store);
        this.store = store;
        this.time = time;
        this.trip = trip;
    }

    @Override
    public Appends<MemoryTransaction> appends() {
        return store.appends();
    }

    @Override
    public Cursors<MemoryTransaction> cursors() {
        return new DistantCursors(store.cursors());
    }

    private final class DistantCursors implements Cursors<MemoryTransaction> {

        private final Cursors<MemoryTransaction> cursors;

        DistantCursors(Cursors<MemoryTransaction> cursors) {
            this.cursors = cursors;
        }

        @Override
        public Cursor cursor(Layout.Attachment attachment, int partition) {
            return cursors.cursor(attachment, partition);
        }

        @Override
        public Map<Long, Gate> gates(Layout.Attachment attachment, Collection<Long> entities) {
            time.pass(trip);
            return cursors.gates(attachment, entities);
        }

        @Override
        public Earlier earlier(Layout.Attachment attachment, int partition, Collection<Long> entities) {
            time.pass(trip);
            return cursors.earlier(attachment, partition, entities);
        }

        @Override
        public void delivered(Layout.Attachment attachment, Map<Long, Long> versions) {
            cursors.delivered(attachment, versions);
        }

        @Override
        public void advance(Advance advance) {
            time.pass(trip);
            cursors.advance(advance);
        }

        @Override
        public boolean advance(String child, Delivery<MemoryTransaction> delivery) throws Exception {
            time.pass(trip);
            return cursors.advance(child, delivery);
        }

        @Override
        public Gate gate(Layout.Attachment attachment, EntityRef entity) {
            return cursors.gate(attachment, entity);
        }
    }
}
