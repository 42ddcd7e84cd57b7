// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** Simulates an application table, for transactional projections and other writes that commit with appends. */
final class ApplicationTable {

    private final Map<String, String> rows = new HashMap<>();
    private final UndoLog undoLog;

    ApplicationTable(UndoLog undoLog) {
        this.undoLog = undoLog;
    }

    /** Identifies a row for locking. */
    record ApplicationKey(String key) {}

    /** The uncommitted writes of a transaction. */
    static final class ApplicationWrites {

        private final Map<String, String> rows = new HashMap<>();

        void put(String key, String value) {
            rows.put(key, value);
        }

        Optional<String> get(String key) {
            return Optional.ofNullable(rows.get(key));
        }
    }

    Optional<String> get(String key) {
        return Optional.ofNullable(rows.get(key));
    }

    void commit(ApplicationWrites applicationWrites) {
        applicationWrites.rows.forEach((key, value) -> undoLog.put(rows, key, value));
    }
}
