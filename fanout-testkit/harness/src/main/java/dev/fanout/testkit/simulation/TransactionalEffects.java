// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.EntityRef;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.simulation.PartitionLog.Entry;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Tracks the rows that transactional children write. Each entity's row lists its versions in the order applied. */
final class TransactionalEffects {

    private final MemoryDatabase database;
    private final ViolationReporter violations;
    private final Map<String, String> rows = new TreeMap<>();

    TransactionalEffects(MemoryDatabase database, ViolationReporter violations) {
        this.database = database;
        this.violations = violations;
    }

    static String row(Child child, Entry entry) {
        return prefix(child) + entry.entity();
    }

    private static String prefix(Child child) {
        return child.name() + " of ";
    }

    static String append(String effects, Entry entry) {
        return effects + " " + entry.version();
    }

    /** Records a committed effect. */
    void committed(Child child, Entry entry) {
        rows.merge(row(child, entry), append("", entry), String::concat);
    }

    /** Clears a child's rows in a transaction that commits immediately. */
    void clear(Child child, MemoryTransaction tx) {
        rows.replaceAll((row, effects) -> {
            if (!row.startsWith(prefix(child))) {
                return effects;
            }
            tx.put(row, "");
            return "";
        });
    }

    /** Returns the entities for which a child has applied any event. */
    List<EntityRef> entities(Child child) {
        return rows.keySet().stream()
                .filter(row -> row.startsWith(prefix(child)))
                .map(row -> row.substring(prefix(child).length()).split("/", 3))
                .map(parts -> new EntityRef(parts[0], parts[1], parts[2]))
                .toList();
    }

    /** Returns the applied versions of an entity. */
    List<Long> versions(Child child, EntityRef entity) {
        return Stream.of(database.row(prefix(child) + entity).orElse("").split(" ", -1))
                .filter(version -> !version.isEmpty())
                .map(Long::valueOf)
                .toList();
    }

    void check(Child child, Entry entry) {
        check(row(child, entry));
    }

    private void check(String row) {
        String stored = database.row(row).orElse("");
        if (!stored.equals(rows.get(row))) {
            violations.violated(
                    Invariant.EXACTLY_ONCE, row + ": effects are" + stored + ", and should be" + rows.get(row));
        }
    }

    /** Checks that each row after a crash is a prefix of its earlier value. */
    void crashed() {
        rows.replaceAll((row, effects) -> {
            String stored = database.row(row).orElse("");
            if (!effects.startsWith(stored)) {
                violations.violated(
                        Invariant.EXACTLY_ONCE,
                        row + ": effects were" + effects + " before the crash, and now are" + stored);
            }
            return stored;
        });
    }
}
