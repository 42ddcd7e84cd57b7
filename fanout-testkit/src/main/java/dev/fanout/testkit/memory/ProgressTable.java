// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.Status;
import dev.fanout.spi.Cursors.Advance;
import dev.fanout.spi.Distances.Failed;
import dev.fanout.testkit.memory.CursorTable.CursorKey;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntPredicate;
import java.util.function.UnaryOperator;

/** Records the latest relay polls, cursor advances and failures. */
final class ProgressTable {

    private final Map<Integer, Instant> polls = new HashMap<>();
    private final Map<CursorKey, Instant> advances = new HashMap<>();
    private final Map<CursorKey, Status.Failure> failures = new HashMap<>();
    private final UndoLog undoLog;

    ProgressTable(UndoLog undoLog) {
        this.undoLog = undoLog;
    }

    /** Records a relay poll as a liveness signal, without journaling it. */
    void polled(int lane, Instant now) {
        polls.put(lane, now);
    }

    Optional<Instant> polled(int lane) {
        return Optional.ofNullable(polls.get(lane));
    }

    void advanced(Advance checkpoint, Instant now) {
        undoLog.put(advances, new CursorKey(checkpoint.attachment().no(), checkpoint.partition()), now);
    }

    Optional<Instant> advanced(CursorKey cursorKey) {
        return Optional.ofNullable(advances.get(cursorKey));
    }

    void failed(Failed failed, Instant now) {
        undoLog.put(
                failures,
                new CursorKey(failed.attachment(), failed.partition()),
                new Status.Failure(now, failed.cause()));
    }

    void replaceCauses(UnaryOperator<String> change) {
        Map.copyOf(failures)
                .forEach((cursorKey, failure) -> undoLog.put(
                        failures, cursorKey, new Status.Failure(failure.at(), change.apply(failure.cause()))));
    }

    Optional<Status.Failure> failure(CursorKey cursorKey) {
        return Optional.ofNullable(failures.get(cursorKey));
    }

    /** Deletes the rows of ended attachments. */
    void sweep(IntPredicate ended) {
        undoLog.removeIf(advances, cursorKey -> ended.test(cursorKey.attachment()));
        undoLog.removeIf(failures, cursorKey -> ended.test(cursorKey.attachment()));
    }
}
