// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.Children.DiscardResult;
import dev.fanout.EntityRef;
import dev.fanout.internal.store.EventRequests;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.Leases;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Implements {@link EventRequests} in memory, where no node runs an earlier release. */
record MemoryEventRequests(MemoryDatabase database, NodeConnection nodeConnection) implements EventRequests {

    record Key(int attachment, String epoch, long entityNo, long version) {

        Key(Attachment attachment, Request request) {
            this(attachment.no(), attachment.epoch(), request.entityNo(), request.version());
        }

        boolean isOf(Attachment other) {
            return attachment == other.no() && epoch.equals(other.epoch());
        }
    }

    /** Returns the partitions with open requests. */
    static Stream<Leases.Asked> asked(MemoryDatabase database) {
        return database.discards.entrySet().stream()
                .filter(row -> !row.getValue().accepted()
                        && database.layout.layout().attachments().stream().anyMatch(row.getKey()::isOf))
                .map(row -> new Leases.Asked(
                        row.getKey().attachment(), row.getValue().partition()));
    }

    /** Returns whether an attachment has given up the event of a request. */
    static boolean isAccepted(MemoryDatabase database, Attachment attachment, Request request) {
        Request stored = database.discards.get(new Key(attachment, request));
        return stored != null && stored.accepted();
    }

    @Override
    public void request(Attachment attachment, int partition, EntityRef entity, long version) {
        nodeConnection.write(() -> {
            database.entities
                    .row(entity)
                    .map(row -> new Request(row.no(), entity, version, partition, false))
                    .filter(request -> !isAccepted(database, attachment, request))
                    .ifPresent(
                            request -> database.undoLog.put(database.discards, new Key(attachment, request), request));
            database.wakes.requested();
            return true;
        });
    }

    @Override
    public List<Request> requests(Attachment attachment) {
        return nodeConnection.read(() -> database.discards.entrySet().stream()
                .filter(row -> row.getKey().isOf(attachment))
                .map(Map.Entry::getValue)
                .sorted(Comparator.comparingLong(Request::entityNo).thenComparingLong(Request::version))
                .toList());
    }

    @Override
    public DiscardResult discardItems(String queue, EntityRef entity, long version) {
        return nodeConnection.write(() -> {
            long entityNo = database.entities.row(entity).map(row -> row.no()).orElse(0L);
            Predicate<QueueTable.QueuedItem> ofEvent = item -> item.entityNo() == entityNo && item.version() == version;
            List<Long> instances = database.queues
                    .instances(queue)
                    .filter(row -> !row.removed())
                    .map(QueueTable.InstanceRow::no)
                    .toList();
            List<ClaimTable.UnsettledItem> held = instances.stream()
                    .flatMap(database.claims::of)
                    .filter(entry -> ofEvent.test(entry.item()))
                    .toList();
            if (held.stream().anyMatch(entry -> entry.itemState() == ClaimTable.ItemState.IN_FLIGHT)
                    || instances.stream()
                            .anyMatch(
                                    no -> database.claims.inFlight(no).stream().anyMatch(ofEvent))) {
                return DiscardResult.NO_ANSWER;
            }
            Instant now = database.clock.instant();
            List<ClaimTable.UnsettledItem> failing = held.stream()
                    .filter(entry -> !entry.cause().isEmpty() || entry.due().isAfter(now))
                    .toList();
            failing.forEach(entry -> database.claims.discard(entry, now));
            if (!failing.isEmpty()) {
                return DiscardResult.DISCARDED;
            }
            return instances.stream()
                            .anyMatch(
                                    no -> database.claims.unsettled(no).stream().anyMatch(ofEvent))
                    ? DiscardResult.NOT_FAILING
                    : DiscardResult.APPLIED;
        });
    }

    @Override
    public Optional<String> instanceHolding(String queue, EntityRef entity, long version) {
        return nodeConnection.read(() -> database.entities
                .row(entity)
                .flatMap(row -> database.queues
                        .instances(queue)
                        .filter(instance -> !instance.removed() && holds(instance.no(), row.no(), version))
                        .map(instance -> instance.spec().id())
                        .min(Comparator.naturalOrder())));
    }

    private boolean holds(long instance, long entityNo, long version) {
        return database.queues
                .blocks
                .find(instance, entityNo)
                .filter(block -> block.events().containsKey(version))
                .isPresent();
    }

    @Override
    public boolean accept(Lease lease, Attachment attachment, Request request) {
        return nodeConnection.write(() -> {
            Key key = new Key(attachment, request);
            boolean accepts = database.leases.isOwned(lease) && database.discards.containsKey(key);
            if (accepts) {
                database.undoLog.put(
                        database.discards,
                        key,
                        new Request(
                                request.entityNo(), request.entity(), request.version(), request.partition(), true));
            }
            return accepts;
        });
    }

    @Override
    public boolean remove(Attachment attachment, Request request) {
        return nodeConnection.write(() -> {
            Key key = new Key(attachment, request);
            Request stored = database.discards.get(key);
            return stored != null && !stored.accepted() && database.undoLog.remove(database.discards, key) > 0;
        });
    }
}
