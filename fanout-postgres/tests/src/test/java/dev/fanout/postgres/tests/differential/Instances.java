// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.differential;

import dev.fanout.EntityRef;
import dev.fanout.Filter;
import dev.fanout.InstanceSpec;
import dev.fanout.ParkedEntity;
import dev.fanout.Queue.Instance;
import dev.fanout.internal.store.Blocks;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Parked.Action;
import dev.fanout.internal.store.Queues;
import dev.fanout.internal.store.Queues.Behind;
import dev.fanout.internal.store.Queues.Registration;
import dev.fanout.internal.store.Queues.Subscription;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Instances of the queue come, change and go, and are read. */
final class Instances {

    private static final int ALL = 100;

    private Instances() {}

    static Operation draw(Dice dice) {
        return switch (dice.below(6)) {
            case 0 -> new Remove(dice.pick(World.INSTANCES));
            case 1, 2 -> new Look();
            case 3 -> new Unpark(dice.pick(World.INSTANCES), dice.coin(), dice.pick(List.of(Action.values())));
            default ->
                new Register(World.INSTANCES.stream()
                        .filter(name -> dice.coin())
                        .map(name -> Given.draw(name, dice))
                        .toList());
        };
    }

    /** Where one starts that is new. */
    enum Start {
        TAIL,
        BEGINNING,
        HALF_AN_HOUR_AGO;

        private InstanceSpec of(InstanceSpec spec, Instant now) {
            return switch (this) {
                case TAIL -> spec;
                case BEGINNING -> spec.fromBeginning();
                case HALF_AN_HOUR_AGO -> spec.since(now.minus(Duration.ofMinutes(30)));
            };
        }
    }

    /** One as it is described. */
    record Given(String name, Start start, boolean filtered, int depthLimit) {

        static Given draw(String name, Dice dice) {
            return new Given(name, dice.pick(List.of(Start.values())), dice.rarely(), 1 + dice.below(9));
        }

        private Registration registration(Instant now) {
            InstanceSpec spec = start.of(World.spec(name), now).depthLimit(depthLimit);
            return filtered
                    ? new Registration(spec.filter(Filter.type("asset.*")).filter("mentions"), "{\"limit\": 3}")
                    : new Registration(spec, null);
        }
    }

    /** Registers some, or changes them. */
    record Register(List<Given> instances) implements Operation {

        static Register all() {
            return new Register(World.INSTANCES.stream()
                    .map(name -> new Given(name, Start.TAIL, false, 100))
                    .toList());
        }

        @Override
        public <T> String on(Side<T> side) {
            Instant now = side.store.retention().now();
            List<Registration> wanted =
                    instances.stream().map(one -> one.registration(now)).toList();
            OptionalInt added = side.store.queues().register(World.QUEUE, wanted);
            return added + " new" + changes(side);
        }
    }

    /** Removes one. */
    record Remove(String name) implements Operation {

        @Override
        public <T> String on(Side<T> side) {
            InstanceSpec spec = World.spec(name);
            return "removed " + side.store.queues().remove(World.QUEUE, spec.tenant(), spec.id()) + changes(side);
        }
    }

    /** Lists what is parked for one, and asks for all of it or for the first. */
    record Unpark(String name, boolean all, Action wish) implements Operation {

        @Override
        public <T> String on(Side<T> side) {
            InstanceSpec spec = World.spec(name);
            Blocks blocks = side.store.blocks();
            List<ParkedEntity> parked = new ArrayList<>(blocks.parked(World.QUEUE, spec.tenant(), spec.id(), ALL));
            parked.sort(Comparator.comparing(one -> one.entity().toString()));
            Optional<EntityRef> meant =
                    parked.stream().map(ParkedEntity::entity).findFirst().filter(first -> !all);
            return parked.stream()
                            .map(one -> List.of(one.entity(), one.version(), one.attempts(), one.waiting()))
                            .toList()
                    + " unparked " + blocks.unpark(World.QUEUE, spec.tenant(), spec.id(), meant, wish) + changes(side);
        }
    }

    /** Reads what has changed since the last time. Of those that change together any may have the lower number. */
    private static String changes(Side<?> side) {
        List<Subscription> changes = side.store.queues().changes(World.QUEUE, side.lines.change(), ALL);
        List<Subscription> inOrder = new ArrayList<>(changes);
        inOrder.sort(Comparator.comparingLong(Subscription::change));
        side.lines.met(changes);
        return (changes.equals(inOrder) ? "" : " out of order")
                + changes.stream()
                        .map(one -> "\n    " + side.lines.name(one.no()) + (one.removed() ? " removed" : "")
                                + (one.late() ? " late" : "") + " up to " + one.depthLimit() + " of "
                                + Filter.parse(one.filter()) + " by " + one.function() + " " + one.config())
                        .sorted()
                        .collect(Collectors.joining());
    }

    /** Reads all of them, where they stand, and how much waits. */
    record Look() implements Operation {

        @Override
        public boolean isSkipped(Side<?> side) {
            return side.lines.isEmpty();
        }

        @Override
        public <T> String on(Side<T> side) {
            return World.TENANTS.stream()
                            .flatMap(tenant -> side.store.queues().list(World.QUEUE, tenant, ALL).stream())
                            .map(Look::words)
                            .collect(Collectors.joining())
                    + "\n    " + side.store.queues().functions()
                    + behind(side) + blocked(side)
                    + "\n    up to 3 wait: " + depths(side);
        }

        private static String words(Instance one) {
            InstanceSpec spec = one.spec();
            return "\n    " + World.instance(spec.tenant(), spec.id()) + " " + one.state() + " " + one.cause() + " "
                    + one.lost() + " lost " + one.discarded() + " discarded " + spec.policy() + " " + spec.inFlight()
                    + " up to " + spec.depthLimit() + " of " + spec.filter()
                    + " by " + spec.function() + " "
                    + (spec.config() == null ? "" : spec.config().json());
        }

        private static String blocked(Side<?> side) {
            Queues queues = side.store.queues();
            return IntStream.range(0, World.partitionsOf(World.QUEUE))
                    .mapToObj(partition -> "\n    horizon "
                            + queues.horizon(side.book.attachment(World.QUEUE, true), partition) + ", blocked "
                            + side.store.blocks().of(World.QUEUE, partition).stream()
                                    .map(one -> words(one, side))
                                    .sorted()
                                    .toList())
                    .collect(Collectors.joining());
        }

        private static String words(Blocks.Block one, Side<?> side) {
            return side.lines.name(one.instance()) + " " + side.book.entity(one.entityNo()) + " " + one.parked()
                    + side.store.blocks().undecided(one.instance(), one.entityNo(), 0, 2, Long.MAX_VALUE).stream()
                            .map(record -> List.of(
                                    record.position(),
                                    record.event().version(),
                                    record.event().tenantSequence()))
                            .toList();
        }

        private static String behind(Side<?> side) {
            Attachment attachment = side.book.attachment(World.QUEUE, true);
            Map<Long, Long> changes =
                    side.lines.all().collect(Collectors.toMap(Subscription::no, Subscription::change));
            return IntStream.range(0, World.partitionsOf(World.QUEUE))
                    .boxed()
                    .flatMap(partition -> side.store.queues().behind(attachment, partition).stream()
                            .map(one -> "\n    behind in " + partition + ": " + words(one, changes, side)))
                    .sorted()
                    .collect(Collectors.joining());
        }

        private static String words(Behind one, Map<Long, Long> changes, Side<?> side) {
            boolean changed = !Long.valueOf(one.change()).equals(changes.get(one.instance()));
            return side.lines.name(one.instance()) + " at " + one.position() + " " + one.state() + " " + one.attempts()
                    + " " + one.cause() + (changed ? ", changed since" : "");
        }

        private static Map<String, Integer> depths(Side<?> side) {
            List<Long> all = side.lines.all().map(Subscription::no).toList();
            Map<String, Integer> depths = new TreeMap<>();
            side.store.queues().depths(all, 3).forEach((no, depth) -> depths.put(side.lines.name(no), depth));
            return depths;
        }
    }
}
