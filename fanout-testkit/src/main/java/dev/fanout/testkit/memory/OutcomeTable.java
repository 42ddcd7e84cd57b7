// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.internal.store.EventOutcome;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.LongUnaryOperator;
import java.util.stream.Stream;

/** Stores the events that children and queue instances have given up. */
final class OutcomeTable {

    /** Either the attachment or the instance is 0. */
    record Key(long entityNo, long version, int attachment, long instance) {}

    private final NavigableMap<Key, EventOutcome> rows = new TreeMap<>(Comparator.comparingLong(Key::entityNo)
            .thenComparingLong(Key::version)
            .thenComparingInt(Key::attachment)
            .thenComparingLong(Key::instance));
    private final UndoLog undoLog;

    private final LongUnaryOperator erasedVersion;

    OutcomeTable(UndoLog undoLog, LongUnaryOperator erasedVersion) {
        this.erasedVersion = erasedVersion;
        this.undoLog = undoLog;
    }

    /** The first outcome of an event stays. */
    void add(Key key, EventOutcome outcome) {
        if (!rows.containsKey(key)) {
            undoLog.put(rows, key, outcome);
        }
    }

    void addDiscardedItem(long instance, long entityNo, long version, Instant now, String cause) {
        String kept =
                cause.isEmpty() || version <= erasedVersion.applyAsLong(entityNo) ? null : cause.split("\n", -1)[0];
        add(
                new Key(entityNo, version, 0, instance),
                new EventOutcome(null, version, EventOutcome.State.DISCARDED, 0, now, kept));
    }

    Stream<Map.Entry<Key, EventOutcome>> all() {
        return rows.entrySet().stream();
    }

    /** Returns the outcomes of an entity in a child or an instance, by version. */
    Stream<EventOutcome> of(long entityNo, int attachment, long instance) {
        return ofEntity(entityNo).entrySet().stream()
                .filter(row ->
                        row.getKey().attachment() == attachment && row.getKey().instance() == instance)
                .map(Map.Entry::getValue);
    }

    void remove(long entityNo, long version) {
        undoLog.removeIf(ofEntity(entityNo), key -> key.version() == version);
    }

    void removeCauses(long entityNo) {
        for (Key key : List.copyOf(ofEntity(entityNo).keySet())) {
            EventOutcome was = Objects.requireNonNull(rows.get(key));
            undoLog.put(rows, key, new EventOutcome(null, was.version(), was.state(), was.attempts(), was.at(), null));
        }
    }

    private Map<Key, EventOutcome> ofEntity(long entityNo) {
        return rows.subMap(new Key(entityNo, 0, 0, 0), new Key(entityNo + 1, 0, 0, 0));
    }
}
