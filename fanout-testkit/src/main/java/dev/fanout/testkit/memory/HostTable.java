// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** Simulates an application table, for transactional projections and other writes that commit with appends. */
final class HostTable {

    private final Map<String, String> rows = new HashMap<>();
    private final Journal journal;

    HostTable(Journal journal) {
        this.journal = journal;
    }

    /** Identifies a row for locking. */
    record Key(String key) {}

    /** The uncommitted writes of a transaction. */
    static final class Writes {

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

    void commit(Writes writes) {
        writes.rows.forEach((key, value) -> journal.put(rows, key, value));
    }
}
