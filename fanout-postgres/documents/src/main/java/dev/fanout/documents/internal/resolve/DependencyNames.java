// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.resolve;

import dev.fanout.documents.internal.analysis.AnalyzedDefinition;
import dev.fanout.documents.internal.analysis.Dependency;
import dev.fanout.documents.internal.analysis.Watch;
import dev.fanout.documents.internal.capture.InstalledTrigger;
import dev.fanout.documents.internal.capture.TriggerScript;
import dev.fanout.documents.internal.sql.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * Maps the name under which a change was recorded to a plan's dependencies. Another version of the definition may have
 * installed the trigger, so a name stands for all dependencies with the same table and key columns.
 */
final class DependencyNames {

    /** A dependency, with the key's columns in the order in which they were recorded and in which it needs them. */
    record Target(Dependency dependency, List<String> recorded, List<String> needed) {}

    private final Sql sql;
    private final AnalyzedDefinition plan;

    /** A name is a hash of its table and key, so an entry stays valid when a trigger is replaced. */
    private final Map<String, List<Target>> targets = new ConcurrentHashMap<>();

    DependencyNames(Sql sql, AnalyzedDefinition plan) {
        this.sql = sql;
        this.plan = plan;
        plan.dependencies()
                .forEach(
                        (name, dependency) -> targets.put(name, List.of(new Target(dependency, List.of(), List.of()))));
        for (TriggerScript table : plan.triggers()) {
            watches(table).forEach(watch -> register(table, watch.name(), watch.keyNames()));
        }
    }

    boolean isFor(AnalyzedDefinition current) {
        return plan.equals(current);
    }

    /**
     * Returns nothing for a table or key that this plan does not watch, and for a name that no trigger records any more.
     * Replacing that trigger has broken the coverage, which causes a refresh.
     */
    List<Target> find(Connection tx, String name) throws SQLException {
        if (!targets.containsKey(name)) {
            String tablePrefix = name.substring(0, name.lastIndexOf('_') + 1);
            for (TriggerScript table : plan.triggers()) {
                if (table.keys().keySet().stream().anyMatch(own -> own.startsWith(tablePrefix))) {
                    InstalledTrigger.read(sql, tx, table)
                            .map(InstalledTrigger::keys)
                            .orElse(Map.of())
                            .forEach((recorded, key) -> register(table, recorded, key));
                }
            }
        }
        return targets.getOrDefault(name, List.of());
    }

    private void register(TriggerScript table, String name, List<String> key) {
        targets.put(
                name,
                watches(table)
                        .filter(watch -> watch.hasKey(key))
                        .map(watch -> new Target(
                                Objects.requireNonNull(plan.dependencies().get(watch.name())), key, watch.keyNames()))
                        .toList());
    }

    private Stream<Watch> watches(TriggerScript table) {
        return plan.watches().stream().filter(watch -> watch.isRecordedBy(table));
    }
}
