// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.EntityRef;
import dev.fanout.FanoutException;
import dev.fanout.spi.Appends;
import dev.fanout.spi.Attachments;
import dev.fanout.spi.Cursors;
import dev.fanout.spi.Declaration;
import dev.fanout.spi.Frontier;
import dev.fanout.spi.Layout;
import dev.fanout.spi.Lease;
import dev.fanout.spi.Leases;
import dev.fanout.spi.Outbox;
import dev.fanout.spi.Parked;
import dev.fanout.spi.Retention;
import dev.fanout.spi.Store;
import dev.fanout.spi.StreamPartition;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.simulation.PublishedLog.Entry;
import dev.fanout.testkit.spi.ForwardingStore;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Wraps a node's store and immediately reports each committed write to the model. Runs below the fault injection, so it
 * also sees commits whose responses the engine never receives.
 */
final class Witness extends ForwardingStore<MemoryTransaction> {

    private final Store<MemoryTransaction> store;
    private final Model model;
    private final LongSupplier now;
    private final Map<String, Driver> drivers = new HashMap<>();
    private final Map<MemoryTransaction, List<Entry>> staged = new HashMap<>();
    private Layout layout = new Layout(List.of(), List.of());
    private long lookedAt;

    /** The lease and attachment under which this node processes a partition. */
    record Driver(Lease lease, @Nullable Attached attached) {}

    Witness(Store<MemoryTransaction> store, Model model, LongSupplier now) {
        super(store);
        this.store = store;
        this.model = model;
        this.now = now;
    }

    /** Returns the lease and attachment under which this node calls a projection. */
    @Nullable
    Driver driver(String child, int generation, int partition) {
        Driver serving = drivers.get(Owners.resource(child, partition));
        Attached attached = serving == null ? null : serving.attached();
        boolean isIt = attached != null && attached.attachment.generation() == generation;
        return isIt ? serving : drivers.get(Owners.resource(Layout.Attachment.copyOf(child, generation), partition));
    }

    /** Notifies the model that attachments may have changed. */
    void changed() {
        model.changed(store, store.leases().survey().layout());
    }

    void emptied(String child) {
        Attached attached = model.current(child);
        if (attached != null) {
            attached.empty();
        }
    }

    /** Returns the events acknowledged in an uncommitted transaction. */
    List<Entry> staged(MemoryTransaction tx) {
        return staged.computeIfAbsent(tx, begun -> new ArrayList<>());
    }

    @Override
    public Layout open(Declaration declaration) {
        Layout opened = store.open(declaration);
        model.changed(store, opened);
        return opened;
    }

    @Override
    public Appends<MemoryTransaction> appends() {
        return store.appends();
    }

    @Override
    public Outbox outbox() {
        return new WatchedOutbox(store.outbox());
    }

    @Override
    public Cursors<MemoryTransaction> cursors() {
        return new WatchedCursors(store.cursors());
    }

    @Override
    public Attachments attachments() {
        return new WatchedAttachments(store.attachments());
    }

    @Override
    public Parked parked() {
        return new WatchedParked(store.parked(), model);
    }

    @Override
    public Retention retention() {
        return new WatchedRetention(store.retention());
    }

    @Override
    public Leases leases() {
        return new WatchedLeases(store.leases());
    }

    private final class WatchedOutbox implements Outbox {
        private final Outbox outbox;

        WatchedOutbox(Outbox outbox) {
            this.outbox = outbox;
        }

        @Override
        public Publication publish(Outbox.Request request) {
            Publication look = outbox.publish(request);
            Collection<StreamPartition> partitions =
                    look.placed().stream().map(Placed::at).distinct().toList();
            if (!partitions.isEmpty()) {
                model.published(request.lease(), partitions, store.log());
            }
            return look;
        }

        @Override
        public Frontier frontier(int lane) {
            return outbox.frontier(lane);
        }

        @Override
        public void keep(Lease lease, int lane, Frontier frontier, Map<StreamPartition, Long> tails) {
            outbox.keep(lease, lane, frontier, tails);
            model.owners.wrote(lease);
        }

        @Override
        public long waiting(int lane) {
            return outbox.waiting(lane);
        }
    }

    private final class WatchedCursors implements Cursors<MemoryTransaction> {
        private final Cursors<MemoryTransaction> cursors;

        WatchedCursors(Cursors<MemoryTransaction> cursors) {
            this.cursors = cursors;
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
        public Earlier earlier(Layout.Attachment attachment, int partition, Collection<Long> entities) {
            return cursors.earlier(attachment, partition, entities);
        }

        @Override
        public void delivered(Layout.Attachment attachment, Map<Long, Long> versions) {
            cursors.delivered(attachment, versions);
            model.noted(attachment, versions);
        }

        @Override
        public void advance(Advance advance) {
            try {
                cursors.advance(advance);
            } catch (FanoutException refused) {
                model.refused(advance);
                throw refused;
            }
            model.advanced(advance, store);
        }

        @Override
        public boolean advance(String child, Delivery<MemoryTransaction> delivery) throws Exception {
            Written written = new Written();
            try {
                boolean committed = cursors.advance(child, tx -> {
                    written.tx = tx;
                    written.step = delivery.in(tx);
                    return written.step;
                });
                if (committed && written.step != null && written.tx != null) {
                    model.committed(written.step, staged(written.tx));
                    model.advanced(written.step, store);
                }
                return committed;
            } finally {
                staged.remove(written.tx);
            }
        }

        @Override
        public Gate gate(Layout.Attachment attachment, EntityRef entity) {
            return cursors.gate(attachment, entity);
        }
    }

    private static final class Written {
        @Nullable
        MemoryTransaction tx;

        Cursors.@Nullable Advance step;
    }

    private final class WatchedAttachments implements Attachments {
        private final Attachments attachments;

        WatchedAttachments(Attachments attachments) {
            this.attachments = attachments;
        }

        private <R> R changed(R result) {
            Witness.this.changed();
            return result;
        }

        @Override
        public List<Stored> all() {
            return attachments.all();
        }

        @Override
        public List<Holding> holdings(Layout.Attachment attachment, long after, int limit) {
            return attachments.holdings(attachment, after, limit);
        }

        @Override
        public boolean attach(Declaration.Child child) {
            return changed(attachments.attach(child));
        }

        @Override
        public boolean detach(String child) {
            return changed(attachments.detach(child));
        }

        @Override
        public boolean pause(String child, boolean paused) {
            return attachments.pause(child, paused);
        }

        @Override
        public boolean delay(String child, Duration delay) {
            return attachments.delay(child, delay);
        }

        @Override
        public boolean restored(String cause, boolean certain) {
            return attachments.restored(cause, certain);
        }

        @Override
        public Deletion delete(String stream, int limit) {
            return changed(attachments.delete(stream, limit));
        }

        @Override
        public Swept sweep(int limit) {
            Swept swept = attachments.sweep(limit);
            model.checkCursors(store);
            return swept;
        }
    }

    private final class WatchedRetention implements Retention {
        private final Retention retention;

        WatchedRetention(Retention retention) {
            this.retention = retention;
        }

        @Override
        public Instant now() {
            return retention.now();
        }

        @Override
        public Batch remove(Lease lease, StreamPartition partition, long from, Instant before, int limit) {
            Batch batch = retention.remove(lease, partition, from, before, limit);
            if (batch.records() > 0) {
                model.owners.wrote(lease);
                long first = store.log()
                        .read(partition, 0, 1, Long.MAX_VALUE, Duration.ZERO)
                        .records()
                        .get(0)
                        .position();
                model.removed(partition, 0, first);
            }
            return batch;
        }
    }

    private final class WatchedLeases implements Leases {
        private final Leases leases;

        WatchedLeases(Leases leases) {
            this.leases = leases;
        }

        @Override
        public long join(String name, Duration leaseLength, Set<String> children) {
            long node = leases.join(name, leaseLength, children);
            model.owners.joined(node, leaseLength, now.getAsLong());
            return node;
        }

        @Override
        public boolean beat(long node) {
            boolean known = leases.beat(node);
            if (known) {
                model.owners.beat(node, now.getAsLong());
            }
            return known;
        }

        @Override
        public void knows(long node, Set<String> children) {
            leases.knows(node, children);
        }

        @Override
        public Survey survey() {
            lookedAt = now.getAsLong();
            Survey survey = leases.survey();
            layout = survey.layout();
            return survey;
        }

        @Override
        public Optional<Lease> take(String resource, long seen, long node) {
            Optional<Lease> taken = leases.take(resource, seen, node);
            taken.ifPresent(lease -> {
                model.owners.taken(lease, lookedAt);
                drivers.put(resource, new Driver(lease, attachmentOf(resource)));
            });
            return taken;
        }

        @Override
        public void release(Lease lease) {
            leases.release(lease);
            model.owners.released(lease);
        }

        @Override
        public void remove(long node) {
            leases.remove(node);
            model.owners.gone(node);
        }
    }

    /** Returns the attachment that this node last saw for a resource, for which it takes the lease. */
    @Nullable
    private Attached attachmentOf(String resource) {
        String[] parts = resource.split("/", -1);
        return !parts[0].equals("child")
                ? null
                : layout.attachment(parts[1])
                        .map(attachment -> model.attachment(attachment.no()))
                        .orElse(null);
    }
}
