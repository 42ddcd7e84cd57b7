// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.postgres.internal.jdbc.MissingPrivilegeErrors;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Checks that a failed start advises only a migration tool that the application has. */
class MigrationAdviceTest {

    @Test
    void an_application_with_flyway_is_advised_to_use_it() {
        assertThat(advice(getClass().getClassLoader()).getFirst()).contains("fanout.migration=flyway");
    }

    @Test
    void an_application_without_a_migration_tool_is_advised_none() {
        assertThat(advice(ClassLoader.getPlatformClassLoader()))
                .allSatisfy(text -> assertThat(text).doesNotContainIgnoringCase("flyway", "liquibase"));
    }

    private static List<String> advice(ClassLoader application) {
        Thread thread = Thread.currentThread();
        ClassLoader before = thread.getContextClassLoader();
        thread.setContextClassLoader(application);
        try {
            var emit = new SQLException("entity type order is carried by no stream");
            return List.of(
                    String.valueOf(MissingPrivilegeErrors.schemaNotPrepared("no schema", "run the script", null)
                            .getMessage()),
                    String.valueOf(requireNonNull(new FanoutFailureAnalyzer().analyze(emit))
                            .getAction()));
        } finally {
            thread.setContextClassLoader(before);
        }
    }
}
