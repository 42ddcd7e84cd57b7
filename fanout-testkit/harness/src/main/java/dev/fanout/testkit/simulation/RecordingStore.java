// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.EntityRef;
import dev.fanout.FanoutException;
import dev.fanout.internal.store.Attachments;
import dev.fanout.internal.store.Cursors;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.Leases;
import dev.fanout.internal.store.Lifecycle;
import dev.fanout.internal.store.Outbox;
import dev.fanout.internal.store.Parked;
import dev.fanout.internal.store.RebuildRecords;
import dev.fanout.internal.store.Repartitioning;
import dev.fanout.internal.store.Retention;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.store.StreamPartition;
import dev.fanout.testkit.internal.Parts;
import dev.fanout.testkit.internal.Parts.Call;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.simulation.PartitionLog.Entry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Wraps a node's store and immediately reports each committed write to the model. Runs below the fault injection, so it
 * also sees commits whose responses the engine never receives.
 */
final class RecordingStore {

    private final Storage<MemoryTransaction> store;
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

    RecordingStore(Storage<MemoryTransaction> store, Model model, LongSupplier now) {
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

    /** Returns the store whose writes the model sees. */
    Storage<MemoryTransaction> storage() {
        Storage<MemoryTransaction> recorded = Parts.intercept(store, Lifecycle.class, "open", this::open);
        recorded = Parts.intercept(recorded, Outbox.class, this::outbox);
        recorded = Parts.intercept(recorded, Cursors.class, this::cursors);
        recorded = Parts.intercept(recorded, Attachments.class, this::attachments);
        recorded = Parts.intercept(recorded, Parked.class, "request", this::request);
        recorded = Parts.intercept(recorded, Retention.class, "remove", this::remove);
        recorded = Parts.intercept(recorded, Repartitioning.class, this::repartitioning);
        recorded = Parts.intercept(recorded, RebuildRecords.class, this::rebuilds);
        return Parts.intercept(recorded, Leases.class, this::leases);
    }

    private Layout open(Call call) {
        Layout opened = call.proceed();
        model.changed(store, opened);
        onOpened.run();
        return opened;
    }

    /** Returns the nodes that were alive at this node's last survey. */
    private List<Leases.Node> liveNodes() {
        return surveyedNodes.stream()
                .filter(node -> model.leaseModel.isAlive(node.no(), leasesReadAt))
                .toList();
    }

    private Object outbox(Call call) {
        Object result = call.proceed();
        if (result instanceof Outbox.Publication publication) {
            Collection<StreamPartition> partitions = publication.placed().stream()
                    .map(Outbox.Placed::at)
                    .distinct()
                    .toList();
            if (!partitions.isEmpty()) {
                model.published(call.<Outbox.Request>argument(0).lease(), partitions, store.log());
            }
        } else if (call.name().equals("keep")) {
            model.leaseModel.wrote(call.argument(0));
        }
        return result;
    }

    private @Nullable Object cursors(Call call) throws Exception {
        if (call.name().equals("advance")) {
            if (call.argument(0) instanceof Cursors.Checkpoint checkpoint) {
                advance(checkpoint);
                return null;
            }
            return deliver(call.argument(0), call.argument(1));
        }
        Object result = call.proceed();
        if (call.name().equals("delivered")) {
            model.reportedLate(call.argument(0), call.argument(1));
        }
        return result;
    }

    private void advance(Cursors.Checkpoint checkpoint) {
        try {
            store.cursors().advance(checkpoint);
        } catch (FanoutException refused) {
            model.checkpointRejected(checkpoint);
            throw refused;
        }
        model.advanced(checkpoint, store);
    }

    private boolean deliver(String child, Cursors.Delivery<MemoryTransaction> delivery) throws Exception {
        DeliveryCapture deliveryCapture = new DeliveryCapture();
        try {
            boolean committed = store.cursors().advance(child, tx -> {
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

    private static final class DeliveryCapture {
        @Nullable
        MemoryTransaction tx;

        Cursors.@Nullable Checkpoint step;
    }

    private Object attachments(Call call) {
        Object result = call.proceed();
        switch (call.name()) {
            case "attach", "rename", "detach", "delete" -> changed();
            case "sweep" -> model.checkCursors(store);
            case "adoptDelay" -> {
                if ((boolean) result) {
                    model.delays.adopted(call.argument(1), call.argument(2), liveNodes());
                }
            }
            default -> {}
        }
        return result;
    }

    /** Records a discard request, so that the model knows which events may be discarded. */
    private long request(Call call) {
        long affected = call.proceed();
        AttachmentModel attached =
                model.attachment(call.<Layout.Attachment>argument(0).no());
        if (call.argument(2) == Parked.Action.DISCARD && attached != null) {
            attached.allowDiscard(
                    Optional.ofNullable(call.<Parked.Selection>argument(1).entity()));
        }
        return affected;
    }

    private Retention.Batch remove(Call call) {
        Retention.Batch batch = call.proceed();
        if (batch.records() > 0) {
            StreamPartition partition = call.argument(1);
            model.leaseModel.wrote(call.argument(0));
            long first = store.log()
                    .read(partition, 0, 1, Long.MAX_VALUE, Duration.ZERO)
                    .records()
                    .get(0)
                    .position();
            model.removed(partition, 0, first);
        }
        return batch;
    }

    private Object repartitioning(Call call) {
        Object result = call.proceed();
        if (call.name().equals("repartition")) {
            changed();
        } else if (call.name().equals("pass") && (boolean) result) {
            model.passed(call.argument(0), call.argument(1));
        }
        return result;
    }

    private Object rebuilds(Call call) {
        Object result = call.proceed();
        switch (call.name()) {
            case "begin", "cancel", "forceSwitch", "checkStoreId", "emptied", "proceed" -> changed();
            default -> {}
        }
        return result;
    }

    private Object leases(Call call) {
        if (call.name().equals("survey")) {
            leasesReadAt = now.getAsLong();
        }
        Object result = call.proceed();
        switch (call.name()) {
            case "join" -> model.leaseModel.joined((long) result, call.argument(1), now.getAsLong());
            case "beat" -> {
                if ((boolean) result) {
                    model.leaseModel.heartbeat(call.argument(0), now.getAsLong());
                }
            }
            case "survey" -> {
                Leases.Survey survey = (Leases.Survey) result;
                layout = survey.layout();
                surveyedNodes = survey.nodes();
            }
            case "take" -> ((Optional<?>) result).ifPresent(lease -> taken(call.argument(0), (Lease) lease));
            case "release" -> model.leaseModel.released(call.argument(0));
            case "remove" -> model.leaseModel.nodeRemoved(call.argument(0));
            default -> {}
        }
        return result;
    }

    private void taken(String resource, Lease lease) {
        model.leaseModel.taken(lease, leasesReadAt);
        model.delays.taken(lease, store);
        ownerships.put(resource, new Ownership(lease, attachmentOf(resource)));
        layout.attachments().stream()
                .filter(child -> resource.startsWith("child/" + child.child() + "/"))
                .forEach(child -> reading.put(child.child(), layout.reading(child)));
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
