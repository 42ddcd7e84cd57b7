// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.resolve;

import dev.fanout.documents.internal.analysis.AnalyzedDefinition;
import dev.fanout.documents.internal.analysis.Dependency;
import dev.fanout.documents.internal.capture.InstalledTrigger;
import dev.fanout.documents.internal.capture.TriggerScript;
import dev.fanout.documents.internal.sql.Column;
import dev.fanout.documents.internal.sql.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/**
 * Maps the name under which a change was recorded to a plan's dependencies. Another version of the definition may have
 * installed the trigger, so a name stands for all dependencies with the same table and key columns.
 */
final class DependencyNames {

    private final Sql sql;
    private final AnalyzedDefinition plan;

    /** A name is a hash of its table and key, so an entry stays valid when a trigger is replaced. */
    private final Map<String, Set<String>> aliases = new ConcurrentHashMap<>();

    DependencyNames(Sql sql, AnalyzedDefinition plan) {
        this.sql = sql;
        this.plan = plan;
        plan.dependencies().keySet().forEach(name -> aliases.put(name, Set.of(name)));
        for (TriggerScript table : plan.triggers()) {
            Map<String, List<Column>> keys = table.keys();
            keys.forEach((name, key) -> aliases.put(
                    name,
                    keys.keySet().stream()
                            .filter(other -> key.equals(keys.get(other)))
                            .collect(Collectors.toSet())));
        }
    }

    boolean isFor(AnalyzedDefinition current) {
        return plan.equals(current);
    }

    /**
     * Returns nothing for a table or key that this plan does not watch, and for a name that no trigger records any more.
     * Replacing that trigger has broken the coverage, which causes a refresh.
     */
    List<Dependency> find(Connection tx, String name) throws SQLException {
        if (!aliases.containsKey(name)) {
            String tablePrefix = name.substring(0, name.lastIndexOf('_') + 1);
            List<TriggerScript> candidates = plan.triggers().stream()
                    .filter(table -> table.keys().keySet().stream().anyMatch(own -> own.startsWith(tablePrefix)))
                    .toList();
            aliases.putAll(InstalledTrigger.aliases(sql, tx, candidates));
        }
        return aliases.getOrDefault(name, Set.of()).stream()
                .map(plan.dependencies()::get)
                .toList();
    }
}
