// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.Queue.InstanceStatus;
import dev.fanout.internal.store.Claims;
import dev.fanout.internal.store.InstanceControls;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.testkit.memory.ClaimTable.ItemState;
import dev.fanout.testkit.memory.ClaimTable.UnsettledItem;
import dev.fanout.testkit.memory.QueueTable.InstanceRow;
import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** Implements {@link InstanceControls} in memory. */
record MemoryInstanceControls(MemoryDatabase database, NodeConnection nodeConnection) implements InstanceControls {

    static boolean isQueuePaused(MemoryDatabase database, String queue) {
        return database.layout
                .layout()
                .attachment(queue)
                .filter(Attachment::paused)
                .isPresent();
    }

    /** Returns whether an instance or its queue is paused. */
    static boolean isPaused(MemoryDatabase database, InstanceRow row) {
        return database.queues.isPaused(row.no()) || isQueuePaused(database, row.queue());
    }

    @Override
    public boolean pause(long instance, boolean paused) {
        return nodeConnection.write(() -> {
            boolean changes = database.queues.isPaused(instance) != paused;
            database.queues.pause(instance, paused);
            return changes;
        });
    }

    @Override
    public Set<Long> paused(List<Long> instances) {
        return nodeConnection.read(
                () -> instances.stream().filter(database.queues::isPaused).collect(Collectors.toSet()));
    }

    @Override
    public long retryNow(long instance) {
        return nodeConnection.write(() -> {
            Instant now = database.clock.instant();
            List<UnsettledItem> waiting = database.claims.waiting(instance);
            waiting.forEach(entry -> database.claims.retryNow(entry, now));
            return (long) waiting.size();
        });
    }

    @Override
    public Optional<InstanceStatus> status(String queue, String tenant, String id) {
        return nodeConnection.read(() -> database.queues.find(queue, tenant, id).map(this::status));
    }

    @Override
    public List<InstanceStatus> statuses(String queue, Selection selection, int limit) {
        return nodeConnection.read(() -> database.queues
                .instances(queue)
                .filter(row -> !row.removed() && isSelected(row.no(), selection))
                .map(this::status)
                .sorted(Comparator.comparing(InstanceStatus::tenant).thenComparing(InstanceStatus::instance))
                .limit(limit)
                .toList());
    }

    private boolean isSelected(long instance, Selection selection) {
        return switch (selection) {
            case FAILING ->
                !database.claims.retrying(instance, database.clock.instant()).isEmpty();
            case PAUSED -> database.queues.isPaused(instance);
            case WITH_DEAD_ITEMS -> !database.claims.dead(instance).isEmpty();
        };
    }

    private InstanceStatus status(InstanceRow row) {
        List<UnsettledItem> retrying = database.claims.retrying(row.no(), database.clock.instant());
        Optional<UnsettledItem> latest = (retrying.isEmpty() ? database.claims.dead(row.no()) : retrying)
                .stream().reduce((one, next) -> next.since().isBefore(one.since()) ? one : next);
        return new InstanceStatus(
                row.spec().tenant(),
                row.spec().id(),
                database.queues.isPaused(row.no()),
                retrying.size(),
                latest.map(entry -> entry.cause().isEmpty() ? Claims.DEFERRED : entry.cause())
                        .orElse(null),
                latest.map(UnsettledItem::since).orElse(null),
                retrying.stream()
                        .filter(entry -> entry.itemState() == ItemState.WAITING)
                        .map(entry -> Collections.max(List.of(entry.due(), database.clock.instant())))
                        .min(Comparator.naturalOrder())
                        .orElse(null));
    }
}
