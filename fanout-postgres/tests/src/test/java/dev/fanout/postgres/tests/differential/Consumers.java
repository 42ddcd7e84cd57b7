// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.differential;

import dev.fanout.InstanceSpec;
import dev.fanout.InstanceSpec.Policy;
import dev.fanout.internal.store.Claims;
import dev.fanout.internal.store.Claims.Claim;
import dev.fanout.internal.store.Claims.Holding;
import dev.fanout.internal.store.Claims.InstanceQueue;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/** What consumers do with the items of the queue's lines. A lease or a pause is over at once, or outlasts the sequence. */
final class Consumers {

    /** More than there ever are. */
    static final int ALL = 1_000;

    private static final Duration LONG = Duration.ofHours(1);

    /** Given back, now or for later; kept for longer, or not; failed, and given up. */
    private static final List<Holding> HOLDINGS = List.of(
            new Holding(false, Duration.ZERO, false, 0, null),
            new Holding(false, LONG, false, 0, null),
            new Holding(false, Duration.ZERO, false, 0, "down"),
            new Holding(true, LONG, false, 0, null),
            new Holding(true, Duration.ZERO, false, 0, null),
            new Holding(false, Duration.ZERO, true, 2, "broken"),
            new Holding(false, Duration.ZERO, true, 3, "still broken"),
            new Holding(false, Duration.ZERO, true, 0, "hopeless"),
            new Holding(false, Duration.ZERO, false, 0, "declined", Holding.Mark.FAILED_CALL),
            Holding.exhausted("exhausted"));

    private Consumers() {}

    static List<Operation> draw(Dice dice) {
        return dice.below(4) == 0 ? comingBack(dice) : List.of(one(dice));
    }

    /**
     * What is claimed comes back, and is claimed again with others: later events of its entity wait behind it until it is done, or who had
     * it first says so too late.
     */
    private static List<Operation> comingBack(Dice dice) {
        String line = dice.pick(List.of("one", "many", "acme/many"));
        return List.of(
                new Take(List.of(line), 1 + dice.below(2), false, false),
                new Hold(0, dice.seed(), dice.pick(HOLDINGS)),
                new Take(List.of(line), ALL, false, false),
                new Acknowledge(dice.below(2), dice.seed()),
                new Take(List.of(line), ALL, false, dice.coin()));
    }

    private static Operation one(Dice dice) {
        int before = dice.rarely() ? 1 + dice.below(3) : 0;
        return switch (dice.below(23)) {
            case 0, 1, 2 -> new Acknowledge(before, dice.seed());
            case 3, 4, 5, 6, 7 -> new Hold(before, dice.seed(), dice.pick(HOLDINGS));
            case 8 -> new Requeue(dice.pick(World.INSTANCES), dice.coin());
            case 9, 10 -> new Look();
            case 20, 21, 22 -> Retries.ofQueue(dice);
            default -> claim(dice);
        };
    }

    /** Of a line without an order a store may give any items, so that all are asked for. */
    private static Take claim(Dice dice) {
        boolean over = dice.below(3) == 0;
        String first = dice.pick(World.INSTANCES);
        if (isWithoutOrder(first)) {
            return new Take(List.of(first), ALL, false, over);
        }
        String second = dice.pick(World.INSTANCES);
        List<String> lines = second.equals(first) || isWithoutOrder(second) ? List.of(first) : List.of(first, second);
        return new Take(lines, 1 + dice.below(5), dice.coin(), over);
    }

    /** Everything is looked at, and what can be claimed is. */
    static List<Operation> ending() {
        return List.of(
                new Instances.Look(),
                new Look(),
                new Take(World.INSTANCES, ALL, true, true),
                new Take(World.INSTANCES, ALL, false, true),
                new Take(World.INSTANCES, ALL, false, false),
                new Look());
    }

    private static boolean isWithoutOrder(String name) {
        return World.spec(name).policy() == Policy.RANDOM;
    }

    /** Claims items of lines in turn. */
    record Take(List<String> lines, int most, boolean plain, boolean over) implements Operation {

        @Override
        public boolean isSkipped(Side<?> side) {
            return side.lines.isEmpty();
        }

        @Override
        public <T> String on(Side<T> side) {
            List<Long> numbers = lines.stream().map(side.lines::no).toList();
            Duration lease = over ? Duration.ZERO : LONG;
            List<Claim> claims = plain
                    ? side.store
                            .claims()
                            .claimInBulk(numbers, most, lease, Claims.Holder.NONE)
                            .claims()
                    : side.store.claims().claim(numbers, most, lease, 2);
            side.lines.took(sorted(claims, side));
            return words(claims, side) + Retries.items(side, claims) + (isInOrder(claims) ? "" : "\n    out of order");
        }

        /** Those of one entity come in the order of their versions, in lines with an order. */
        private boolean isInOrder(List<Claim> claims) {
            Map<List<Long>, Long> versions = new HashMap<>();
            return lines.stream().anyMatch(name -> World.spec(name).policy() != Policy.FIFO)
                    || claims.stream().allMatch(claim -> {
                        Long before = versions.put(List.of(claim.instanceNo(), claim.entityNo()), claim.version());
                        return before == null || before < claim.version();
                    });
        }
    }

    private static List<Claim> sorted(List<Claim> claims, Side<?> side) {
        return claims.stream()
                .sorted(Comparator.comparing(claim -> words(claim, side)))
                .toList();
    }

    private static String words(List<Claim> claims, Side<?> side) {
        return claims.stream().map(claim -> words(claim, side)).sorted().collect(Collectors.joining());
    }

    private static String words(Claim claim, Side<?> side) {
        return "\n    " + side.lines.name(claim.instanceNo()) + ": " + side.book.entity(claim.entityNo()) + " v"
                + claim.version() + ", attempt " + claim.attempt();
    }

    /** Says that some of what a claim has brought is done. */
    record Acknowledge(int before, long seed) implements Operation {

        @Override
        public boolean isSkipped(Side<?> side) {
            return side.lines.isEmptyHanded();
        }

        @Override
        public <T> String on(Side<T> side) {
            List<Claim> claims = side.lines.some(before, seed);
            return words(claims, side) + "\n  lost:" + words(side.store.claims().acknowledge(claims), side);
        }
    }

    /** Says that some is not. */
    record Hold(int before, long seed, Holding how) implements Operation {

        @Override
        public boolean isSkipped(Side<?> side) {
            return side.lines.isEmptyHanded();
        }

        @Override
        public <T> String on(Side<T> side) {
            List<Claim> claims = side.lines.some(before, seed);
            return words(claims, side) + "\n  lost:" + words(side.store.claims().hold(claims, how), side);
        }
    }

    /** Lets dead items of a line come again: all, or the first. */
    record Requeue(String name, boolean all) implements Operation {

        @Override
        public <T> String on(Side<T> side) {
            long line = side.lines.no(name);
            Optional<List<Long>> items = all
                    ? Optional.empty()
                    : Optional.of(
                            dead(line, side).stream().limit(1).map(Claim::no).toList());
            return side.store.claims().requeue(line, items) + " come again";
        }
    }

    /** Of those that died together any may be listed first. */
    private static List<Claim> dead(long line, Side<?> side) {
        return sorted(
                side.store.claims().dead(List.of(line), ALL).stream()
                        .map(one -> one.claim())
                        .toList(),
                side);
    }

    /** Reads in which lines something waits, how much, what is dead, and the events of what was claimed last. */
    record Look() implements Operation {

        @Override
        public boolean isSkipped(Side<?> side) {
            return side.lines.isEmpty();
        }

        @Override
        public <T> String on(Side<T> side) {
            return side.store.claims().nonEmptyInstanceQueues(World.QUEUE, 0, ALL).stream()
                            .map(InstanceQueue::no)
                            .map(no -> "\n    something waits for " + side.lines.name(no))
                            .sorted()
                            .collect(Collectors.joining())
                    + World.INSTANCES.stream().map(name -> line(name, side)).collect(Collectors.joining())
                    + (side.lines.isEmptyHanded() ? "" : events(side.lines.some(0, 0), side));
        }

        private static String line(String name, Side<?> side) {
            InstanceSpec spec = World.spec(name);
            Optional<InstanceQueue> line = side.store.claims().instanceQueue(World.QUEUE, spec.tenant(), spec.id());
            return line.map(one -> side.store.claims().dead(List.of(one.no()), ALL).stream()
                                    .map(dead -> words(dead.claim(), side) + " is dead: " + dead.cause())
                                    .sorted()
                                    .collect(Collectors.joining())
                            + depths(spec, side))
                    .orElse("");
        }

        private static String depths(InstanceSpec spec, Side<?> side) {
            return side.store.claims().depths(World.QUEUE, spec.tenant(), Optional.of(spec.id()), ALL).stream()
                    .map(depth -> "\n    " + World.instance(depth.tenant(), depth.instance()) + ": " + depth.items()
                            + " wait, " + depth.dead() + " are dead")
                    .collect(Collectors.joining());
        }

        private static String events(List<Claim> claims, Side<?> side) {
            return side.store.claims().events(claims, Long.MAX_VALUE).stream()
                    .map(record -> "\n    " + Words.event(record.event()) + " (" + record.size() + ")")
                    .sorted()
                    .collect(Collectors.joining());
        }
    }
}
