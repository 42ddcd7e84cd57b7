// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.spring.boot.JavaAgentApplication.Tracing;
import dev.fanout.testkit.ChildJvm;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import io.opentelemetry.api.GlobalOpenTelemetry;
import io.opentelemetry.api.trace.Span;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Runs {@link JavaAgentApplication} under OpenTelemetry's Java agent, which sends nothing over the network. */
@FanoutTest
@Tag("long")
class JavaAgentTest {

    private static final Duration TIMEOUT = Duration.ofMinutes(4);

    @Test
    void underTheAgentAloneNoCallRunsInARequestsTrace(TestDatabase database) {
        assertThat(run(Tracing.AGENT_ALONE, database))
                .containsExactly(
                        "calls of consumer: {none=40}",
                        "calls of plain: {none=40}",
                        "calls of retried: {none=41}",
                        "calls of subscriber: {none=40}",
                        "calls of transactional: {none=40}");
    }

    @ParameterizedTest
    @EnumSource(names = {"MICROMETER_WITH_AGENTS_TRACER", "MICROMETER_WITH_OWN_SDK"})
    void withMicrometerTracingAHandlerContinuesItsOwnRequestsTrace(Tracing tracing, TestDatabase database) {
        assertThat(run(tracing, database))
                .containsExactly(
                        "calls of consumer: {own=40}",
                        "calls of plain: {own=40}",
                        "calls of retried: {own=41}",
                        "calls of subscriber: {none=40}",
                        "calls of transactional: {own=40}");
    }

    @Test
    void theManualsSamplerKeepsOnlyTheStatementsOfRequests(TestDatabase database, @TempDir Path directory)
            throws IOException {
        String sampler = Files.readString(Path.of("../../docs/reference/monitoring.md"))
                .replaceFirst("(?s).*```yaml\n(file_format.*?)```.*", "$1");
        // The file declares no resource detector and no other exporter, so the agent contacts nothing.
        Path file = Files.writeString(
                directory.resolve("otel.yaml"), sampler + "  processors: [simple: {exporter: {console: {}}}]\n");

        try (ChildJvm child = ChildJvm.running(TwoStatements.class)
                .options("-Xmx384m", "-javaagent:" + agentJar())
                .property("otel.config.file", file.toString())
                .arguments(database.jdbcUrl(), database.user(), database.password())
                .start()) {
            child.awaitLine(".*'request'.*", TIMEOUT);
            assertThat(child.output()).contains("pg_class").doesNotContain("pg_proc");
        }
    }

    /** Reads pg_proc outside a trace, and then pg_class in a request. */
    public static final class TwoStatements {

        private TwoStatements() {}

        @SuppressWarnings("try") // the scope is only closed
        public static void main(String[] login) throws SQLException {
            try (var connection = DriverManager.getConnection(login[0], login[1], login[2]);
                    var statement = connection.createStatement()) {
                statement.execute("select count(*) from pg_proc");
                Span request = GlobalOpenTelemetry.getTracer("test")
                        .spanBuilder("request")
                        .startSpan();
                try (var ignored = request.makeCurrent()) {
                    statement.execute("select count(*) from pg_class");
                }
                request.end();
            }
        }
    }

    private static List<String> run(Tracing tracing, TestDatabase database) {
        assertThat(System.getenv().keySet())
                .as("a configuration file of the agent would override the exporters, so unset its variable")
                .noneMatch(name -> name.matches("OTEL_.*CONFIG_FILE"));
        database.reset();
        try (ChildJvm child = ChildJvm.running(JavaAgentApplication.class)
                .options("-Xmx384m", "-javaagent:" + agentJar())
                .property("otel.traces.exporter", "none")
                .property("otel.metrics.exporter", "none")
                .property("otel.logs.exporter", "none")
                .property("otel.traces.sampler", "parentbased_always_on")
                // The detectors of cloud resources would query metadata addresses.
                .property("otel.resource.providers.aws.enabled", "false")
                .property("otel.resource.providers.azure.enabled", "false")
                .property("otel.resource.providers.gcp.enabled", "false")
                .property(
                        "otel.java.enabled.resource.providers",
                        "io.opentelemetry.sdk.autoconfigure.EnvironmentResourceProvider")
                .arguments(database.jdbcUrl(), database.user(), database.password(), tracing.name())
                .start()) {
            child.awaitLine("all calls reported", TIMEOUT);
            return child.output()
                    .lines()
                    .filter(line -> line.startsWith("calls of "))
                    .toList();
        }
    }

    private static String agentJar() {
        return Pattern.compile(File.pathSeparator)
                .splitAsStream(System.getProperty("java.class.path"))
                .filter(entry -> new File(entry).getName().startsWith("opentelemetry-javaagent-"))
                .findFirst()
                .orElseThrow(() -> new AssertionError("the agent is not on the class path; run Maven with -Plong"));
    }
}
