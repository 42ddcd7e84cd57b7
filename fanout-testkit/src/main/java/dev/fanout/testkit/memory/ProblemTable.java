// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.Status.Problem;
import dev.fanout.internal.store.Causes;
import dev.fanout.internal.store.RemedyTemplate;
import dev.fanout.internal.store.StoredCauses;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Holds the reported problems. */
final class ProblemTable {

    private record Key(String kind, String subject) {}

    private record Row(
            Problem problem, Instant expiresAt, Optional<RemedyTemplate> template, Set<String> entityTypes) {}

    private final Map<Key, Row> rows = new HashMap<>();
    private final Map<Integer, Boolean> acceptedStarts = new HashMap<>();
    private final UndoLog undoLog;

    ProblemTable(UndoLog undoLog) {
        this.undoLog = undoLog;
    }

    void report(Problem problem, Instant expiresAt) {
        report(problem, expiresAt, Set.of());
    }

    void report(Problem problem, Instant expiresAt, Set<String> entityTypes) {
        Problem stored = new Problem(
                problem.kind(),
                Causes.storable(problem.subject()),
                problem.severity(),
                Causes.storable(problem.cause()),
                RemedyTemplate.remedy(problem));
        undoLog.put(
                rows,
                new Key(stored.kind(), stored.subject()),
                new Row(stored, expiresAt, RemedyTemplate.of(problem), Set.copyOf(entityTypes)));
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

    Map<Problem, RemedyTemplate> templates() {
        Map<Problem, RemedyTemplate> templates = new HashMap<>();
        rows.values().forEach(row -> row.template().ifPresent(template -> templates.put(row.problem(), template)));
        return templates;
    }

    /** Searches the cause of a problem that was reported without entity types, as the PostgreSQL store does. */
    boolean hasEntityType(String kind, String subject, String type) {
        Row row = rows.get(new Key(kind, subject));
        return row != null
                && (row.entityTypes().isEmpty()
                        ? row.problem().cause().contains(StoredCauses.unroutedType(type))
                        : row.entityTypes().contains(type));
    }

    Optional<String> cause(String kind, String subject) {
        return Optional.ofNullable(rows.get(new Key(kind, subject)))
                .map(row -> row.problem().cause());
    }
}
