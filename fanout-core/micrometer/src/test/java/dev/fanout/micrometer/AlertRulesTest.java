// SPDX-License-Identifier: Apache-2.0
package dev.fanout.micrometer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks the alert rules with the installed promtool, and evaluates them on the series in alerts-test.yml. */
@Tag("long")
class AlertRulesTest {

    private static final Path MONITORING = Path.of("..", "..", "docs", "monitoring");

    @TempDir
    Path directory;

    @Test
    void the_rules_are_valid() throws Exception {
        assertThat(promtool("check", "rules", "alerts.yml")).containsPattern("SUCCESS: [1-9]\\d* rules found");
    }

    @Test
    void the_rules_fire_when_the_test_cases_expect_it() throws Exception {
        assertThat(promtool("test", "rules", "alerts-test.yml"))
                .contains("SUCCESS")
                .doesNotContain("WARNING");
    }

    @Test
    void every_rule_has_a_firing_case_and_a_quiet_case() throws Exception {
        String cases = Files.readString(MONITORING.resolve("alerts-test.yml"));

        assertThat(find("- alert: (\\w+)", Files.readString(MONITORING.resolve("alerts.yml"))))
                .isNotEmpty()
                .allSatisfy(alert -> assertThat(cases)
                        .containsPattern("alertname: " + alert + ",?\\s+eval_time: \\w+,?\\s+exp_alerts:")
                        .containsPattern("alertname: " + alert + ",?\\s+eval_time: \\w+}?\\s+- "));
    }

    @Test
    void every_rule_names_a_command_from_the_manual() throws Exception {
        String rules = Files.readString(MONITORING.resolve("alerts.yml"));
        String table = String.join(
                " ", find("(?m)^\\| (`[^|]*)", Files.readString(MONITORING.resolveSibling("reference/cli.md"))));
        List<String> commands = find("`([a-z][a-z -]*[a-z])[ `]", table);

        assertThat(find("description: (.*)", rules))
                .hasSameSizeAs(find("- alert: (\\w+)", rules))
                .allSatisfy(description -> assertThat(find("\\bfanout ([a-z][a-z -]*)", description))
                        .isNotEmpty()
                        .allMatch(named ->
                                commands.stream().anyMatch(command -> (named + " ").startsWith(command + " "))));
    }

    @Test
    void the_manuals_configuration_loads_the_rules() throws Exception {
        Files.copy(MONITORING.resolve("alerts.yml"), directory.resolve("alerts.yml"));
        Path configuration = Files.writeString(directory.resolve("prometheus.yml"), block("rule_files"));

        assertThat(promtool("check", "config", configuration.toString()))
                .containsPattern("SUCCESS: [1-9]\\d* rules found");
    }

    @Test
    void the_manuals_queries_find_each_failure_and_the_mean_duration() throws Exception {
        String cases = """
                tests:
                  - interval: 1m
                    input_series:
                      - {series: fanout_severity, values: 1 2 0 stale}
                      - {series: fanout_status_up, values: 1 1 0 stale}
                    promql_expr_test:
                      - {expr: '$page', eval_time: 0m}
                      - {expr: '$page', eval_time: 1m, exp_samples: [{labels: fanout_severity, value: 2}]}
                      - {expr: '$page', eval_time: 2m, exp_samples: [{labels: fanout_status_up, value: 0}]}
                      - {expr: '$page', eval_time: 3m, exp_samples: [{labels: '{}', value: 1}]}
                  - interval: 1m
                    input_series:
                      - {series: 'fanout_process_seconds_sum{$mail,fanout_outcome="applied"}', values: 0+1x10}
                      - {series: 'fanout_process_seconds_count{$mail,fanout_outcome="applied"}', values: 0+4x10}
                      - {series: 'fanout_process_seconds_sum{$mail,fanout_outcome="failed"}', values: 0+9x10}
                      - {series: 'fanout_process_seconds_count{$mail,fanout_outcome="failed"}', values: 0+1x10}
                    promql_expr_test:
                      - {expr: '$mean', eval_time: 10m, exp_samples: [{labels: '{$mail}', value: 0.25}]}
                """.replace("$mail", "messaging_consumer_group_name=\"mail\"")
                .replace("$page", block("fanout_severity").replace('\n', ' '))
                .replace("$mean", block("fanout_process_seconds_sum").replace('\n', ' '));
        Path file = Files.writeString(directory.resolve("queries.yml"), cases);

        assertThat(promtool("test", "rules", file.toString())).contains("SUCCESS");
    }

    /** Returns the block of monitoring.md that contains the text. */
    private static String block(String text) throws Exception {
        return find("(?s)```\\w*\n(.*?)```", Files.readString(MONITORING.resolveSibling("reference/monitoring.md")))
                .stream()
                .filter(block -> block.contains(text))
                .findFirst()
                .orElseThrow();
    }

    private static List<String> find(String regex, String text) {
        return Pattern.compile(regex)
                .matcher(text)
                .results()
                .map(match -> match.group(1))
                .toList();
    }

    /** Returns the output of a command that must succeed. */
    private String promtool(String command, String kind, String file) throws Exception {
        Path log = directory.resolve("promtool.log");
        Process process = new ProcessBuilder(program(), command, kind, file)
                .directory(MONITORING.toFile())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        try {
            // Only guards against a hang. The test cases compute for minutes on a busy machine.
            assertThat(process.waitFor(20, TimeUnit.MINUTES))
                    .as("promtool has ended")
                    .isTrue();
        } finally {
            process.destroyForcibly();
        }
        String output = Files.readString(log);
        assertThat(process.exitValue()).as(output).isZero();
        return output;
    }

    /** Without the program, skips the test, or fails it if CI=true. */
    private static String program() {
        Optional<File> found = Arrays.stream(
                        System.getenv().getOrDefault("PATH", "").split(File.pathSeparator, -1))
                .map(folder -> new File(folder, "promtool"))
                .filter(File::canExecute)
                .findFirst();
        String missing = "promtool is not on the PATH: install the package prometheus";
        assumeTrue(found.isPresent() || "true".equals(System.getenv("CI")), missing);
        return found.orElseThrow(() -> new AssertionError(missing)).getAbsolutePath();
    }
}
