// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.Rebuild;
import dev.fanout.internal.store.Attachments.Stored;
import dev.fanout.internal.store.Erasures;
import dev.fanout.internal.store.Erasures.ErasedTypes;
import dev.fanout.internal.store.Erasures.OfChild;
import dev.fanout.internal.store.Erasures.OfQueue;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.testkit.memory.ErasureTable.ErasureRow;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Reads from the tables who may hold data of an erased entity. The caller holds the database's monitor. */
final class ErasureEvidenceReader {

    private final MemoryDatabase database;
    private final Layout layout;

    ErasureEvidenceReader(MemoryDatabase database) {
        this.database = database;
        this.layout = database.layout.layout();
    }

    OfChild ofChild(Attachment child, long entity, ErasureRow erasure) {
        List<Attachment> below = below(child);
        boolean received = hasReceived(child, entity) || below.stream().anyMatch(one -> hasReceived(one, entity));
        boolean isOlder = database.rebuilds
                .beginning(child.no())
                .filter(start -> entity <= start.lastEntity())
                .isPresent();
        boolean unrecorded = needsRebuild(child)
                || hasDiscarded(child)
                || isOlder
                || database.erasures.hasExpired(entity)
                || database.rebuilds.running().stream()
                        .anyMatch(rebuild -> below.stream().anyMatch(one -> one.no() == rebuild.attachment()));
        return new OfChild(
                erasure.version(),
                database.entities
                        .event(entity, erasure.version() - 1)
                        .filter(event ->
                                Erasures.KEPT.equals(event.facts().headers().get(Erasures.HEADER)))
                        .filter(event -> !hasGivenUp(child, entity, event.version()))
                        .map(event -> event.facts().type())
                        .orElse(null),
                received,
                unrecorded,
                child.no() <= erasure.lastAttachment(),
                isOlder && database.layout.filters.hadOtherFilter(child.declared()),
                database.layout.filters.all(child.declared()),
                types(entity, erasure));
    }

    OfQueue ofQueue(String queue, long entity, ErasureRow erasure) {
        Set<Long> received = database.queues
                .instances(queue)
                .filter(instance -> !instance.removed())
                .map(QueueTable.InstanceRow::no)
                .filter(instance -> database.queues.hasReceived(instance, entity)
                        || database.queues.blocks.find(instance, entity).isPresent())
                .collect(Collectors.toSet());
        String tenant = erasure.tenant();
        Set<Long> unrecorded = database.queues
                .instances(queue)
                .filter(instance -> database.erasures.hasExpired(entity)
                        && !instance.removed()
                        && instance.spec().tenant().equals(tenant))
                .map(QueueTable.InstanceRow::no)
                .collect(Collectors.toSet());
        return new OfQueue(received, unrecorded, types(entity, erasure));
    }

    private List<Attachment> below(Attachment parent) {
        List<Attachment> below = new ArrayList<>();
        for (Attachment one : layout.attachments()) {
            if (parent.target().equals(OptionalInt.of(one.stream()))) {
                below.add(one);
                below.addAll(below(one));
            }
        }
        return below;
    }

    private boolean hasReceived(Attachment child, long entity) {
        return database.cursors.gate(child, entity).isPresent() || database.parked.isParked(child, entity);
    }

    private boolean hasGivenUp(Attachment child, long entity, long version) {
        return database.outcomes.of(entity, child.no(), 0).anyMatch(outcome -> outcome.version() == version)
                || database.discards.entrySet().stream()
                        .anyMatch(row -> row.getKey().isOf(child)
                                && row.getKey().entityNo() == entity
                                && row.getKey().version() == version
                                && row.getValue().accepted());
    }

    /** A backfill starts from an empty store, so the mark does not count meanwhile. */
    private boolean needsRebuild(Attachment child) {
        return database.layout.child(child.child()).filter(Stored::needsRebuild).isPresent()
                && database.rebuilds.running().stream()
                        .noneMatch(one -> one.attachment() == child.no() && one.state() == Rebuild.State.FILLING);
    }

    private boolean hasDiscarded(Attachment child) {
        return database.layout.attached(child)
                && IntStream.range(
                                0,
                                layout.stream(child.stream())
                                        .map(Layout.Stream::partitions)
                                        .orElse(0))
                        .anyMatch(partition -> database.cursors
                                        .cursor(child, partition)
                                        .counts()
                                        .discarded()
                                > 0);
    }

    private ErasedTypes types(long entity, ErasureRow erasure) {
        String entityType = database.entities.name(entity).orElseThrow().type();
        return new ErasedTypes(database.erasures.types(entityType), erasure.typesRecorded());
    }
}
