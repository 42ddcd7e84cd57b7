// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.spi.Attachments;
import dev.fanout.spi.Layout.Attachment;
import dev.fanout.spi.Lease;
import dev.fanout.spi.Retention;
import dev.fanout.spi.StreamPartition;
import java.time.Instant;
import java.util.List;

/** Implements {@link Retention} in memory. */
final class MemoryRetention implements Retention {

    private final MemoryDatabase database;
    private final NodeConnection nodeConnection;

    MemoryRetention(MemoryDatabase database, NodeConnection nodeConnection) {
        this.database = database;
        this.nodeConnection = nodeConnection;
    }

    @Override
    public Instant now() {
        return nodeConnection.read(database.clock::instant);
    }

    @Override
    public Batch remove(Lease lease, StreamPartition partition, long from, Instant before, int limit) {
        return nodeConnection.writeAsync(() -> {
            database.leases.fence(lease);
            long removed = database.log.removeOld(partition, before, limit);
            List<Attachment> queues = queuesOf(partition.stream());
            database.queues.prune(
                    partition,
                    Math.min(from, behindAll(queues, partition.partition())),
                    (entity, version) -> isParked(queues, entity, version));
            return new Batch(removed, removed == 0 ? from : database.log.first(partition));
        });
    }

    private List<Attachment> queuesOf(int stream) {
        return database.layout.children().stream()
                .filter(child ->
                        child.attachment().kind().equals("QUEUE") && child.state() != Attachments.State.DETACHED)
                .map(Attachments.Stored::attachment)
                .filter(queue -> queue.stream() == stream)
                .toList();
    }

    private boolean isParked(List<Attachment> queues, long entity, long version) {
        return queues.stream()
                .anyMatch(queue -> database.parked.event(queue, entity, version).isPresent());
    }

    /** Returns the lowest cursor position among the queues. */
    private long behindAll(List<Attachment> queues, int partition) {
        return queues.stream()
                .mapToLong(queue -> database.cursors.cursor(queue, partition).position())
                .min()
                .orElse(Long.MAX_VALUE);
    }
}
