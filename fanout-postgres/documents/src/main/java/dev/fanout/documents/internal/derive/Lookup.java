// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.derive;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One way from a table's changed rows to the ids of the affected documents.
 *
 * @param keyColumns the unquoted names of the columns that a trigger must record
 * @param query selects the ids, with one array parameter per key column; null if the key is the id
 * @param indexes the statements that create the indexes which the query lacks
 */
public record Lookup(
        long table, List<String> keyColumns, @Nullable String query, List<String> indexes) {}
