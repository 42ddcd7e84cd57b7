// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.Children.DiscardResult;
import dev.fanout.EntityRef;
import dev.fanout.internal.store.EventDiscards;
import dev.fanout.internal.store.EventOutcome;
import dev.fanout.internal.store.EventOutcome.State;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.Leases;
import dev.fanout.internal.store.Parked.Position;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Implements {@link EventDiscards} in memory, where no node runs an earlier release. */
record MemoryEventDiscards(MemoryDatabase database, NodeConnection nodeConnection) implements EventDiscards {

    private static final Comparator<Position> OLDEST_FIRST =
            Comparator.comparing(Position::parkedAt).thenComparingLong(Position::entityNo);

    record Key(int attachment, String epoch, long entityNo, long version) {

        Key(Attachment attachment, Discard discard) {
            this(attachment.no(), attachment.epoch(), discard.entityNo(), discard.version());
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
    static boolean isAccepted(MemoryDatabase database, Attachment attachment, Discard discard) {
        Discard stored = database.discards.get(new Key(attachment, discard));
        return stored != null && stored.accepted();
    }

    @Override
    public void request(Attachment attachment, int partition, EntityRef entity, long version) {
        nodeConnection.write(() -> {
            database.entities
                    .row(entity)
                    .map(row -> new Discard(row.no(), entity, version, partition, false))
                    .filter(discard -> !isAccepted(database, attachment, discard))
                    .ifPresent(
                            discard -> database.undoLog.put(database.discards, new Key(attachment, discard), discard));
            database.wakes.requested();
            return true;
        });
    }

    @Override
    public List<Discard> discards(Attachment attachment) {
        return nodeConnection.read(() -> database.discards.entrySet().stream()
                .filter(row -> row.getKey().isOf(attachment))
                .map(Map.Entry::getValue)
                .sorted(Comparator.comparingLong(Discard::entityNo).thenComparingLong(Discard::version))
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
    public boolean accept(Lease lease, Attachment attachment, Discard discard) {
        return nodeConnection.write(() -> {
            Key key = new Key(attachment, discard);
            boolean accepts = database.leases.isOwned(lease) && database.discards.containsKey(key);
            if (accepts) {
                database.undoLog.put(
                        database.discards,
                        key,
                        new Discard(
                                discard.entityNo(), discard.entity(), discard.version(), discard.partition(), true));
            }
            return accepts;
        });
    }

    @Override
    public boolean remove(Attachment attachment, Discard discard) {
        return nodeConnection.write(() -> {
            Key key = new Key(attachment, discard);
            Discard stored = database.discards.get(key);
            return stored != null && !stored.accepted() && database.undoLog.remove(database.discards, key) > 0;
        });
    }

    @Override
    public List<EventOutcome> outcomes(Attachment attachment, long entityNo) {
        return nodeConnection.read(() -> {
            Map<Long, EventOutcome> found = new TreeMap<>();
            database.discards.forEach((key, discard) -> {
                if (key.isOf(attachment)
                        && key.entityNo() == entityNo
                        && discard.accepted()
                        && database.entities.event(entityNo, key.version()).isPresent()) {
                    found.put(key.version(), new EventOutcome(null, key.version(), State.DISCARDED, 0, null, null));
                }
            });
            database.outcomes.of(entityNo, attachment.no(), 0).forEach(one -> found.put(one.version(), one));
            return List.copyOf(found.values());
        });
    }

    @Override
    public List<EventOutcome> itemStates(String queue, long entityNo) {
        return nodeConnection.read(() -> database.queues
                .instances(queue)
                .filter(row -> !row.removed())
                .sorted(Comparator.comparing(row -> row.spec().id()))
                .flatMap(row -> itemStates(row.no(), row.spec().id(), entityNo).stream())
                .sorted(Comparator.comparingLong(EventOutcome::version))
                .toList());
    }

    private List<EventOutcome> itemStates(long instance, String id, long entityNo) {
        List<EventOutcome> states = new ArrayList<>();
        List<QueueTable.QueuedItem> inFlight = database.claims.inFlight(instance);
        for (QueueTable.QueuedItem item : database.queues.items(instance).values()) {
            if (item.entityNo() == entityNo) {
                State state = inFlight.contains(item) ? State.CLAIMED : State.WAITING;
                states.add(new EventOutcome(id, item.version(), state, 0, item.since(), null));
            }
        }
        database.claims
                .of(instance)
                .filter(held -> held.item().entityNo() == entityNo)
                .forEach(held -> {
                    State state = switch (held.itemState()) {
                        case DEAD -> State.DEAD;
                        case IN_FLIGHT -> State.CLAIMED;
                        case WAITING, BEHIND -> State.WAITING;
                    };
                    String cause = held.cause().isEmpty() ? null : held.cause();
                    states.add(new EventOutcome(id, held.item().version(), state, 0, held.since(), cause));
                });
        database.queues.blocks.find(instance, entityNo).ifPresent(row -> {
            State state = row.block().parked() ? State.PARKED : State.WAITING;
            row.events()
                    .keySet()
                    .forEach(version -> states.add(new EventOutcome(
                            id, version, state, 0, row.triedAt(), row.block().cause())));
        });
        database.outcomes
                .of(entityNo, 0, instance)
                .forEach(one -> states.add(new EventOutcome(id, one.version(), one.state(), 0, one.at(), one.cause())));
        database.queues.newestDelivered(instance, entityNo).ifPresent(version -> {
            if (states.stream().allMatch(one -> one.version() < version)) {
                states.add(new EventOutcome(id, version, State.DONE, 0, null, null));
            }
        });
        return states;
    }

    @Override
    public List<Fallback> fallbacks(Attachment attachment, Position before, int limit) {
        return nodeConnection.read(() -> fallbacks(attachment)
                .filter(one -> OLDEST_FIRST.compare(one.position(), before) < 0)
                .sorted(Comparator.comparing(Fallback::position, OLDEST_FIRST.reversed()))
                .limit(limit)
                .toList());
    }

    @Override
    public long countFallbacks(Attachment attachment, int limit) {
        return nodeConnection.read(() -> fallbacks(attachment).limit(limit).count());
    }

    private Stream<Fallback> fallbacks(Attachment attachment) {
        return database.outcomes
                .all()
                .filter(row -> row.getKey().attachment() == attachment.no()
                        && row.getValue().state() == State.FELL_BACK)
                .map(row -> new Fallback(
                        database.entities.name(row.getKey().entityNo()).orElseThrow(),
                        new Position(
                                Objects.requireNonNull(row.getValue().at()),
                                row.getKey().entityNo()),
                        row.getValue()));
    }
}
