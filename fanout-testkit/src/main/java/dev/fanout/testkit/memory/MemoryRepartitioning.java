// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.internal.store.InclusionRules;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Layout.PartitionSet;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.Leases;
import dev.fanout.internal.store.Repartitioning;
import dev.fanout.internal.store.StreamPartition;
import java.util.Map;
import java.util.Set;
import java.util.function.LongToIntFunction;
import java.util.stream.IntStream;

/** Implements {@link Repartitioning} in memory. */
final class MemoryRepartitioning implements Repartitioning {

    private final MemoryDatabase database;
    private final NodeConnection nodeConnection;

    MemoryRepartitioning(MemoryDatabase database, NodeConnection nodeConnection) {
        this.database = database;
        this.nodeConnection = nodeConnection;
    }

    @Override
    public boolean repartition(String name, int partitions) {
        return nodeConnection.write(() -> {
            Layout.Stream stream = database.layout.stream(name)
                    .orElseThrow(() -> new IllegalArgumentException("stream '" + name + "' does not exist"));
            if (stream.currentSet().size() == partitions) {
                return false;
            }
            Layout layout = database.layout.layout();
            new Layout(
                            layout.streams(),
                            layout.attachments(),
                            database.rebuilds.running(),
                            layout.barriers(),
                            layout.sources())
                    .checkMayRepartition(stream, partitions);
            InclusionRules.checkMayRepartition(layout, stream);
            database.layout.addSet(stream, partitions);
            layout.attachments().stream()
                    .filter(child -> child.stream() == stream.no())
                    .forEach(child -> database.layout.setReading(
                            child, layout.reading(child).index()));
            database.leases.revoke("lane/" + stream.lane());
            database.wakes.changed();
            return true;
        });
    }

    @Override
    public void storeKeepsOrder(Map<Integer, Boolean> declared) {
        nodeConnection.write(() -> {
            declared.forEach(database.layout::storeKeepsOrder);
            return true;
        });
    }

    @Override
    public Set<Integer> keepingOrder() {
        return nodeConnection.read(database.layout::keepingOrder);
    }

    @Override
    public boolean pass(Attachment attachment, int set) {
        // A call that changes nothing must not flush asynchronous commits.
        return nodeConnection.read(() -> mayPass(attachment, set))
                && nodeConnection.write(() -> mayPass(attachment, set) && move(attachment, set));
    }

    @Override
    public boolean handOverParked(Lease lease, Attachment attachment, int set, int partition, Set<Long> busy) {
        return nodeConnection.read(() -> hasFinished(attachment, set))
                && nodeConnection.write(() -> {
                    boolean finished = hasFinished(attachment, set);
                    if (finished && database.leases.isOwned(lease)) {
                        database.parked.handOver(
                                attachment, partition, busy, partitioner(database, attachment, set + 1));
                    }
                    return finished;
                });
    }

    private boolean mayPass(Attachment attachment, int set) {
        return hasFinished(attachment, set)
                && partitions(database.layout.layout().reading(attachment))
                        .mapToObj(partition -> new Leases.Asked(attachment.no(), partition))
                        .noneMatch(database.parked.partitionsWithRequests()::contains);
    }

    private boolean hasFinished(Attachment attachment, int set) {
        Layout layout = database.layout.layout();
        if (!database.layout.attached(attachment) || layout.barriers().getOrDefault(attachment.no(), -1) != set) {
            return false;
        }
        return partitions(layout.reading(attachment)).allMatch(partition -> isFinished(attachment, partition));
    }

    private boolean isFinished(Attachment attachment, int partition) {
        long head = database.log.head(new StreamPartition(attachment.stream(), partition));
        return database.cursors.cursor(attachment, partition).position() >= head
                && database.queues.behind(attachment.no(), partition).stream()
                        .noneMatch(behind -> behind.position() < head
                                && database.queues.instance(behind.instance()).isPresent());
    }

    private boolean move(Attachment attachment, int set) {
        Layout.Stream stream = database.layout.stream(attachment.stream()).orElseThrow();
        partitions(stream.set(set)).forEach(partition -> {
            database.leases.revoke("child/" + attachment.child() + "/" + partition);
            database.queues.rejoinAll(attachment.no(), partition);
        });
        enter(database, attachment, set + 1);
        database.wakes.changed();
        return true;
    }

    /** Makes an attachment read a partition set, and moves its parked and blocked entities there. */
    static void enter(MemoryDatabase database, Attachment attachment, int set) {
        LongToIntFunction partitionOf = partitioner(database, attachment, set);
        database.layout.setReading(attachment, set);
        database.parked.move(attachment, partitionOf);
        database.queues
                .instances(attachment.child())
                .forEach(instance -> database.queues.blocks.move(instance.no(), partitionOf));
    }

    private static LongToIntFunction partitioner(MemoryDatabase database, Attachment attachment, int set) {
        Layout.Stream stream = database.layout.stream(attachment.stream()).orElseThrow();
        return entity -> stream.partition(database.entities.name(entity).orElseThrow(), stream.set(set));
    }

    private static IntStream partitions(PartitionSet set) {
        return IntStream.range(set.first(), set.end());
    }
}
