// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.differential;

import dev.fanout.EntityRef;
import dev.fanout.internal.store.Appends.NewEvent;
import dev.fanout.internal.store.Parked.Action;
import dev.fanout.postgres.tests.differential.Applications.Append;
import dev.fanout.postgres.tests.differential.Applications.End;
import dev.fanout.postgres.tests.differential.Applications.Find;
import dev.fanout.postgres.tests.differential.Applications.Get;
import dev.fanout.postgres.tests.differential.Applications.Given;
import dev.fanout.postgres.tests.differential.Applications.InTransaction;
import dev.fanout.postgres.tests.differential.Applications.Put;
import dev.fanout.postgres.tests.differential.Applications.ReadLayout;
import dev.fanout.postgres.tests.differential.Children.Attach;
import dev.fanout.postgres.tests.differential.Children.Delete;
import dev.fanout.postgres.tests.differential.Children.Detach;
import dev.fanout.postgres.tests.differential.Children.Open;
import dev.fanout.postgres.tests.differential.Children.Pause;
import dev.fanout.postgres.tests.differential.Children.ReadAll;
import dev.fanout.postgres.tests.differential.Children.Restored;
import dev.fanout.postgres.tests.differential.Children.Sweep;
import dev.fanout.postgres.tests.differential.Nodes.Beat;
import dev.fanout.postgres.tests.differential.Nodes.Join;
import dev.fanout.postgres.tests.differential.Nodes.Knows;
import dev.fanout.postgres.tests.differential.Nodes.Release;
import dev.fanout.postgres.tests.differential.Nodes.Remove;
import dev.fanout.postgres.tests.differential.Nodes.Survey;
import dev.fanout.postgres.tests.differential.Nodes.Take;
import dev.fanout.postgres.tests.differential.Nodes.TakeAll;
import dev.fanout.postgres.tests.differential.Publications.Age;
import dev.fanout.postgres.tests.differential.Publications.Held;
import dev.fanout.postgres.tests.differential.Publications.Keep;
import dev.fanout.postgres.tests.differential.Publications.Read;
import dev.fanout.postgres.tests.differential.Publications.ReadEvent;
import dev.fanout.postgres.tests.differential.Publications.ReadFrontier;
import dev.fanout.postgres.tests.differential.Publications.ReadTenant;
import dev.fanout.postgres.tests.differential.Publications.Retain;
import dev.fanout.postgres.tests.differential.Publications.Waiting;
import dev.fanout.postgres.tests.differential.Steps.Ask;
import dev.fanout.postgres.tests.differential.Steps.Deliver;
import dev.fanout.postgres.tests.differential.Steps.Flaw;
import dev.fanout.postgres.tests.differential.Steps.Move;
import dev.fanout.postgres.tests.differential.Steps.Place;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;

/** Draws a sequence of operations from a seed. The same seed gives the same sequence. */
final class Generator {

    private final Dice dice;
    private final Bent bent;

    private Generator(long seed) {
        this.dice = new Dice(seed);
        this.bent = dice.pick(List.of(Bent.values()));
    }

    /** What half of a sequence is about, so that enough of it meets. */
    private enum Bent {
        NOTHING,
        QUEUE,
        HISTORY
    }

    /** First somebody takes the lanes and what the children have; last everything is read. */
    static List<Operation> sequence(long seed) {
        Generator generator = new Generator(seed);
        List<Operation> operations = new ArrayList<>(generator.beginning());
        int length = 15 + generator.dice.below(40);
        Dice extras = new Dice(~seed);
        for (int i = 0; i < length; i++) {
            operations.addAll(generator.some());
            if (extras.rarely()) {
                operations.add(
                        extras.below(3) == 0
                                ? new ReadHeads(extras.pick(List.of("assets", "copies")))
                                : RateOperation.draw(extras));
            }
        }
        operations.addAll(generator.ending());
        TimerOperation.insert(operations, seed);
        operations.addAll(Rollouts.draw(extras));
        operations.addAll(Removals.draw(generator.dice));
        return operations;
    }

    private List<Operation> beginning() {
        List<Operation> operations = new ArrayList<>();
        operations.add(new Join(Set.of("search", "table")));
        operations.add(new Join(Set.of("late")));
        operations.add(new TakeAll());
        if (bent == Bent.QUEUE) {
            operations.add(Instances.Register.all());
            operations.addAll(filled());
        }
        // and from then on two transactions are open at the same time
        for (int slot = 0; slot < 2; slot++) {
            EntityRef entity = World.entity(World.ENTITIES.get(slot));
            operations.add(new Append(slot, List.of(given(entity)), false, true));
        }
        return operations;
    }

    /** Something waits from the beginning on. */
    private List<Operation> filled() {
        List<Operation> operations = new ArrayList<>();
        for (int i = 0; i < 2 * World.ENTITIES.size(); i++) {
            operations.add(new InTransaction(given(dice.entity()), false));
        }
        operations.add(Publications.Look.everything(0));
        for (int partition = 0; partition < World.partitionsOf(World.QUEUE); partition++) {
            Place place = new Place(World.QUEUE, partition, true);
            operations.add(new Move(place, Held.NEWEST, false, Flaw.NONE, dice.seed()));
            operations.add(new Move(place, Held.NEWEST, false, Flaw.NONE, dice.seed()));
        }
        return operations;
    }

    private List<Operation> ending() {
        List<Operation> operations = new ArrayList<>();
        for (int slot = 0; slot < World.SLOTS; slot++) {
            operations.add(new End(slot, true));
        }
        for (int lane = 0; lane < World.LANES; lane++) {
            operations.add(new Take("lane/" + lane, 0, 0));
            operations.add(Publications.Look.everything(lane));
            operations.add(new Waiting(lane));
        }
        World.STREAMS.forEach((stream, partitions) -> IntStream.range(0, partitions)
                .forEach(partition -> operations.add(new Read(stream, partition, 0, 1_000, 100_000, false))));
        World.CHILDREN.forEach(child -> IntStream.range(0, World.partitionsOf(child))
                .forEach(partition -> operations.add(new Steps.Look(new Place(child, partition, true)))));
        World.ENTITIES.forEach(id -> operations.add(new Find(0, World.entity(id))));
        World.TENANTS.forEach(tenant -> operations.add(new ReadTenant(tenant, 0, 1_000, 100_000)));
        operations.add(new ReadAll());
        operations.add(new Survey());
        operations.add(new Lags.Read());
        operations.addAll(ofBent());
        return operations;
    }

    private List<Operation> ofBent() {
        return switch (bent) {
            case NOTHING -> List.of();
            case QUEUE -> Consumers.ending();
            case HISTORY -> List.of(new Rebuilds.Look("search"), new Rebuilds.Look("table"));
        };
    }

    private List<Operation> some() {
        if (bent == Bent.NOTHING || dice.coin()) {
            return next();
        }
        if (bent == Bent.QUEUE) {
            return ofQueue();
        }
        return dice.coin() ? Rebuilds.draw(dice) : Histories.draw(dice);
    }

    private List<Operation> ofQueue() {
        int choice = dice.below(20);
        if (choice < 8) {
            return step(World.QUEUE);
        } else if (choice < 17) {
            return Consumers.draw(dice);
        }
        return choice < 19 ? List.of(Instances.draw(dice)) : Histories.emptied();
    }

    private List<Operation> next() {
        int choice = dice.below(100);
        if (choice < 28) {
            return appended();
        } else if (choice < 60) {
            return List.of(choice < 41 ? end() : choice < 46 ? inTransaction() : look());
        } else if (choice < 68) {
            return List.of(publication());
        } else if (choice < 86) {
            return step(dice.pick(World.CHILDREN));
        }
        return List.of(choice < 94 ? node() : child());
    }

    private Operation end() {
        return new End(dice.slot(), !dice.rarely());
    }

    /** Some are committed and published before anything else happens. */
    private List<Operation> appended() {
        Append append = append();
        return dice.coin()
                ? List.of(append)
                : List.of(append, new End(append.slot(), true), Publications.Look.everything(0));
    }

    private Append append() {
        if (!dice.rarely()) {
            return new Append(dice.slot(), List.of(given(dice.entity())), dice.coin(), dice.coin());
        }
        List<Given> batch = IntStream.range(0, 2 + dice.below(3))
                .mapToObj(i -> given(dice.entity()))
                .sorted(Comparator.comparing(Given::entity))
                .toList();
        return new Append(dice.slot(), batch, false, dice.coin());
    }

    private Operation inTransaction() {
        return switch (dice.below(6)) {
            case 0 -> new InTransaction(given(World.ALONE), dice.below(3) == 0);
            case 1 -> new Put(dice.slot(), dice.pick(List.of("x", "y")), "value " + dice.another());
            case 2 -> new Get(dice.pick(List.of("x", "y", "delivered to table")));
            case 3 -> new ReadLayout(dice.slot());
            default -> new Find(dice.slot(), dice.entity());
        };
    }

    private Given given(EntityRef entity) {
        List<NewEvent> events = IntStream.range(0, dice.rarely() ? 2 + dice.below(2) : 1)
                .mapToObj(i -> event())
                .toList();
        return new Given(
                entity,
                dice.rarely() ? OptionalLong.of(dice.below(4)) : OptionalLong.empty(),
                dice.rarely() ? OptionalLong.of(dice.below(6)) : OptionalLong.empty(),
                dice.rarely() ? Optional.of("{\"state\": " + dice.another() + "}") : Optional.empty(),
                events,
                dice.rarely() ? Optional.of(dice.pick(List.of("k1", "k2"))) : Optional.empty(),
                dice.pick(List.of(
                        Set.of("assets"), Set.of("assets"), Set.of("assets", "audit"), Set.of("audit"), Set.of())));
    }

    private NewEvent event() {
        boolean deleted = dice.below(8) == 0;
        int nth = dice.another();
        return new NewEvent(
                new UUID(0x4000, nth),
                deleted ? "asset.deleted" : "asset.changed",
                deleted ? "null" : "{\"n\": " + nth + "}",
                dice.below(4) == 0 ? Map.of("trace", "t\"" + nth) : Map.of(),
                deleted,
                List.of());
    }

    private Operation publication() {
        String stream = dice.pick(List.copyOf(World.STREAMS.keySet()));
        int partition = dice.below(World.STREAMS.getOrDefault(stream, 1));
        return switch (dice.below(9)) {
            case 8 ->
                new ReadTenant(
                        dice.pick(World.TENANTS), dice.below(4), 1 + dice.below(4), dice.pick(List.of(30L, 10_000L)));
            case 0 -> new ReadFrontier(dice.below(World.LANES));
            case 1 -> new Waiting(dice.below(World.LANES));
            case 2 -> new ReadEvent(dice.entity(), 1 + dice.below(4));
            case 3 -> new Age(stream, partition, dice.below(6));
            case 4 ->
                new Retain(
                        stream,
                        partition,
                        dice.held(),
                        1 + dice.below(3),
                        dice.pick(List.of(Duration.ofMinutes(30), Duration.ofDays(1), Duration.ofHours(-1))));
            case 5 -> new Keep(dice.below(World.LANES), dice.held(), dice.rarely() ? 1 : 0);
            default ->
                new Read(
                        stream,
                        partition,
                        dice.below(4),
                        1 + dice.below(4),
                        dice.pick(List.of(30L, 10_000L)),
                        dice.rarely());
        };
    }

    private Operation look() {
        int lane = dice.below(5) / 4;
        // across partitions a store may count bytes in any order
        long bytes = lane == 0 ? dice.pick(List.of(0L, 100_000L)) : dice.pick(List.of(0L, 40L, 100_000L));
        return new Publications.Look(
                lane,
                dice.held(),
                dice.rarely(),
                dice.rarely(),
                !dice.rarely(),
                dice.rarely() ? 1 + dice.below(3) : 100,
                bytes,
                dice.coin(),
                dice.below(Dice.USUALLY * Dice.USUALLY) == 0 ? 1 : 0,
                dice.coin());
    }

    /** Who finds its lease taken takes it again. */
    private List<Operation> step(String child) {
        Operation step = oneStep(child);
        return step instanceof Move move && dice.coin()
                ? List.of(new Take(move.place().resource(), 0, 0), move)
                : List.of(step);
    }

    private Operation oneStep(String child) {
        Place place = new Place(child, dice.below(World.partitionsOf(child)), !dice.rarely());
        Move move = new Move(place, dice.held(), dice.below(4) == 0, flaw(), dice.seed());
        return switch (dice.below(14)) {
            case 0 ->
                new Ask(
                        place,
                        dice.coin() ? Optional.of(dice.entity()) : Optional.empty(),
                        dice.pick(List.of(Action.REQUEUE, Action.DISCARD)));
            case 1 -> new Steps.Look(place);
            case 12, 13 -> Retries.ofChild(dice, place);
            case 2, 3 -> new Take(place.resource(), dice.below(2), dice.rarely() ? 1 : 0);
            case 4, 5 -> child.equals(World.QUEUE) ? move : new Deliver(move, dice.rarely(), meanwhile(place));
            default -> move;
        };
    }

    private Flaw flaw() {
        return dice.rarely() ? dice.pick(List.of(Flaw.values())) : Flaw.NONE;
    }

    /** What happens between the handler's work and the commit of its delivery. */
    private List<Operation> meanwhile(Place place) {
        return switch (dice.below(6)) {
            case 0 -> List.of(new Take(place.resource(), 1, 0));
            case 1 -> List.of(new Detach(place.child()));
            case 2 -> List.of(new Detach(place.child()), new Attach(place.child(), dice.another()));
            case 3 -> List.of(new Move(place, Held.NEWEST, false, Flaw.NONE, dice.seed()));
            default -> List.of();
        };
    }

    private Operation node() {
        String child = dice.pick(World.CHILDREN);
        String resource = dice.pick(List.of(
                "lane/0",
                "lane/0",
                "lane/1",
                "retention",
                "child/" + child + "/" + dice.below(World.partitionsOf(child))));
        return switch (dice.below(14)) {
            case 12 -> new Lags.Read();
            case 13 ->
                new Lags.Fail(new Place(child, dice.below(World.partitionsOf(child)), !dice.rarely()), dice.another());
            case 0 -> new Join(Set.of(child));
            case 1 -> new Beat(dice.below(4));
            case 2 -> new Knows(dice.below(4), Set.of(child, "unheard-of"));
            case 3 -> new Remove(1 + dice.below(3));
            case 4 -> new Release(resource, dice.held());
            case 5, 6 -> new Survey();
            default -> new Take(resource, dice.below(3), dice.rarely() ? dice.pick(List.of(-1, 1)) : 0);
        };
    }

    private Operation child() {
        String child = dice.pick(World.CHILDREN);
        return switch (dice.below(10)) {
            case 0, 1 -> new Attach(child, dice.another());
            case 2 -> new Detach(child);
            case 3 -> new Pause(child, dice.coin());
            case 4, 5 -> new Sweep();
            case 6 ->
                new Delete(dice.pick(List.of("audit", "copies", "copies", "assets", "nothing")), 1 + dice.below(5));
            case 7 -> new Open(dice.pick(List.of(2, 2, 3)));
            case 8 -> new Restored(dice.below(Dice.USUALLY * Dice.USUALLY) == 0);
            default -> new ReadAll();
        };
    }
}
