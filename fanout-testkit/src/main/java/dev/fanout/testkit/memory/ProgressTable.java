// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.Status;
import dev.fanout.internal.store.Cursors.Checkpoint;
import dev.fanout.internal.store.FailureFacts.FailedEvent;
import dev.fanout.internal.store.FailureFacts.Failure;
import dev.fanout.internal.store.FailureFacts.Kind;
import dev.fanout.internal.store.Lag.Failed;
import dev.fanout.testkit.memory.CursorTable.CursorKey;
import dev.fanout.testkit.memory.EntityTable.EntityRow;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntPredicate;
import java.util.function.LongUnaryOperator;
import java.util.function.UnaryOperator;

/** Records the latest relay polls, cursor advances and failures. */
final class ProgressTable {

    private final Map<Integer, Instant> polls = new HashMap<>();
    private final Map<CursorKey, Instant> advances = new HashMap<>();
    private final Map<CursorKey, Status.Failure> failures = new HashMap<>();
    private final Map<CursorKey, Facts> facts = new HashMap<>();
    private final UndoLog undoLog;

    private record Facts(
            Kind kind,
            long entityNo,
            String type,
            long version,
            Instant retryAt,
            boolean suspect,
            boolean holds,
            Instant graceUntil) {}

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

    /** A record that is only filtered ahead of the cursor is no progress, or it would hide a failure from the status. */
    void advanced(Checkpoint checkpoint, Instant now) {
        if (checkpoint.to().position() == checkpoint.from().position()
                && checkpoint.gates().isEmpty()) {
            return;
        }
        undoLog.put(advances, new CursorKey(checkpoint.attachment().no(), checkpoint.partition()), now);
    }

    Optional<Instant> advanced(CursorKey cursorKey) {
        return Optional.ofNullable(advances.get(cursorKey));
    }

    void failed(Failure failure, Instant now, EntityTable entities) {
        failed(failure.failed(), now);
        FailedEvent event = failure.event();
        Instant graceUntil = failure.grace().isZero() ? Instant.MIN : now.plus(failure.grace());
        undoLog.put(
                facts,
                new CursorKey(failure.failed().attachment(), failure.failed().partition()),
                event == null
                        ? new Facts(failure.kind(), -1, "", 0, now, false, false, graceUntil)
                        : new Facts(
                                failure.kind(),
                                entities.row(event.entity()).map(EntityRow::no).orElse(-1L),
                                event.type(),
                                event.version(),
                                now.plus(event.retryIn()),
                                event.suspect(),
                                event.holds(),
                                graceUntil));
    }

    List<Failure> facts(int attachment, Instant now, EntityTable entities) {
        return facts.entrySet().stream()
                .filter(entry -> entry.getKey().attachment() == attachment)
                .sorted(Comparator.comparingInt(entry -> entry.getKey().partition()))
                .map(entry -> {
                    Facts row = entry.getValue();
                    Duration retryIn =
                            now.isBefore(row.retryAt()) ? Duration.between(now, row.retryAt()) : Duration.ZERO;
                    String cause = failure(entry.getKey()).orElseThrow().cause();
                    return new Failure(
                            new Failed(attachment, entry.getKey().partition(), cause),
                            row.kind(),
                            entities.name(row.entityNo())
                                    .map(entity -> new FailedEvent(
                                            entity, row.type(), row.version(), retryIn, row.suspect(), row.holds()))
                                    .orElse(null));
                })
                .toList();
    }

    private void failed(Failed failed, Instant now) {
        undoLog.removeIf(facts, new CursorKey(failed.attachment(), failed.partition())::equals);
        undoLog.put(
                failures,
                new CursorKey(failed.attachment(), failed.partition()),
                new Status.Failure(now, failed.cause(), false));
    }

    /** Returns the cause of a last failure whose event has not passed its gate since. */
    Optional<String> pendingCause(int attachment, LongUnaryOperator gate) {
        return facts.entrySet().stream()
                .filter(entry -> entry.getKey().attachment() == attachment
                        && gate.applyAsLong(entry.getValue().entityNo())
                                < entry.getValue().version())
                .map(Map.Entry::getKey)
                .min(Comparator.comparingInt(CursorKey::partition))
                .flatMap(this::failure)
                .map(Status.Failure::cause);
    }

    void replaceCauses(UnaryOperator<String> change) {
        Map.copyOf(failures)
                .forEach((cursorKey, failure) -> undoLog.put(
                        failures, cursorKey, new Status.Failure(failure.at(), change.apply(failure.cause()), false)));
    }

    Optional<Status.Failure> failure(CursorKey cursorKey) {
        return Optional.ofNullable(failures.get(cursorKey));
    }

    /** Returns whether the last failure is not yet current, because other events have just succeeded. */
    boolean isInGrace(CursorKey cursorKey, Instant now) {
        Facts row = facts.get(cursorKey);
        return row != null && now.isBefore(row.graceUntil());
    }

    /** Deletes the rows of ended attachments. */
    void sweep(IntPredicate ended) {
        undoLog.removeIf(advances, cursorKey -> ended.test(cursorKey.attachment()));
        undoLog.removeIf(facts, cursorKey -> ended.test(cursorKey.attachment()));
        undoLog.removeIf(failures, cursorKey -> ended.test(cursorKey.attachment()));
    }
}
