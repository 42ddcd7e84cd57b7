// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.children;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.fanout.Outcome;
import dev.fanout.internal.error.CauseChain;
import dev.fanout.internal.failure.FailurePolicy;
import dev.fanout.internal.runtime.RedactedException;
import dev.fanout.internal.store.FailureFacts;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Types;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.geometric.PGpath;
import org.postgresql.geometric.PGpoint;

/** A value that pgJDBC cannot convert is a data error, and no description of the failure shows it. */
@FanoutTest
@Tag("long")
class DriverConversionTest {

    private static final String VALUE = "hunter-secret";

    @ParameterizedTest
    @ValueSource(strings = {"boolean", "point", "path", "parameter", "timestamp", "int"})
    void a_failed_conversion_is_a_data_error_without_the_value(String conversion, TestDatabase database)
            throws Exception {
        SQLException error;
        try (Connection connection = database.connect()) {
            error = catchThrowableOfType(SQLException.class, () -> convert(connection, conversion));
        }
        assertThat(printed(error)).contains(VALUE);

        String innermost = CauseChain.of(error).getLast().getMessage();
        for (Throwable failure : List.of(
                error,
                new IllegalStateException("cannot map: " + error.getMessage(), error),
                new IllegalStateException("cannot map: " + innermost, error),
                new SQLException(error.getMessage(), error.getSQLState(), error))) {
            Outcome failed = Outcome.failed(failure);
            assertThat(FailurePolicy.describe(failed)).doesNotContain(VALUE);
            assertThat(printed(RedactedException.of(failure, UnaryOperator.identity())))
                    .doesNotContain(VALUE);
            assertThat(FailurePolicy.DEFAULT.databaseState(failed)).isNull();
            assertThat(FailurePolicy.kindOf(failed)).isEqualTo(FailureFacts.Kind.HANDLER);
        }
        assertThat(FailurePolicy.describe(Outcome.park(error.getMessage()))).doesNotContain(VALUE);
    }

    @Test
    void the_same_state_from_the_server_is_a_fault_of_the_setup(TestDatabase database) throws Exception {
        try (Connection connection = database.connect();
                PreparedStatement cast = connection.prepareStatement("select now()::boolean")) {
            SQLException error = catchThrowableOfType(SQLException.class, cast::execute);
            Outcome failed = Outcome.failed(new SQLException("wrapped", error.getSQLState(), error));

            assertThat(FailurePolicy.DEFAULT.databaseState(failed)).isEqualTo("42846");
            assertThat(FailurePolicy.describe(failed)).contains("cannot cast type timestamp with time zone to boolean");
        }
    }

    private static Object convert(Connection connection, String conversion) throws SQLException {
        try (PreparedStatement query = connection.prepareStatement("select ?::text")) {
            String text = conversion.equals("timestamp") ? "2026-01-02 03:04:05 " + VALUE : VALUE;
            query.setObject(1, text, conversion.equals("parameter") ? Types.BIGINT : Types.VARCHAR);
            try (ResultSet row = query.executeQuery()) {
                assertThat(row.next()).isTrue();
                return switch (conversion) {
                    case "boolean" -> row.getBoolean(1);
                    case "point" -> new PGpoint("(" + row.getString(1) + ",1)");
                    case "path" -> new PGpath(row.getString(1));
                    case "timestamp" -> row.getTimestamp(1);
                    default -> row.getInt(1);
                };
            }
        }
    }

    private static String printed(Throwable failure) {
        StringWriter text = new StringWriter();
        failure.printStackTrace(new PrintWriter(text));
        return text.toString();
    }
}
