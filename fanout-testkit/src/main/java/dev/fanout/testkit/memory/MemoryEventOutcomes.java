// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.internal.store.EventOutcome;
import dev.fanout.internal.store.EventOutcome.State;
import dev.fanout.internal.store.EventOutcomes;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Parked.Position;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Reads the outcomes of events and queue items. */
record MemoryEventOutcomes(MemoryDatabase database, NodeConnection nodeConnection) implements EventOutcomes {

    private static final Comparator<Position> OLDEST_FIRST =
            Comparator.comparing(Position::parkedAt).thenComparingLong(Position::entityNo);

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
