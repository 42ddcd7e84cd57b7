// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.EntityRef;
import dev.fanout.internal.store.Appends;
import dev.fanout.internal.store.Cursors;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Store;
import dev.fanout.testkit.internal.ForwardingStore;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/** A store that reports the failures for which a checkpoint parks entities, as soon as it has committed. */
final class ParkingObserver extends ForwardingStore<MemoryTransaction> {
    private final Store<MemoryTransaction> store;
    private final Consumer<List<Cursors.Blocked>> onStored;

    ParkingObserver(Store<MemoryTransaction> store, Consumer<List<Cursors.Blocked>> onStored) {
        super(store);
        this.store = store;
        this.onStored = onStored;
    }

    @Override
    public void resetProjection(Appends.Work<MemoryTransaction, ?> reset) throws Exception {
        store.resetProjection(reset);
    }

    @Override
    public Appends<MemoryTransaction> appends() {
        return store.appends();
    }

    @Override
    public Cursors<MemoryTransaction> cursors() {
        return new ObservedCursors(store.cursors(), onStored);
    }

    private record ObservedCursors(Cursors<MemoryTransaction> cursors, Consumer<List<Cursors.Blocked>> onStored)
            implements Cursors<MemoryTransaction> {

        @Override
        public void advance(Checkpoint advance) {
            cursors.advance(advance);
            report(advance);
        }

        @Override
        public boolean advance(String child, Delivery<MemoryTransaction> delivery) throws Exception {
            List<Checkpoint> written = new ArrayList<>();
            boolean committed = cursors.advance(child, tx -> {
                Checkpoint advance = delivery.in(tx);
                if (advance != null) {
                    written.add(advance);
                }
                return advance;
            });
            if (committed) {
                written.forEach(this::report);
            }
            return committed;
        }

        private void report(Checkpoint advance) {
            if (!advance.parking().blocked().isEmpty()) {
                onStored.accept(advance.parking().blocked());
            }
        }

        @Override
        public Cursor cursor(Layout.Attachment attachment, int partition) {
            return cursors.cursor(attachment, partition);
        }

        @Override
        public Map<Long, Gate> gates(Layout.Attachment attachment, Collection<Long> entities) {
            return cursors.gates(attachment, entities);
        }

        @Override
        public long gateBound(Layout.Attachment attachment) {
            return cursors.gateBound(attachment);
        }

        @Override
        public Earlier earlier(Layout.Attachment attachment, int partition, Collection<Long> entities) {
            return cursors.earlier(attachment, partition, entities);
        }

        @Override
        public void delivered(Layout.Attachment attachment, Map<Long, Long> versions) {
            cursors.delivered(attachment, versions);
        }

        @Override
        public Gate gate(Layout.Attachment attachment, EntityRef entity) {
            return cursors.gate(attachment, entity);
        }
    }
}
