// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.Append.Content;
import dev.fanout.ChildSpec.Kind;
import dev.fanout.InstanceSpec;
import dev.fanout.InstanceSpec.Start;
import dev.fanout.Queue.Instance;
import dev.fanout.Queue.State;
import dev.fanout.RateLimits.Target;
import dev.fanout.RecordsRemovedException;
import dev.fanout.internal.store.Attachments;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Queues;
import dev.fanout.internal.store.RateLimitRecords.Source;
import dev.fanout.internal.store.Repartitioning;
import dev.fanout.internal.store.StreamPartition;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Implements {@link Queues} in memory. */
final class MemoryQueues implements Queues {

    private final MemoryDatabase database;
    private final NodeConnection nodeConnection;

    MemoryQueues(MemoryDatabase database, NodeConnection nodeConnection, StoreConfig storeConfig) {
        this.database = database;
        this.nodeConnection = nodeConnection;
    }

    @Override
    public OptionalInt register(String queue, List<Registration> instances) {
        return nodeConnection.write(() -> attached(queue)
                .map(attachment -> OptionalInt.of(register(attachment, instances)))
                .orElseGet(OptionalInt::empty));
    }

    private Optional<Attachment> attached(String queue) {
        return database.layout
                .child(queue)
                .filter(child -> child.attachment().kind().equals(Kind.QUEUE.name())
                        && child.state() != Attachments.State.DETACHED)
                .map(Attachments.Stored::attachment);
    }

    private int register(Attachment attachment, List<Registration> instances) {
        List<StreamPartition> partitions = partitions(attachment);
        partitions.stream()
                .filter(at -> database.log.first(at) > 0)
                .map(at -> database.log.from(at, 0).iterator().next().committedAt())
                .max(Comparator.naturalOrder())
                .ifPresent(oldest -> instances.forEach(one -> RecordsRemovedException.check(one.spec(), oldest)));
        int first = database.layout.layout().reading(attachment).first();
        int added = 0;
        for (Registration one : instances) {
            boolean isNew = database.queues
                    .find(attachment.child(), one.spec().tenant(), one.spec().id())
                    .isEmpty();
            QueueTable.InstanceRow row = database.queues.put(attachment.child(), one);
            if (isNew) {
                added++;
                checkStart(one.spec(), attachment, partitions.subList(0, first));
                partitions.subList(first, partitions.size()).forEach(at -> start(attachment, at, row));
            }
            if (database.queues.behind(row.no()).findAny().isPresent()) {
                database.wakes.requested();
            }
        }
        return added;
    }

    private void checkStart(InstanceSpec spec, Attachment attachment, List<StreamPartition> passed) {
        Duration retention =
                database.layout.stream(attachment.stream()).orElseThrow().retention();
        passed.stream()
                .flatMap(at -> database.log.at(at.stream(), at.partition(), database.log.head(at) - 1).stream())
                .map(LogTable.LogRow::committedAt)
                .max(Comparator.naturalOrder())
                .ifPresent(last -> Repartitioning.checkStart(
                        spec,
                        last,
                        Duration.between(last, database.clock.instant()).compareTo(retention) < 0));
    }

    private List<StreamPartition> partitions(Attachment attachment) {
        int count = database.layout.stream(attachment.stream()).orElseThrow().partitions();
        return IntStream.range(0, count)
                .mapToObj(partition -> new StreamPartition(attachment.stream(), partition))
                .toList();
    }

    private void start(Attachment attachment, StreamPartition at, QueueTable.InstanceRow row) {
        Start start = row.spec().start();
        if (start instanceof Start.Tail) {
            return;
        }
        Instant moment = start instanceof Start.Since since ? since.moment() : Instant.MIN;
        int firstUnended =
                database.log.firstUnended(database.layout.stream(at.stream()).orElseThrow());
        long position = at.partition() < firstUnended ? database.log.head(at) : positionSince(at, moment);
        database.queues.fallBehind(
                attachment.no(),
                at.partition(),
                new Behind(row.no(), position, State.CATCHING_UP, row.change(), 0, null));
    }

    private long positionSince(StreamPartition at, Instant moment) {
        return database.log.from(at, 0).stream()
                .filter(record -> !record.committedAt().isBefore(moment))
                .mapToLong(LogTable.LogRow::position)
                .findFirst()
                .orElseGet(() -> database.log.head(at));
    }

    @Override
    public long horizon(Attachment attachment, int partition) {
        StreamPartition at = new StreamPartition(attachment.stream(), partition);
        return nodeConnection.read(() -> attachment.delay().isZero()
                ? database.log.head(at)
                : positionSince(
                        at, database.clock.instant().minus(attachment.delay()).plusNanos(1)));
    }

    @Override
    public boolean remove(String queue, String tenant, String id) {
        return nodeConnection.write(() -> {
            Optional<QueueTable.InstanceRow> row =
                    attached(queue).flatMap(attachment -> database.queues.find(queue, tenant, id));
            row.ifPresent(database.queues::remove);
            row.ifPresent(removed -> database.rateLimits.remove(Target.ofInstance(queue, tenant, id), Source.OPERATOR));
            return row.isPresent();
        });
    }

    @Override
    public List<Instance> list(String queue, String tenant, int limit) {
        return nodeConnection.read(() -> database.queues
                .instances(queue)
                .filter(row -> !row.removed() && row.spec().tenant().equals(tenant))
                .sorted(Comparator.comparing(row -> row.spec().id()))
                .limit(limit)
                .map(this::instance)
                .toList());
    }

    private Instance instance(QueueTable.InstanceRow row) {
        InstanceSpec spec = row.spec();
        String config = row.registration().config();
        InstanceSpec stored = new InstanceSpec(
                spec.tenant(),
                spec.id(),
                spec.policy(),
                spec.inFlight(),
                spec.depthLimit(),
                spec.filter(),
                spec.function(),
                config == null ? null : new Content(config, null),
                new Start.Tail());
        long lost = database.queues.lost(row.no());
        long discarded = database.queues.discarded(row.no());
        Stream<Instance> behind = database.queues
                .behind(row.no())
                .map(one -> new Instance(stored, one.state(), one.cause(), lost, discarded));
        Stream<Instance> blocked = database.queues
                .blocks
                .rows(row.no())
                .map(BlockTable.BlockRow::block)
                .map(one -> new Instance(
                        stored, one.parked() ? State.PARKED : State.FAILING, one.cause(), lost, discarded));
        return Stream.concat(behind, blocked)
                .max(Comparator.comparing(Instance::state))
                .orElseGet(() -> new Instance(stored, State.FLOWING, null, lost, discarded));
    }

    @Override
    public Map<String, Set<String>> functions() {
        return nodeConnection.read(() -> {
            Map<String, Set<String>> functions = new HashMap<>();
            database.queues
                    .instances()
                    .filter(row -> !row.removed() && row.spec().function() != null)
                    .forEach(row -> functions
                            .computeIfAbsent(row.queue(), queue -> new HashSet<>())
                            .add(row.spec().function()));
            return functions;
        });
    }

    @Override
    public List<Subscription> changes(String queue, long since, int limit) {
        return nodeConnection.read(() -> database.queues
                .instances(queue)
                .filter(row -> row.change() > since)
                .sorted(Comparator.comparingLong(QueueTable.InstanceRow::change))
                .limit(limit)
                .map(MemoryQueues::subscription)
                .toList());
    }

    private static Subscription subscription(QueueTable.InstanceRow row) {
        InstanceSpec spec = row.spec();
        return new Subscription(
                row.no(),
                row.change(),
                row.removed(),
                row.late(),
                spec.tenant(),
                spec.id(),
                spec.depthLimit(),
                spec.filter().json(),
                spec.function(),
                row.registration().config(),
                row.registration().allTenants());
    }

    @Override
    public List<Behind> behind(Attachment attachment, int partition) {
        return nodeConnection.read(() -> database.queues.behind(attachment.no(), partition));
    }

    @Override
    public Map<Long, Integer> depths(Collection<Long> instances, int atMost) {
        return nodeConnection.read(() -> {
            Map<Long, Integer> depths = new HashMap<>();
            instances.forEach(no -> depths.put(
                    no, Math.min(atMost, database.claims.unsettled(no).size())));
            return depths;
        });
    }

    @Override
    public Map<Long, Integer> backlogs(Collection<Long> instances, int atMost) {
        return nodeConnection.read(() -> {
            Map<Long, Integer> backlogs = new HashMap<>();
            instances.forEach(no -> backlogs.put(no, Math.min(atMost, database.claims.backlog(no))));
            return backlogs;
        });
    }
}
