// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.analysis;

import static dev.fanout.FanoutException.oneLine;

import dev.fanout.StartRefusedException;
import dev.fanout.documents.internal.analysis.CatalogReader.Read;
import dev.fanout.documents.internal.analysis.CatalogReader.Relation;
import dev.fanout.documents.internal.definition.Definition;
import dev.fanout.documents.internal.derive.Lookup;
import dev.fanout.documents.internal.derive.UnboundUse;
import dev.fanout.documents.internal.sql.Column;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.StringJoiner;

/**
 * Adds the derived watches to the declared ones. Used once.
 *
 * <p>A table without a declaration needs a lookup that the role can run for each of its uses. A declared table gets those
 * derived lookups that are available, and its declaration is trusted to cover the other uses. On an unknown server
 * version, a table that lacks a lookup refreshes all documents instead, because the version may be the cause.
 */
final class WatchPlanner {

    /** Leaves room for the rest of a message, which loses its middle above 4,000 characters. */
    private static final int MAX_DETAILS = 3_300;

    private final Definition definition;
    private final CatalogReader catalog;
    private final LookupAccess access;
    private final List<Watch> watches;
    private final boolean knownVersion;
    private final Map<Read, String> faults = new LinkedHashMap<>();
    private final Set<String> grants = new LinkedHashSet<>();

    WatchPlanner(
            Definition definition,
            CatalogReader catalog,
            LookupAccess access,
            List<Watch> declared,
            boolean knownVersion) {
        this.knownVersion = knownVersion;
        this.definition = definition;
        this.catalog = catalog;
        this.access = access;
        this.watches = new ArrayList<>(declared);
    }

    /** Returns all watches, the declared ones first, or refuses the definition with every use that is not covered. */
    List<Watch> plan(List<Read> tables, List<Lookup> lookups, List<UnboundUse> unbound, CrossedIds crossed)
            throws SQLException {
        Set<Long> visited = new HashSet<>();
        for (Read table : tables) {
            if (visited.add(table.oid())) {
                planTable(
                        table,
                        lookups.stream()
                                .filter(lookup -> lookup.table() == table.oid())
                                .toList(),
                        unbound.stream()
                                .filter(use -> use.table() == table.oid())
                                .toList());
            }
        }
        if (!faults.isEmpty()) {
            throw refusal(unbound, crossed);
        }
        return watches;
    }

    /** Names as many tables as fit. The next start names the others. */
    private StartRefusedException refusal(List<UnboundUse> unbound, CrossedIds crossed) throws SQLException {
        StringJoiner causes = new StringJoiner("; and in ");
        Remedies remedies = new Remedies(definition);
        String details = "";
        List<String> properties = List.of();
        for (Map.Entry<Read, String> fault : faults.entrySet()) {
            causes.add(fault.getValue());
            Read table = fault.getKey();
            List<String> aliases = unbound.stream()
                    .filter(use -> use.table() == table.oid())
                    .map(UnboundUse::alias)
                    .toList();
            // No lookup makes up for a missing privilege, or covers a use in a policy, which has no alias.
            boolean derivable = knownVersion && !aliases.isEmpty() && !aliases.contains("");
            remedies.watch(table.name(), derivable ? crossed.lookups(table) : List.of());
            String longer = causes
                    + "; for each table, declare a lookup with table(..), name it in unwatched(..) if it never changes,"
                    + " or in refreshAllOn(..) to refresh all documents when it does; for example, " + remedies;
            if (longer.length() > MAX_DETAILS && !details.isEmpty()) {
                break;
            }
            details = longer;
            properties = remedies.properties();
        }
        String grant = grants.isEmpty()
                ? ""
                : "run `" + String.join(" ", grants)
                        + "`, because lookups read tables as the node's role, also behind a view; fanout ";
        return definition.refusedSettings(
                grant + "cannot tell which documents a change affects in " + details, properties);
    }

    private void planTable(Read read, List<Lookup> lookups, List<UnboundUse> unbound) throws SQLException {
        if (!read.kind().matches("[rp]")) {
            Remedies remedies = new Remedies(definition);
            remedies.unwatched.add(read.name());
            throw definition.refusedSettings(
                    "the query reads the "
                            + (read.kind().equals("m") ? "materialized view " : "foreign table ") + oneLine(read.name())
                            + ", whose changes no trigger can record; read a table instead, or name it in unwatched(..): "
                            + remedies,
                    remedies.properties());
        }
        Relation table = catalog.relation(read.oid())
                .orElseThrow(
                        () -> definition.refused("table " + oneLine(read.name()) + " was dropped", "create it again"));
        List<Watch> declared =
                watches.stream().filter(watch -> watch.table().equals(table)).toList();
        boolean refreshesAll = declared.stream().anyMatch(Watch::refreshesAll);
        Set<String> reasons = new LinkedHashSet<>();
        unbound.forEach(use ->
                reasons.add((use.alias().isEmpty() || use.alias().equals(table.name()) ? "" : " as " + use.alias())
                        + ": " + use.reason()));
        if (lookups.isEmpty() && unbound.isEmpty()) {
            reasons.add(": no condition ties it to the id");
        }
        List<Column> columns = catalog.columns(table);
        for (Lookup lookup : lookups) {
            String query = lookup.query();
            Optional<String> fault = query == null ? Optional.empty() : access.fault(query, declared.isEmpty());
            if (fault.isPresent()) {
                reasons.add(": " + fault.get());
                if (query != null && declared.isEmpty()) {
                    access.missingGrants(query).forEach(grant -> grants.add(oneLine(grant)));
                }
            } else if (query == null || !refreshesAll) {
                List<Column> key = lookup.keyColumns().stream()
                        .map(name -> CatalogReader.find(columns, name).orElseThrow())
                        .toList();
                add(new Watch(table, key, query, true, lookup.indexes()));
            }
        }
        if (!declared.isEmpty() || reasons.isEmpty()) {
            return;
        }
        if (knownVersion || !grants.isEmpty()) {
            faults.put(read, oneLine(read.name() + String.join("; and in " + read.name(), reasons)));
        } else {
            add(new Watch(table, List.of(), null, true, List.of()));
        }
    }

    /** An equivalent declared watch stays, and takes over the missing indexes. */
    private void add(Watch derived) throws SQLException {
        for (int i = 0; i < watches.size(); i++) {
            Watch known = watches.get(i);
            if (known.table().equals(derived.table())
                    && known.key().equals(derived.key())
                    && (known.derived()
                            ? known.equals(derived)
                            : SimpleLookup.equivalent(catalog, known.lookup(), derived.lookup()))) {
                watches.set(
                        i, new Watch(known.table(), known.key(), known.lookup(), known.derived(), derived.indexes()));
                return;
            }
        }
        watches.add(derived);
    }
}
