// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.capture;

import dev.fanout.documents.internal.sql.Column;
import dev.fanout.documents.internal.sql.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;

/**
 * A trigger function in the database. Another version of the definition may have installed it, so a node asks whether it
 * covers the node's keys and columns. The names of dependencies are only labels for keys.
 */
public final class InstalledTrigger {

    private static final Pattern MARKER = Pattern.compile("-- (version [0-9a-f]{16})");

    private final String source;
    private final boolean printsUtc;
    private final boolean replaceable;
    private final boolean firstFormat;
    private final boolean byRow;
    private final List<RecordedKey> recorded;
    private final List<String> markers;

    private InstalledTrigger(String source, boolean printsUtc, boolean replaceable) {
        List<RecordedKey> declared = RecordedKey.parse(source);
        this.source = source.replace("\r", "");
        this.printsUtc = printsUtc;
        this.replaceable = replaceable;
        this.firstFormat = declared.isEmpty();
        this.byRow = !source.contains("from fanout_old o, fanout_new n");
        this.recorded = firstFormat ? FirstFormat.parse(source) : declared;
        this.markers =
                MARKER.matcher(source).results().map(match -> match.group(1)).toList();
    }

    public static Optional<InstalledTrigger> read(Sql sql, Connection tx, TriggerScript needed) throws SQLException {
        return Sql.query(
                        tx,
                        sql.get("trigger/read-function"),
                        row -> new InstalledTrigger(row.getString(1), row.getBoolean(2), row.getBoolean(3)),
                        needed.schema(),
                        needed.function())
                .stream()
                .findFirst();
    }

    /** Returns the marker for {@code document_trigger_fault}. The installed function has it only if it covers the script. */
    public static String marker(Sql sql, Connection tx, TriggerScript needed) throws SQLException {
        InstalledTrigger installed = read(sql, tx, needed).orElse(null);
        if (installed != null && installed.covers(needed)) {
            return installed.markers.getFirst();
        }
        String marker = needed.marker();
        return installed != null && installed.markers.contains(marker) ? "exactly " + marker : marker;
    }

    /** Returns the key columns of each name that the function records. */
    public Map<String, List<String>> keys() {
        Map<String, List<String>> keys = new TreeMap<>();
        recorded.forEach(key -> keys.put(key.name(), key.columns()));
        return keys;
    }

    /**
     * Returns whether the function records every change that the script's function would. Format 1 predates derived
     * lookups, so it stays valid with the declared keys alone.
     */
    public boolean covers(TriggerScript script) {
        TriggerScript needed = firstFormat ? script.withoutSupplementary() : script;
        return !markers.isEmpty()
                && byRow == needed.byRow()
                && (printsUtc || !needed.printsTime())
                && recorded.stream().allMatch(key -> canRead(key, needed.columns()))
                && needed.recorded().stream().allMatch(need -> recorded.stream().anyMatch(key -> key.covers(need)));
    }

    /** The key's SQL differs after a virtual column's expression has changed. Format 1 needs every compared column. */
    private boolean canRead(RecordedKey key, TableColumns table) {
        return table.exist(firstFormat ? key.compared() : key.columns())
                && key.compared().stream().noneMatch(table.virtual()::containsKey)
                && source.contains(table.key(byRow ? "old" : "o", table.find(key.columns()))
                        .replace("\r", ""));
    }

    /** Returns whether this role can replace the function by a cheaper or safer one that records the same changes. */
    public boolean canBeImproved(TriggerScript needed) {
        boolean readsLargeValues = !source.contains("current_setting('server_version_num')");
        return replaceable && (readsLargeValues || !columnsExist(needed.columns()));
    }

    private boolean columnsExist(TableColumns table) {
        return recorded.stream().allMatch(key -> table.exist(key.columns()) && table.exist(key.compared()));
    }

    /** Adds what this function records to a script, because other nodes may need it. Omits columns that are gone. */
    public TriggerScript widen(TriggerScript needed) {
        TableColumns table = needed.columns();
        Map<String, List<Column>> keys = new TreeMap<>(needed.keys());
        keys.values().removeIf(key -> keys().containsValue(TableColumns.names(key)));
        Set<String> watched = new TreeSet<>(needed.watched());
        for (RecordedKey key : recorded) {
            watched.addAll(TableColumns.names(table.find(key.compared())));
            if (table.exist(key.columns())) {
                keys.put(key.name(), table.find(key.columns()));
            }
        }
        List<String> inherited = byRow == needed.byRow() && columnsExist(table) ? markers : List.of();
        return new TriggerScript(
                needed.definition(),
                needed.sql(),
                needed.schema(),
                needed.table(),
                needed.byRow(),
                keys,
                needed.supplementary(),
                List.copyOf(watched),
                table,
                inherited);
    }
}
