// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.sweep;

import java.sql.SQLException;
import java.util.List;

/**
 * Detects, without appending an event, that all changes committed before its first poll have been processed. A change can wait
 * in the outbox, at a resolving child and as a refresh, and gets a new timestamp at each stage. Each stage must therefore
 * finish what it had when the previous one was passed.
 */
final class BacklogBarrier {

    private static final int LAST_STAGE = 3;

    private int stage;
    private long reachedAt;

    boolean isPassed(SweepTransaction tx) throws SQLException {
        List<Long> times =
                tx.query("read-backlog", row -> row.getLong(1), tx.definition().resolvingChildren(), tx.name());
        while (stage <= LAST_STAGE && times.get(stage) > reachedAt) {
            stage++;
            reachedAt = times.getFirst();
        }
        return stage > LAST_STAGE;
    }
}
