// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Reads the rows of a table that predates fanout, for {@link Rebuilds#importBaseline}. Each row becomes one append, so
 * that derived stores start with the existing data.
 *
 * @param <T> the application's transaction handle
 */
@FunctionalInterface
public interface Baseline<T> {

    /**
     * One row to import.
     *
     * @param key the row's position in read order, such as its primary key as text
     * @param append the append that represents the row
     */
    record Row(String key, Append append) {

        /** Checks that nothing is null. */
        public Row {
            Objects.requireNonNull(key, "key");
            Objects.requireNonNull(append, "append");
        }
    }

    /**
     * Reads the next rows in key order. If the application can change rows during the import, this method MUST lock
     * them ({@code FOR SHARE}). Otherwise a stale baseline event could follow the event of a newer change.
     *
     * @param tx the transaction in which the rows' events are appended
     * @param after the key of the last row read, or null to start
     * @param limit the maximum number of rows
     * @return the rows after that key; empty at the end
     * @throws Exception if the rows cannot be read; the import stops and can be resumed
     */
    List<Row> next(T tx, @Nullable String after, int limit) throws Exception;

    /**
     * Counts all rows, for progress reports.
     *
     * @param tx a transaction
     * @return the number of rows, or 0 (the default) if unknown
     * @throws Exception if the rows cannot be counted
     */
    default long count(T tx) throws Exception {
        return 0;
    }
}
