// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.spi.Blocks.Block;
import dev.fanout.spi.Blocks.Decided;
import java.time.Instant;
import java.util.Comparator;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Stores the entities blocked for queue instances, with their undecided events. */
final class BlockTable {

    private final Map<Key, Row> blocks =
            new TreeMap<>(Comparator.comparingLong(Key::instance).thenComparingLong(Key::entityNo));
    private final Journal journal;

    BlockTable(Journal journal) {
        this.journal = journal;
    }

    private record Key(long instance, long entityNo) {}

    /** A block, and its events by version. */
    record Row(Block block, int partition, Instant triedAt, NavigableMap<Long, LogTable.Row> events) {}

    Stream<Row> rows() {
        return blocks.values().stream();
    }

    Stream<Row> rows(long instance) {
        return rows().filter(row -> row.block().instance() == instance);
    }

    Optional<Row> find(long instance, long entityNo) {
        return Optional.ofNullable(blocks.get(new Key(instance, entityNo)));
    }

    Stream<EventRow> events() {
        return rows().flatMap(row -> row.events().values().stream()).map(LogTable.Row::event);
    }

    void put(Block block, int partition, Instant now) {
        Row row = new Row(
                block,
                partition,
                now,
                find(block.instance(), block.entityNo()).map(Row::events).orElseGet(TreeMap::new));
        journal.put(blocks, new Key(block.instance(), block.entityNo()), row);
    }

    void add(long instance, LogTable.Row undecided) {
        long version = undecided.event().version();
        find(instance, undecided.event().entityNo())
                .filter(row -> !row.events().containsKey(version))
                .ifPresent(row -> journal.put(row.events(), version, undecided));
    }

    void remove(Decided decided) {
        find(decided.instance(), decided.entityNo())
                .ifPresent(row -> journal.removeIf(row.events(), version -> version <= decided.upTo()));
        if (decided.upTo() == Decided.ALL) {
            journal.remove(blocks, new Key(decided.instance(), decided.entityNo()));
        }
    }

    void remove(Set<Long> instances) {
        journal.removeIf(blocks, key -> instances.contains(key.instance()));
    }

    /** Unparks an entity and returns the number of discarded events. */
    long unpark(Row row, boolean discard) {
        Block was = row.block();
        put(
                new Block(was.instance(), was.entityNo(), was.attempts(), false, was.cause()),
                row.partition(),
                row.triedAt());
        return journal.removeIf(row.events(), version -> discard);
    }
}
