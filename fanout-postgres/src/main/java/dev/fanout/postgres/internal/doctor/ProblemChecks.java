// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.doctor;

import dev.fanout.Status;
import dev.fanout.Status.Problem;
import dev.fanout.internal.problem.ProblemKind;
import dev.fanout.postgres.Doctor.Check;
import dev.fanout.postgres.Doctor.Severity;
import java.sql.SQLException;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Turns the problems of the status into findings of the same severity. */
final class ProblemChecks {

    private static final String UNDEFINED_TABLE = "42P01";

    private final Database database;
    private final Supplier<List<Problem>> source;
    private final ChildChecks fallback;
    private List<Problem> problems = List.of();
    private @Nullable RuntimeException failure;
    private boolean read;

    ProblemChecks(Database database, Supplier<List<Problem>> source, ChildChecks fallback) {
        this.database = database;
        this.source = source;
        this.fallback = fallback;
    }

    /** Reports the problems that belong to a check. The first call reads them, which can take a lease length. */
    void check(Check check, Report report) throws SQLException {
        if (!read) {
            read = true;
            try {
                problems = source.get();
            } catch (RuntimeException e) {
                failure = e;
            }
        }
        if (failure == null) {
            addAll(check, report);
            return;
        }
        switch (check) {
            case CHILD_NOT_RUN -> fallback.checkNodes(report);
            case RETENTION -> fallback.checkRetention(report);
            default -> throw failure;
        }
    }

    /**
     * Adds the views from which nodes report to what the earlier checks have read. The views also work while no node
     * runs, on a standby and with the reader role.
     */
    void checkDocuments(Report report) throws SQLException {
        addAll(Check.DOCUMENTS, report);
        for (String statement : List.of("doctor/document-problems", "doctor/document-orphans")) {
            readView(statement).stream().filter(found -> !isReported(found)).forEach(found -> add(found, report));
        }
    }

    private boolean isReported(Problem found) {
        return problems.stream()
                .anyMatch(problem -> problem.kind().equals(found.kind())
                        && problem.subject().equals(found.subject())
                        && problem.cause().contains(found.cause()));
    }

    /** A schema from before documents lacks the views. */
    private List<Problem> readView(String statement) throws SQLException {
        try {
            return database.query(
                    statement,
                    row -> ProblemKind.classify(new Problem(
                            row.getString("kind"),
                            row.getString("subject"),
                            Status.Severity.valueOf(row.getString("severity")),
                            row.getString("cause"),
                            row.getString("remedy"))));
        } catch (SQLException e) {
            if (UNDEFINED_TABLE.equals(e.getSQLState())) {
                return List.of();
            }
            throw e;
        }
    }

    private void addAll(Check check, Report report) {
        problems.stream().filter(problem -> checkOf(problem) == check).forEach(problem -> add(problem, report));
    }

    private static void add(Problem problem, Report report) {
        String text = problem.summary() + ": " + problem.cause();
        if (problem.severity() == Status.Severity.ADVICE) {
            report.advise(Severity.WARNING, text, report.withCommands(problem.remedy()));
        } else {
            report.add(Severity.valueOf(problem.severity().name()), text, report.withCommands(problem.remedy()));
        }
    }

    private static Check checkOf(Problem problem) {
        return ProblemKind.of(problem.kind())
                .map(kind -> switch (kind) {
                    case UNOWNED -> Check.CHILD_NOT_RUN;
                    case RETENTION_NEAR, LOG_HELD, LOST_RECORDS, QUEUE_LOST_RECORDS -> Check.RETENTION;
                    default -> kind.id().startsWith("document_") ? Check.DOCUMENTS : Check.STATUS;
                })
                .orElse(Check.STATUS);
    }
}
