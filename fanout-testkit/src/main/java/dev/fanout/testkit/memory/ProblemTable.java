// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.Status.Problem;
import dev.fanout.internal.store.Causes;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Holds the reported problems. */
final class ProblemTable {

    private record Key(String kind, String subject) {}

    private record Row(Problem problem, Instant expiresAt) {}

    private final Map<Key, Row> rows = new HashMap<>();
    private final Map<Integer, Boolean> acceptedStarts = new HashMap<>();
    private final UndoLog undoLog;

    ProblemTable(UndoLog undoLog) {
        this.undoLog = undoLog;
    }

    void report(Problem problem, Instant expiresAt) {
        Problem stored = new Problem(
                problem.kind(),
                Causes.storable(problem.subject()),
                problem.severity(),
                Causes.storable(problem.cause()),
                Causes.storable(problem.remedy()));
        undoLog.put(rows, new Key(stored.kind(), stored.subject()), new Row(stored, expiresAt));
    }

    void resolve(String kind, String subject) {
        undoLog.removeIf(rows, new Key(kind, subject)::equals);
    }

    void acceptLateStart(int attachment) {
        undoLog.put(acceptedStarts, attachment, true);
    }

    boolean isLateStartAccepted(int attachment) {
        return acceptedStarts.containsKey(attachment);
    }

    List<Problem> current(Instant now) {
        return rows.values().stream()
                .filter(row -> row.expiresAt().isAfter(now))
                .map(Row::problem)
                .toList();
    }

    Optional<String> cause(String kind, String subject) {
        return Optional.ofNullable(rows.get(new Key(kind, subject)))
                .map(row -> row.problem().cause());
    }
}
