// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.EntityRef;
import dev.fanout.FanoutException;
import dev.fanout.internal.store.Appends;
import dev.fanout.internal.store.Attachments;
import dev.fanout.internal.store.Cursors;
import dev.fanout.internal.store.Declaration;
import dev.fanout.internal.store.DeclaredDelays;
import dev.fanout.internal.store.Frontier;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.Leases;
import dev.fanout.internal.store.Outbox;
import dev.fanout.internal.store.Parked;
import dev.fanout.internal.store.Repartitioning;
import dev.fanout.internal.store.Retention;
import dev.fanout.internal.store.Store;
import dev.fanout.internal.store.StreamPartition;
import dev.fanout.testkit.internal.ForwardingStore;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.simulation.PartitionLog.Entry;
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
final class RecordingStore extends ForwardingStore<MemoryTransaction> {

    private final Store<MemoryTransaction> store;
    private final Model model;
    private final LongSupplier now;
    private final Map<String, Ownership> ownerships = new HashMap<>();
    private final Map<MemoryTransaction, List<Entry>> staged = new HashMap<>();
    private Layout layout = new Layout(List.of(), List.of());
    Runnable onOpened = () -> {};
    private long leasesReadAt;
    private List<Leases.Node> surveyedNodes = List.of();

    /** The partition set that each child read when this node last took one of its leases. */
    private final Map<String, Layout.PartitionSet> reading = new HashMap<>();

    /** The lease and attachment under which this node processes a partition. */
    record Ownership(Lease lease, @Nullable AttachmentModel attachmentModel) {}

    RecordingStore(Store<MemoryTransaction> store, Model model, LongSupplier now) {
        super(store);
        this.store = store;
        this.model = model;
        this.now = now;
    }

    /** Returns the lease and attachment under which this node calls a projection. */
    @Nullable
    Ownership ownership(Child child, int generation, EntityRef entity) {
        Ownership serving = ownership(child.name(), child.stream(), entity);
        AttachmentModel attachmentModel = serving == null ? null : serving.attachmentModel();
        boolean isServing = attachmentModel != null && attachmentModel.attachment.generation() == generation;
        return isServing
                ? serving
                : ownership(Layout.Attachment.copyOf(child.name(), generation), child.stream(), entity);
    }

    @Nullable
    private Ownership ownership(String attachment, String stream, EntityRef entity) {
        Layout.PartitionSet set = reading.get(attachment);
        return set == null
                ? null
                : ownerships.get(LeaseModel.resource(
                        attachment, layout.stream(stream).orElseThrow().partition(entity, set)));
    }

    /** Returns the latest lease that this node took on each partition of a child. */
    List<Lease> takenLeases(String child) {
        return ownerships.values().stream()
                .map(Ownership::lease)
                .filter(lease -> lease.resource().startsWith("child/" + child + "/"))
                .toList();
    }

    /** Notifies the model that attachments may have changed. */
    void changed() {
        model.changed(store, store.leases().survey().layout());
    }

    void storeReset(String child) {
        AttachmentModel attachmentModel = model.current(child);
        if (attachmentModel != null) {
            attachmentModel.markReset();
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
        onOpened.run();
        return opened;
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
    public <E> Optional<E> extension(Class<E> type) {
        if (type == DeclaredDelays.class) {
            return store.extension(DeclaredDelays.class)
                    .map(delays -> type.cast(model.delays.checked(delays, this::liveNodes)));
        }
        return store.extension(type);
    }

    /** Returns the nodes that were alive at this node's last survey. */
    private List<Leases.Node> liveNodes() {
        return surveyedNodes.stream()
                .filter(node -> model.leaseModel.isAlive(node.no(), leasesReadAt))
                .toList();
    }

    @Override
    public Outbox outbox() {
        return new RecordingOutbox(store.outbox());
    }

    @Override
    public Cursors<MemoryTransaction> cursors() {
        return new RecordingCursors(store.cursors());
    }

    @Override
    public Attachments attachments() {
        return new RecordingAttachments(store.attachments());
    }

    @Override
    public Parked parked() {
        return new RecordingParked(store.parked(), model);
    }

    @Override
    public Retention retention() {
        return new RecordingRetention(store.retention());
    }

    @Override
    public Repartitioning repartitioning() {
        return new Repartitioning() {
            @Override
            public boolean repartition(String stream, int partitions) {
                boolean done = store.repartitioning().repartition(stream, partitions);
                changed();
                return done;
            }

            @Override
            public boolean pass(Layout.Attachment attachment, int set) {
                boolean passed = store.repartitioning().pass(attachment, set);
                if (passed) {
                    model.passed(attachment, set);
                }
                return passed;
            }

            @Override
            public boolean handOverParked(
                    Lease lease, Layout.Attachment attachment, int set, int partition, Set<Long> busy) {
                return store.repartitioning().handOverParked(lease, attachment, set, partition, busy);
            }
        };
    }

    @Override
    public Leases leases() {
        return new RecordingLeases(store.leases());
    }

    private final class RecordingOutbox implements Outbox {
        private final Outbox outbox;

        RecordingOutbox(Outbox outbox) {
            this.outbox = outbox;
        }

        @Override
        public Publication publish(Outbox.Request request) {
            Publication publication = outbox.publish(request);
            Collection<StreamPartition> partitions =
                    publication.placed().stream().map(Placed::at).distinct().toList();
            if (!partitions.isEmpty()) {
                model.published(request.lease(), partitions, store.log());
            }
            return publication;
        }

        @Override
        public Frontier frontier(int lane) {
            return outbox.frontier(lane);
        }

        @Override
        public void keep(Lease lease, int lane, Frontier frontier, Map<StreamPartition, Long> tails) {
            outbox.keep(lease, lane, frontier, tails);
            model.leaseModel.wrote(lease);
        }

        @Override
        public long waiting(int lane) {
            return outbox.waiting(lane);
        }
    }

    private final class RecordingCursors implements Cursors<MemoryTransaction> {
        private final Cursors<MemoryTransaction> cursors;

        RecordingCursors(Cursors<MemoryTransaction> cursors) {
            this.cursors = cursors;
        }

        @Override
        public Cursor cursor(Layout.Attachment attachment, int partition) {
            return cursors.cursor(attachment, partition);
        }

        @Override
        public long gateBound(Layout.Attachment attachment) {
            return cursors.gateBound(attachment);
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
            model.reportedLate(attachment, versions);
        }

        @Override
        public void advance(Checkpoint advance) {
            try {
                cursors.advance(advance);
            } catch (FanoutException refused) {
                model.checkpointRejected(advance);
                throw refused;
            }
            model.advanced(advance, store);
        }

        @Override
        public boolean advance(String child, Delivery<MemoryTransaction> delivery) throws Exception {
            DeliveryCapture deliveryCapture = new DeliveryCapture();
            try {
                boolean committed = cursors.advance(child, tx -> {
                    deliveryCapture.tx = tx;
                    deliveryCapture.step = delivery.in(tx);
                    return deliveryCapture.step;
                });
                if (committed && deliveryCapture.step != null && deliveryCapture.tx != null) {
                    model.committed(deliveryCapture.step, staged(deliveryCapture.tx));
                    model.advanced(deliveryCapture.step, store);
                }
                return committed;
            } finally {
                staged.remove(deliveryCapture.tx);
            }
        }

        @Override
        public Gate gate(Layout.Attachment attachment, EntityRef entity) {
            return cursors.gate(attachment, entity);
        }
    }

    private static final class DeliveryCapture {
        @Nullable
        MemoryTransaction tx;

        Cursors.@Nullable Checkpoint step;
    }

    private final class RecordingAttachments implements Attachments {
        private final Attachments attachments;

        RecordingAttachments(Attachments attachments) {
            this.attachments = attachments;
        }

        private <R> R changed(R result) {
            RecordingStore.this.changed();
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
        public boolean rename(String child, String newName) {
            return changed(attachments.rename(child, newName));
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

    private final class RecordingRetention implements Retention {
        private final Retention retention;

        RecordingRetention(Retention retention) {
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
                model.leaseModel.wrote(lease);
                long first = store.log()
                        .read(partition, 0, 1, Long.MAX_VALUE, Duration.ZERO)
                        .records()
                        .get(0)
                        .position();
                model.removed(partition, 0, first);
            }
            return batch;
        }

        @Override
        public void storeDropBehind(Map<Integer, Boolean> declared) {
            retention.storeDropBehind(declared);
        }

        @Override
        public Set<Integer> dropping() {
            return retention.dropping();
        }

        @Override
        public List<Holder> holders(int stream, Instant before) {
            return retention.holders(stream, before);
        }
    }

    private final class RecordingLeases implements Leases {
        private final Leases leases;

        RecordingLeases(Leases leases) {
            this.leases = leases;
        }

        @Override
        public long join(String name, Duration leaseLength, Set<String> children) {
            long node = leases.join(name, leaseLength, children);
            model.leaseModel.joined(node, leaseLength, now.getAsLong());
            return node;
        }

        @Override
        public boolean beat(long node) {
            boolean known = leases.beat(node);
            if (known) {
                model.leaseModel.heartbeat(node, now.getAsLong());
            }
            return known;
        }

        @Override
        public void knows(long node, Set<String> children) {
            leases.knows(node, children);
        }

        @Override
        public Survey survey() {
            leasesReadAt = now.getAsLong();
            Survey survey = leases.survey();
            layout = survey.layout();
            surveyedNodes = survey.nodes();
            return survey;
        }

        @Override
        public Optional<Lease> take(String resource, long seen, long node) {
            Optional<Lease> taken = leases.take(resource, seen, node);
            taken.ifPresent(lease -> {
                model.leaseModel.taken(lease, leasesReadAt);
                model.delays.taken(lease, store);
                ownerships.put(resource, new Ownership(lease, attachmentOf(resource)));
                layout.attachments().stream()
                        .filter(child -> resource.startsWith("child/" + child.child() + "/"))
                        .forEach(child -> reading.put(child.child(), layout.reading(child)));
            });
            return taken;
        }

        @Override
        public void release(Lease lease) {
            leases.release(lease);
            model.leaseModel.released(lease);
        }

        @Override
        public void remove(long node) {
            leases.remove(node);
            model.leaseModel.nodeRemoved(node);
        }
    }

    /** Returns the attachment that this node last saw for a resource, for which it takes the lease. */
    @Nullable
    private AttachmentModel attachmentOf(String resource) {
        String[] parts = resource.split("/", -1);
        return !parts[0].equals("child")
                ? null
                : layout.attachment(parts[1])
                        .map(attachment -> model.attachment(attachment.no()))
                        .orElse(null);
    }
}
