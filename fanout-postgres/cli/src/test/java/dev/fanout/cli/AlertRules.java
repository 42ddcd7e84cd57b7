// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.File;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import tools.jackson.databind.json.JsonMapper;

/** Evaluates the shipped alert rules on a real scrape, with {@code promtool}. */
final class AlertRules {

    private static final Path RULES = Path.of("../../docs/monitoring/alerts.yml");
    private static final Pattern SAMPLE = Pattern.compile("(?m)^(fanout_\\w+)(?:\\{(.*)})? ([0-9][0-9.E-]*)$");

    private AlertRules() {}

    /** Skips the test if the program is missing, except with CI=true. */
    static void assumeInstalled() {
        boolean found = Arrays.stream(System.getenv().getOrDefault("PATH", "").split(File.pathSeparator, -1))
                .anyMatch(folder -> new File(folder, "promtool").canExecute());
        assumeTrue(
                found || "true".equals(System.getenv("CI")),
                "promtool is not on the PATH: install the package prometheus");
    }

    /** Asserts that the alerts that match the pattern fire from minute 10 to minute 120 of an unchanged scrape. */
    static void assertKeepsFiring(String scrape, String alert, Path directory) throws Exception {
        assertValue(scrape, "max(count_over_time(%s[110m] offset 30s))".formatted(firing(alert)), 110, directory);
    }

    /** Asserts that an alert fires with a severity after two hours of an unchanged scrape. */
    static void assertFires(String scrape, String alert, String severity, Path directory) throws Exception {
        assertValue(scrape, "max(%s and ALERTS{severity='%s'})".formatted(firing(alert), severity), 1, directory);
    }

    static void assertNoneFires(String scrape, Path directory) throws Exception {
        assertValue(scrape, "max(absent_over_time(%s[120m]))".formatted(firing(".+")), 1, directory);
    }

    private static String firing(String alert) {
        return "ALERTS{alertstate='firing',alertname=~'" + alert + "'}";
    }

    private static void assertValue(String scrape, String query, int value, Path directory) throws Exception {
        List<Map<String, String>> series = new ArrayList<>();
        SAMPLE.matcher(scrape)
                .results()
                .forEach(sample -> series.add(Map.of(
                        "series",
                        sample.group(1) + "{job='app'" + (sample.group(2) == null ? "" : "," + sample.group(2)) + "}",
                        "values",
                        new BigDecimal(sample.group(3)).toPlainString() + "+0x120")));
        Map<String, Object> expectation = Map.of(
                "expr", query, "eval_time", "120m", "exp_samples", List.of(Map.of("labels", "{}", "value", value)));
        Path test = directory.resolve("test.yml");
        // JSON is valid YAML.
        Files.writeString(
                test,
                JsonMapper.shared()
                        .writeValueAsString(Map.of(
                                "rule_files",
                                List.of(RULES.toRealPath().toString()),
                                "tests",
                                List.of(Map.of(
                                        "interval",
                                        "1m",
                                        "input_series",
                                        series,
                                        "promql_expr_test",
                                        List.of(expectation))))));
        Path log = directory.resolve("promtool.log");
        Process process = new ProcessBuilder("promtool", "test", "rules", test.toString())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        try {
            assertThat(process.waitFor(2, TimeUnit.MINUTES)).isTrue();
        } finally {
            process.destroyForcibly();
        }
        assertThat(process.exitValue())
                .as("%s%n%s", Files.readString(log), scrape)
                .isZero();
    }
}
