// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import java.util.List;
import java.util.Optional;

/**
 * A watched table, and one way from its changed rows to their documents.
 *
 * @param table the name as in SQL, with its schema
 * @param key the columns whose old and new values are recorded; empty if a change refreshes all documents
 * @param columns the columns whose updates count as changes
 * @param lookup selects the affected ids from the key's values; empty if the key is the id, or is empty
 * @param derived whether fanout derived this from the query; otherwise the application declared it
 * @param missingIndexes the {@code create index} statements that the lookup needs, without a final semicolon
 */
public record DocumentWatch(
        String table,
        List<String> key,
        List<String> columns,
        Optional<String> lookup,
        boolean derived,
        List<String> missingIndexes) {

    /** Copies the lists. */
    public DocumentWatch {
        key = List.copyOf(key);
        columns = List.copyOf(columns);
        missingIndexes = List.copyOf(missingIndexes);
    }

    /** {@return whether a change to the table refreshes all documents} */
    public boolean refreshesAll() {
        return key.isEmpty();
    }
}
