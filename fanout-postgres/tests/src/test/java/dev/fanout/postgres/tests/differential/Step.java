// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.differential;

import dev.fanout.Event;
import dev.fanout.internal.store.Appends.Route;
import dev.fanout.internal.store.Cursors.Blocked;
import dev.fanout.internal.store.Cursors.Checkpoint;
import dev.fanout.internal.store.Cursors.Counts;
import dev.fanout.internal.store.Cursors.Cursor;
import dev.fanout.internal.store.Cursors.Forward;
import dev.fanout.internal.store.Cursors.Freed;
import dev.fanout.internal.store.Cursors.Gate;
import dev.fanout.internal.store.Cursors.ParkedRecord;
import dev.fanout.internal.store.Cursors.Parking;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.Parked.Action;
import dev.fanout.internal.store.Parked.Request;
import dev.fanout.internal.store.Queues.Enqueued;
import dev.fanout.internal.store.StreamPartition;
import dev.fanout.postgres.tests.differential.Steps.Move;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;

/** Makes up a step, as an engine might: records are applied, gated, skipped, filtered, passed on, or set aside. */
final class Step {

    private final Side<?> side;
    private final Move move;
    private final Attachment attachment;
    private final Random random;
    private final Cursor from;
    private final Map<Long, Gate> standing = new HashMap<>();
    private final Map<Long, Long> gates = new HashMap<>();
    private final Map<Long, Long> passed = new HashMap<>();
    private final Map<Long, Blocked> blocked = new TreeMap<>();
    private final List<ParkedRecord> parked = new ArrayList<>();
    private final List<Freed> freed = new ArrayList<>();
    private final List<Forward> forwarded = new ArrayList<>();
    private final Filling filling;
    private final StringBuilder words = new StringBuilder();
    private Counts counts = Counts.NONE;
    private Optional<LogRecord> last = Optional.empty();
    private long to;

    private Step(Side<?> side, Move move) {
        this.side = side;
        this.move = move;
        this.attachment = move.place().attachment(side);
        this.random = new Random(move.seed());
        this.from = side.store.cursors().cursor(attachment, move.place().partition());
        this.to = from.position();
        this.filling = new Filling(side, random);
    }

    static Step of(Side<?> side, Move move) {
        Step step = new Step(side, move);
        if (move.ofParked()) {
            step.answer();
        } else {
            step.examine();
        }
        return step;
    }

    String words() {
        return words.toString();
    }

    private void examine() {
        StreamPartition at =
                new StreamPartition(attachment.stream(), move.place().partition());
        List<LogRecord> records = read(at, from.position(), 1 + random.nextInt(4));
        words.append(Words.records(records, side.book));
        know(records.stream().map(LogRecord::entityNo).collect(Collectors.toSet()));
        records.forEach(this::examine);
        if (isQueue()) {
            filling.catchUp(read(at, 0, 4).stream()
                    .filter(record -> record.position() < from.position() && !isParked(record))
                    .toList());
        }
    }

    private List<LogRecord> read(StreamPartition at, long position, int limit) {
        return side.store.log().read(at, position, limit, 10_000, Duration.ZERO).records();
    }

    private boolean isQueue() {
        return attachment.child().equals(World.QUEUE);
    }

    private boolean isParked(LogRecord record) {
        Gate gate = gate(record.entityNo());
        return gate.parked() && record.event().version() > gate.version();
    }

    private void examine(LogRecord record) {
        count(0, 0, 0, 0, 0, 0, record.position() - to);
        to = record.position() + 1;
        last = Optional.of(record);
        long entity = record.entityNo();
        long version = record.event().version();
        Gate gate = gate(entity);
        if (gate.parked() || blocked.containsKey(entity)) {
            park(record);
        } else if (version <= gates.getOrDefault(entity, gate.version())) {
            count(0, 1, 0, 0, 0, 0, 0);
        } else {
            decide(record, gate);
        }
    }

    private void decide(LogRecord record, Gate gate) {
        int choice = random.nextInt(10);
        if (choice < 5) {
            apply(record.entityNo(), record.event().version(), record.position(), gate);
            count(1, 0, 0, 0, 0, 0, 0);
        } else if (choice < 8) {
            block(record.entityNo(), record.event().version(), 0);
            park(record);
        } else if (choice < 9) {
            count(0, 0, 1, 0, 0, 0, 0);
        } else {
            count(0, 0, 0, 1, 0, 0, 0);
        }
    }

    private Gate gate(long entity) {
        if (!standing.containsKey(entity)) {
            know(Set.of(entity));
        }
        return standing.getOrDefault(entity, Gate.OPEN);
    }

    private void know(Set<Long> entities) {
        Map<Long, Gate> read =
                entities.isEmpty() ? Map.of() : side.store.cursors().gates(attachment, entities);
        entities.forEach(entity -> standing.put(entity, read.getOrDefault(entity, Gate.OPEN)));
    }

    private void apply(long entity, long version, long position, Gate gate) {
        gates.put(entity, version);
        if (gate.version() > 0) {
            passed.put(entity, gate.version());
        }
        if (attachment.target().isPresent()) {
            Route route = new Route(0, attachment.target().getAsInt(), 0, null);
            forwarded.add(new Forward(position, entity, version, route));
        }
        if (isQueue()) {
            filling.offer(entity, version, position);
        }
    }

    private void block(long entity, long version, int answered) {
        String cause = "cause " + random.nextInt(100);
        blocked.put(
                entity,
                new Blocked(entity, version, cause, 1 + random.nextInt(3), answered, version % 3 != 0, false, null));
    }

    private void park(LogRecord record) {
        parked.add(ParkedRecord.of(record));
        count(0, 0, 0, 0, 1, 0, 0);
    }

    /** Carries out what is asked of parked events, or some of it. */
    private void answer() {
        List<Request> requests = new ArrayList<>(
                side.store.parked().requests(attachment, move.place().partition(), 100));
        requests.sort(Comparator.comparing(Request::entity));
        for (Request request : requests) {
            words.append("\n    ").append(request.wish()).append(' ').append(request.entity());
            List<LogRecord> events = side.store.parked().events(attachment, request.entityNo(), 3, 10_000);
            words.append(Words.records(events, side.book));
            if (events.isEmpty()) {
                freed.add(new Freed(request.entityNo(), request.upTo(), true));
            } else {
                answer(request, events);
            }
        }
    }

    private void answer(Request request, List<LogRecord> events) {
        LogRecord first = events.get(0);
        long version = first.event().version();
        boolean failsAgain = random.nextInt(3) == 0;
        if (request.wish() == Action.REQUEUE && failsAgain) {
            block(request.entityNo(), version, request.asks() - random.nextInt(4) / 3);
            return;
        }
        freed.add(new Freed(request.entityNo(), version, events.size() == 1));
        if (request.wish() == Action.REQUEUE) {
            apply(request.entityNo(), version, first.position(), gate(request.entityNo()));
            count(1, 0, 0, 0, -1, 0, 0);
        } else {
            count(0, 0, 0, 0, -1, 1, 0);
        }
    }

    private void count(
            long applied, long gated, long skipped, long filtered, long parkedNow, long discarded, long lost) {
        counts = counts.plus(new Counts(applied, gated, skipped, filtered, parkedNow, discarded, lost));
    }

    Checkpoint advance() {
        Cursor begins = flawed(from);
        Cursor next = begins.next(to, counts);
        words.append("\n    ").append(next);
        return new Checkpoint(
                        move.held().of(move.place().resource(), side.book),
                        attachment,
                        move.place().partition(),
                        begins,
                        next,
                        gates,
                        passed,
                        new Parking(List.copyOf(blocked.values()), parked, freed),
                        forwarded,
                        last.map(this::flawed))
                .enqueueing(
                        isQueue() ? filling.enqueued(attachment, move.place().partition(), next) : Enqueued.NONE);
    }

    private Cursor flawed(Cursor right) {
        return switch (move.flaw()) {
            case ANOTHER_STEP -> new Cursor(right.step() + 1, right.position(), right.counts());
            case ANOTHER_POSITION -> new Cursor(right.step(), right.position() + 1, right.counts());
            default -> right;
        };
    }

    private LogRecord flawed(LogRecord right) {
        Event event = right.event();
        return switch (move.flaw()) {
            case ANOTHER_EVENT ->
                new LogRecord(right.position(), right.committedAt(), right.entityNo(), right.size(), another(event));
            case ANOTHER_TIME ->
                new LogRecord(
                        right.position(), right.committedAt().plusMillis(1), right.entityNo(), right.size(), event);
            case BEYOND_THE_HEAD ->
                new LogRecord(right.position() + 1_000, right.committedAt(), right.entityNo(), right.size(), event);
            default -> right;
        };
    }

    private static Event another(Event event) {
        return new Event(
                new UUID(0, 0),
                event.entity(),
                event.version(),
                event.type(),
                event.payload(),
                event.headers(),
                event.occurredAt(),
                event.deleted());
    }
}
