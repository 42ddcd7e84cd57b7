// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.doctor;

import dev.fanout.postgres.Doctor.Severity;
import java.sql.SQLException;
import java.util.List;

/** Reports the problems of the documents that any node has run. Triggers are examined now, even if no node is running. */
final class DocumentCheck {

    private static final String UNDEFINED_TABLE = "42P01";

    private final Database database;

    private record Problem(Severity severity, String cause, String remedy) {}

    DocumentCheck(Database database) {
        this.database = database;
    }

    void check(Report report) throws SQLException {
        for (String statement : List.of("doctor/document-problems", "doctor/document-orphans")) {
            problems(statement).forEach(problem -> report.add(problem.severity(), problem.cause(), problem.remedy()));
        }
    }

    /** A schema from before documents has none. */
    private List<Problem> problems(String statement) throws SQLException {
        try {
            return database.query(
                    statement,
                    row -> new Problem(
                            Severity.valueOf(row.getString("severity")),
                            row.getString("cause"),
                            row.getString("remedy")));
        } catch (SQLException e) {
            if (UNDEFINED_TABLE.equals(e.getSQLState())) {
                return List.of();
            }
            throw e;
        }
    }
}
