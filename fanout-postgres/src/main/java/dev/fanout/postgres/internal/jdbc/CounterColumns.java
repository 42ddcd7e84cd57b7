// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.jdbc;

import dev.fanout.internal.store.Cursors.Counts;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Map;
import java.util.function.ToLongFunction;

/** Maps a checkpoint's counters to the columns and parameters of the same names. */
public final class CounterColumns {

    public static final Map<String, ToLongFunction<Counts>> BY_NAME = Map.of(
            "applied", Counts::applied,
            "gated", Counts::gated,
            "skipped", Counts::skipped,
            "filtered", Counts::filtered,
            "parked", Counts::parked,
            "discarded", Counts::discarded,
            "lost", Counts::lost);

    private CounterColumns() {}

    public static Counts read(ResultSet row) throws SQLException {
        return new Counts(
                row.getLong("applied"),
                row.getLong("gated"),
                row.getLong("skipped"),
                row.getLong("filtered"),
                row.getLong("parked"),
                row.getLong("discarded"),
                row.getLong("lost"));
    }
}
