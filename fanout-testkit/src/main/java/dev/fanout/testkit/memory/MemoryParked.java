// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.EntityRef;
import dev.fanout.ParkedEntity;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.Parked;
import dev.fanout.internal.store.ParkedCause;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Implements {@link Parked} in memory. */
final class MemoryParked implements Parked {

    private final MemoryDatabase database;
    private final NodeConnection nodeConnection;
    private final StoreConfig storeConfig;

    MemoryParked(MemoryDatabase database, NodeConnection nodeConnection, StoreConfig storeConfig) {
        this.database = database;
        this.nodeConnection = nodeConnection;
        this.storeConfig = storeConfig;
    }

    @Override
    public List<Request> requests(Layout.Attachment attachment, int partition, int limit) {
        return nodeConnection.read(
                () -> database.parked.requests(attachment, partition, limit, database.entities::name));
    }

    @Override
    public List<LogRecord> events(Layout.Attachment attachment, long entityNo, int limit, long bytes) {
        return nodeConnection.read(
                () -> LogTable.upTo(database.parked.events(attachment, entityNo), limit, bytes).stream()
                        .map(row -> row.record(storeConfig.codec()))
                        .toList());
    }

    @Override
    public List<LogRecord> firstEvents(Layout.Attachment attachment, List<Long> entities, int limit, long bytes) {
        return nodeConnection.read(() -> entities.stream()
                .flatMap(entity -> LogTable.upTo(database.parked.events(attachment, entity), limit, bytes).stream())
                .filter(row -> row.event().size() <= bytes)
                .map(row -> row.record(storeConfig.codec()))
                .toList());
    }

    @Override
    public List<Long> withoutEvents(Layout.Attachment attachment, List<Long> entities) {
        return nodeConnection.read(() -> entities.stream()
                .filter(entity -> database.parked.events(attachment, entity).isEmpty())
                .toList());
    }

    @Override
    public List<LogRecord> eventsBefore(
            Layout.Attachment attachment, long entityNo, long version, int limit, long bytes) {
        return events(attachment, entityNo, Integer.MAX_VALUE, Long.MAX_VALUE).stream()
                .filter(record -> record.event().version() < version)
                .sorted(Comparator.comparingLong(
                                (LogRecord record) -> record.event().version())
                        .reversed())
                .limit(limit)
                .toList();
    }

    @Override
    public long count(Layout.Attachment attachment, int partition, long from, long to) {
        return nodeConnection.read(() -> database.parked.count(attachment, partition, from, to));
    }

    @Override
    public long request(Layout.Attachment attachment, Selection selection, Action action) {
        return notifying(attachment, () -> database.parked.request(attachment, selection, action, database.entities));
    }

    private long notifying(Layout.Attachment attachment, LongSupplier request) {
        return nodeConnection.write(() -> {
            long affected = request.getAsLong();
            if (affected > 0) {
                new RebuildCursors(database).recordDiscards(attachment);
                database.wakes.requested();
            }
            return affected;
        });
    }

    @Override
    public Optional<ParkedEntity> find(Layout.Attachment attachment, EntityRef entity) {
        return nodeConnection.read(() -> database.entities
                .row(entity)
                .flatMap(row -> database.parked.find(attachment, row.no(), database.entities)));
    }

    @Override
    public List<ParkedCause> causes(Layout.Attachment attachment, int limit) {
        return nodeConnection.read(() -> database.parked.causes(attachment, limit));
    }

    @Override
    public Instant now() {
        return nodeConnection.read(database.clock::instant);
    }

    @Override
    public List<Map.Entry<Position, ParkedEntity>> search(
            Layout.Attachment attachment, Selection selection, Position after, int limit, boolean counted) {
        return nodeConnection.read(
                () -> database.parked.search(attachment, selection, after, limit, counted, database.entities));
    }

    @Override
    public List<Selected> select(
            Layout.Attachment attachment,
            @Nullable String causeKey,
            @Nullable EntityRef entity,
            Instant parkedUntil,
            Instant publishedUntil) {
        return nodeConnection.read(() -> database.parked.select(
                attachment,
                causeKey,
                no -> entity == null || database.entities.name(no).equals(Optional.of(entity)),
                parkedUntil,
                publishedUntil));
    }

    @Override
    public long requestSelected(Layout.Attachment attachment, List<Selected> selected, Action action) {
        return notifying(attachment, () -> database.parked.requestSelected(attachment, selected, action));
    }

    @Override
    public int retryParked(Layout.Attachment attachment, List<Duration> schedule, int limit) {
        return (int) notifying(attachment, () -> database.parked.retry(attachment, current(schedule), limit));
    }

    @Override
    public int retryTransient(Layout.Attachment attachment, List<Duration> schedule, Duration staleAfter, int limit) {
        return (int) notifying(
                attachment, () -> database.parked.retryTransient(attachment, current(schedule), staleAfter, limit));
    }

    @Override
    public int retryNow(
            Layout.Attachment attachment, int partition, boolean declared, int retries, Duration staleAfter) {
        return (int) notifying(
                attachment,
                () -> database.parked.retryNow(
                        attachment,
                        partition,
                        declared,
                        retries,
                        database.clock.instant().minus(staleAfter)));
    }

    @Override
    public boolean isWaiting(Layout.Attachment attachment, long entityNo, int retries) {
        return nodeConnection.read(() -> database.parked.isWaiting(attachment, entityNo, retries));
    }

    @Override
    public List<Waiting> waiting(int retries, Duration staleAfter) {
        return nodeConnection.read(() -> {
            Instant staleUntil = database.clock.instant().minus(staleAfter);
            List<Waiting> ofInstances = new ArrayList<>();
            BlockTable blocks = database.queues.blocks;
            for (Layout.Attachment queue : database.layout.layout().attachments()) {
                instances(queue.child()).stream()
                        .flatMap(instance -> blocks.rows(instance.no()))
                        .filter(row -> row.block().parked())
                        .map(row -> ParkedTable.countOne(
                                queue.no(),
                                blocks.isWaiting(row, retries, staleUntil),
                                row.block().cause()))
                        .forEach(ofInstances::add);
            }
            return database.parked.waiting(retries, staleUntil, ofInstances);
        });
    }

    @Override
    public List<Integer> waitingAttachments(int retries, Duration staleAfter) {
        return waiting(retries, staleAfter).stream().map(Waiting::attachment).toList();
    }

    @Override
    public int retryDead(String queue, List<Duration> schedule, int limit) {
        return nodeConnection.write(() -> {
            int requeued = 0;
            for (QueueTable.InstanceRow instance : instances(queue)) {
                requeued += database.claims.retry(instance.no(), current(schedule), limit - requeued);
            }
            return requeued;
        });
    }

    @Override
    public List<InstanceEntity> takeDueInstanceEntities(String queue, List<Duration> schedule, int limit) {
        return takeInstanceEntities(queue, schedule, row -> true, true, limit);
    }

    @Override
    public List<InstanceEntity> takeWaitingInstanceEntities(
            String queue, List<Duration> schedule, Duration staleAfter, boolean counts, int limit) {
        Predicate<BlockTable.BlockRow> waits = row -> database.queues.blocks.isWaiting(
                row, schedule.size(), database.clock.instant().minus(staleAfter));
        return takeInstanceEntities(queue, schedule, waits, counts, limit);
    }

    private List<InstanceEntity> takeInstanceEntities(
            String queue, List<Duration> schedule, Predicate<BlockTable.BlockRow> applies, boolean counts, int limit) {
        return nodeConnection.write(() -> {
            List<InstanceEntity> due = new ArrayList<>();
            BlockTable blocks = database.queues.blocks;
            for (QueueTable.InstanceRow instance : instances(queue)) {
                for (BlockTable.BlockRow row : blocks.rows(instance.no()).toList()) {
                    if (due.size() < limit && applies.test(row) && blocks.takeIfDue(row, current(schedule), counts)) {
                        EntityRef entity =
                                database.entities.name(row.block().entityNo()).orElseThrow();
                        due.add(new InstanceEntity(instance.spec().id(), entity));
                    }
                }
            }
            return due;
        });
    }

    @Override
    public Map<EntityRef, RetryState> retryStates(
            Layout.Attachment attachment, @Nullable String instance, List<EntityRef> entities) {
        return nodeConnection.read(() -> {
            Map<EntityRef, RetryState> states = new HashMap<>();
            for (EntityRef entity : entities) {
                database.entities
                        .row(entity)
                        .flatMap(row -> instance == null
                                ? database.parked.retryState(attachment, row.no())
                                : database.queues
                                        .find(attachment.child(), entity.tenant(), instance)
                                        .flatMap(one -> database.queues.blocks.retryState(one.no(), row.no())))
                        .ifPresent(state -> states.put(entity, state));
            }
            return states;
        });
    }

    private List<QueueTable.InstanceRow> instances(String queue) {
        return database.queues.instances(queue).filter(row -> !row.removed()).toList();
    }

    private RetrySchedule current(List<Duration> schedule) {
        return new RetrySchedule(schedule, database.clock.instant());
    }
}
