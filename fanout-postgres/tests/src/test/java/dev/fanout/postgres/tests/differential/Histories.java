// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.differential;

import dev.fanout.EntityRef;
import dev.fanout.internal.store.History;
import dev.fanout.internal.store.History.Ahead;
import dev.fanout.internal.store.History.Numbered;
import dev.fanout.internal.store.History.Page;
import dev.fanout.internal.store.Pruning;
import dev.fanout.internal.store.Pruning.Pruned;
import dev.fanout.postgres.tests.differential.Nodes.Take;
import dev.fanout.postgres.tests.differential.Publications.Held;
import dev.fanout.postgres.tests.differential.Publications.Retain;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** The events of all entities are read as rebuilds read them, and old ones go. */
final class Histories {

    private static final int ALL = 1_000;

    private Histories() {}

    static List<Operation> draw(Dice dice) {
        String stream = dice.pick(List.copyOf(World.STREAMS.keySet()));
        int partition = dice.below(World.STREAMS.getOrDefault(stream, 1));
        return switch (dice.below(8)) {
            case 0 -> List.of(new Undelivered(stream, partition, dice.below(4), 1 + dice.below(4)));
            case 1, 2 -> List.of(new Prune(!dice.rarely(), dice.pick(List.of(2, ALL))));
            case 3 -> emptied();
            case 4 -> List.of(new ReadWhole(stream));
            default ->
                List.of(new Read(
                        dice.entity(), dice.below(3), stream, 1 + dice.below(4), dice.pick(List.of(30L, 10_000L))));
        };
    }

    /** Of the logs only what must stay is left, so that history may go. */
    static List<Operation> emptied() {
        List<Operation> all = new ArrayList<>();
        IntStream.range(0, World.LANES).forEach(lane -> all.add(Publications.Look.everything(lane)));
        all.add(new Take("retention", 0, 0));
        World.STREAMS.forEach((stream, partitions) -> IntStream.range(0, partitions)
                .forEach(partition -> all.add(new Retain(stream, partition, Held.NEWEST, ALL, Duration.ofHours(-1)))));
        all.add(new Prune(true, ALL));
        return all;
    }

    private static List<Numbered> entities(Side<?> side) {
        return side.store.history().entities(0, Long.MAX_VALUE, ALL);
    }

    /** Reads the events of one entity that were appended to a stream, up to limits. */
    record Read(EntityRef entity, long after, String stream, int limit, long bytes) implements Operation {

        @Override
        public <T> String on(Side<T> side) {
            List<Long> numbers = entities(side).stream()
                    .filter(one -> one.entity().equals(entity))
                    .map(Numbered::no)
                    .toList();
            Page page = side.store.history().read(numbers, after, side.book.number(stream), limit, bytes);
            return Words.records(page.records(), side.book) + "\n    examined " + page.examined() + " up to v"
                    + page.version() + " of " + side.book.entity(page.entity()) + (page.more() ? " and more" : "");
        }
    }

    /** Reads those of all entities. Their numbers may be in any order. */
    record ReadWhole(String stream) implements Operation {

        @Override
        public <T> String on(Side<T> side) {
            List<Numbered> entities = entities(side);
            Page page = side.store
                    .history()
                    .read(entities.stream().map(Numbered::no).toList(), 0, side.book.number(stream), ALL, 1_000_000);
            side.book.met(page.records());
            return entities.stream()
                            .map(one -> "\n    " + one.entity() + " v" + one.version())
                            .sorted()
                            .collect(Collectors.joining())
                    + page.records().stream()
                            .map(record -> "\n    " + Words.event(record.event()))
                            .sorted()
                            .collect(Collectors.joining())
                    + "\n    examined " + page.examined() + (page.more() ? " and more" : "");
        }
    }

    /** Reads what a cursor has not come to: from a position on, and in the outbox. */
    record Undelivered(String stream, int partition, long from, int limit) implements Operation {

        @Override
        public <T> String on(Side<T> side) {
            History history = side.store.history();
            Pruning pruning = side.store.pruning();
            Map<Long, String> names = entities(side).stream()
                    .collect(Collectors.toMap(Numbered::no, one -> one.entity().toString()));
            Ahead ahead = history.ahead(side.book.partition(stream, partition), from, limit);
            return versions(ahead.versions(), names) + " up to " + ahead.next() + ", unpublished "
                    + versions(history.unpublished(side.book.number(stream)), names);
        }

        private static Map<String, Long> versions(Map<Long, Long> numbered, Map<Long, String> names) {
            Map<String, Long> versions = new TreeMap<>();
            numbered.forEach((no, version) -> versions.put(names.getOrDefault(no, "an unknown entity"), version));
            return versions;
        }
    }

    /** Removes events that are old, or none, in two batches. */
    record Prune(boolean old, int limit) implements Operation {

        @Override
        public <T> String on(Side<T> side) {
            History history = side.store.history();
            Pruning pruning = side.store.pruning();
            Instant before = side.store.retention().now().plus(Duration.ofHours(old ? 1 : -1));
            Set<Integer> streams = World.STREAMS.keySet().stream()
                    .map(side.book::number)
                    .collect(Collectors.toCollection(HashSet::new));
            Set<Integer> prunable = pruning.prunable(streams, before);
            Pruned first = pruning.prune(before, 0, limit);
            Pruned second = pruning.prune(before, first.last(), limit);
            return "of " + names(prunable, side) + " " + first.events() + " and " + second.events() + ", now "
                    + names(pruning.pruned().keySet(), side);
        }

        private static List<String> names(Set<Integer> streams, Side<?> side) {
            return streams.stream().map(side.book::stream).sorted().toList();
        }
    }
}
