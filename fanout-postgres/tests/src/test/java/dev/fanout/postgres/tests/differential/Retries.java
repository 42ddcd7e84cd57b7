// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.differential;

import dev.fanout.EntityRef;
import dev.fanout.InstanceSpec;
import dev.fanout.internal.store.Claims.Claim;
import dev.fanout.internal.store.ItemRetries;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Parked;
import dev.fanout.internal.store.Parked.Action;
import dev.fanout.internal.store.Parked.Position;
import dev.fanout.postgres.tests.differential.Steps.Place;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Scheduled retries and selections of parked entities. An interval has elapsed at once, or outlasts the sequence. */
final class Retries {
    private static final int ALL = 1_000;
    private static final Duration LONG = Duration.ofHours(1);
    private static final List<List<Duration>> SCHEDULES =
            List.of(List.of(Duration.ZERO), List.of(Duration.ZERO, LONG), List.of(LONG, Duration.ZERO));
    private static final List<Instant> BOUNDS = List.of(Instant.EPOCH, Parked.UNBOUNDED, Parked.UNBOUNDED);

    private Retries() {}

    static Operation ofChild(Dice dice, Place place) {
        return dice.coin()
                ? new RetryParked(place, dice.pick(SCHEDULES))
                : new Select(
                        place,
                        dice.coin() ? dice.entity() : null,
                        dice.pick(BOUNDS),
                        dice.pick(List.of(Action.values())));
    }

    static Operation ofQueue(Dice dice) {
        return dice.rarely()
                ? new Unpark(dice.pick(World.INSTANCES), dice.pick(BOUNDS), dice.below(3))
                : dice.below(4) == 0
                        ? new MarkFailing(dice.pick(World.INSTANCES), dice.below(3) > 0)
                        : new RetryQueue(dice.pick(SCHEDULES));
    }

    record RetryParked(Place place, List<Duration> schedule) implements Operation {
        @Override
        public <T> String on(Side<T> side) {
            return "retried " + side.store.parked().retryParked(place.attachment(side), schedule, ALL);
        }
    }

    record RetryQueue(List<Duration> schedule) implements Operation {
        @Override
        public <T> String on(Side<T> side) {
            Parked retries = side.store.parked();
            return "retried " + retries.retryDead(World.QUEUE, schedule, ALL)
                    + sorted(retries.takeDueInstanceEntities(World.QUEUE, schedule, ALL).stream());
        }
    }

    record MarkFailing(String name, boolean fails) implements Operation {
        @Override
        public <T> String on(Side<T> side) {
            ItemRetries retries = side.store.itemRetries();
            InstanceSpec spec = World.spec(name);
            side.store
                    .claims()
                    .instanceQueue(World.QUEUE, spec.tenant(), spec.id())
                    .ifPresent(line -> retries.markFailing(List.of(line.no()), fails));
            return failing(retries);
        }
    }

    record Select(Place place, EntityRef entity, Instant publishedUntil, Action action) implements Operation {
        @Override
        public <T> String on(Side<T> side) {
            Parked selections = side.store.parked();
            Attachment child = place.attachment(side);
            var byId = new Parked.Selection(null, null, "", entity == null ? "" : entity.id(), "");
            var found = selections.search(child, byId, Position.START, ALL, true);
            var selected =
                    selections.select(child, null, entity, selections.now().plus(LONG), publishedUntil);
            return sorted(found.stream().map(row -> row.getValue().entity()))
                    + sorted(selected.stream()
                            .map(row -> List.of(side.book.entity(row.entityNo()), row.upTo(), row.events())))
                    + " requested " + selections.requestSelected(child, selected, action);
        }
    }

    record Unpark(String name, Instant until, long discards) implements Operation {
        @Override
        public <T> String on(Side<T> side) {
            InstanceSpec spec = World.spec(name);
            return "unparked "
                    + side.store
                            .blocks()
                            .unparkUntil(World.QUEUE, spec.tenant(), spec.id(), Optional.empty(), until, discards);
        }
    }

    /** Describes the stalled items, the failing instances, and the requeued ones among some claims. */
    static String items(Side<?> side, List<Claim> claims) {
        ItemRetries retries = side.store.itemRetries();
        return "\n    requeued " + sorted(retries.requeued(claims).values().stream()) + ", stalled "
                + sorted(retries.stalled(2, Duration.ZERO, LONG).stream()
                        .map(items -> List.of(items.requeued(), items.items())))
                + ", " + failing(retries);
    }

    private static String failing(ItemRetries retries) {
        return "failing "
                + sorted(retries.failing(World.QUEUE).stream()
                        .map(one ->
                                List.of(one.instance().tenant(), one.instance().id(), one.items(), one.cause())))
                + " of " + retries.countActive(World.QUEUE, ALL);
    }

    private static String sorted(Stream<?> values) {
        return values.map(Object::toString).sorted().toList().toString();
    }
}
