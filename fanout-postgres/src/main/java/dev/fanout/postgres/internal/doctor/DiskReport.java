// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.doctor;

import dev.fanout.internal.store.TableSize;
import dev.fanout.postgres.internal.cluster.PostgresLagStore;
import dev.fanout.postgres.internal.jdbc.SchemaName;
import dev.fanout.postgres.internal.jdbc.SqlFailures;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import javax.sql.DataSource;

/** Reads the tables' sizes, and suggests a history policy if the history dominates them. */
public final class DiskReport {

    /** Below this size, empty tables and indexes distort the shares. */
    private static final long MIN_HISTORY_BYTES = 8L << 20;

    private DiskReport() {}

    /**
     * The disk use of a store. A large history is no fault, so the advice is not a finding of the doctor.
     *
     * @param tables the tables, largest first
     * @param suggestion advice to set a history policy, if the history takes at least half of the space and 8 MiB
     */
    public record DiskUse(List<TableSize> tables, Optional<String> suggestion) {

        /** Copies the list. */
        public DiskUse {
            tables = List.copyOf(tables);
        }
    }

    /** Reads with the doctor's default timeout. Throws a {@code FanoutException} if the schema is absent, older or locked. */
    public static DiskUse read(DataSource dataSource, String schema) {
        return read(dataSource, new SchemaName(schema), Limits.DEFAULT_TIMEOUT);
    }

    public static DiskUse read(DataSource dataSource, SchemaName schema, Duration timeout) {
        try {
            Database database = new Database(dataSource, schema, timeout);
            List<TableSize> tables = database.query("cluster/read-table-sizes", PostgresLagStore::tableSize);
            long total = tables.stream().mapToLong(TableSize::bytes).sum();
            long history = tables.stream()
                    .filter(table -> table.table().equals("event"))
                    .mapToLong(TableSize::bytes)
                    .sum();
            if (history < MIN_HISTORY_BYTES || history * 2 < total) {
                return new DiskUse(tables, Optional.empty());
            }
            List<String> streams = database.query("doctor/unbounded-streams", row -> row.getString(1));
            return new DiskUse(
                    tables,
                    streams.isEmpty() ? Optional.empty() : Optional.of(suggestion(history * 100 / total, streams)));
        } catch (SQLException e) {
            throw SqlFailures.of("reading the table sizes", e);
        }
    }

    private static String suggestion(long percent, List<String> streams) {
        return "The history (table event) takes " + percent + " % of the space, and these streams keep all of it: "
                + Report.list(streams) + ". Set the history policy 'latest' if each event carries the full state, or a"
                + " window such as '7d' if no child needs a rebuild. See: fanout history-policy --help";
    }
}
