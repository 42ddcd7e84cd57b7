// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

/**
 * Simulates a PostgreSQL sequence. A rollback does not return values. Values are journaled in advance, so a crash can
 * skip some. If a crash loses that journal entry, the values are reused, but every commit that used them was lost too.
 */
final class Sequence {

    private final UndoLog undoLog;
    private final int ahead;
    private long last;
    private long written;

    Sequence(UndoLog undoLog, long first, int ahead) {
        this.undoLog = undoLog;
        this.ahead = ahead;
        this.last = first - 1;
        this.written = last;
    }

    long next() {
        if (last == written) {
            long before = written;
            written += ahead;
            undoLog.allocated(() -> written = before);
        }
        return ++last;
    }

    /** Returns the next value without allocating it. */
    long upcoming() {
        return last + 1;
    }

    void recover() {
        last = written;
    }
}
