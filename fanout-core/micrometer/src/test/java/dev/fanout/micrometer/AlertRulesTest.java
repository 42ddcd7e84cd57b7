// SPDX-License-Identifier: Apache-2.0
package dev.fanout.micrometer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks the alert rules with the installed promtool, and evaluates them on the series in alerts-test.yml. */
class AlertRulesTest {

    private static final Path MONITORING = Path.of("..", "..", "docs", "monitoring");

    @TempDir
    Path directory;

    @Test
    void the_rules_are_valid() throws Exception {
        assertThat(promtool("check", "alerts.yml")).containsPattern("SUCCESS: [1-9]\\d* rules found");
    }

    @Test
    void the_rules_fire_when_the_test_cases_expect_it() throws Exception {
        assertThat(promtool("test", "alerts-test.yml")).contains("SUCCESS").doesNotContain("WARNING");
    }

    /** Returns the output of a command that must succeed. */
    private String promtool(String command, String file) throws Exception {
        Path log = directory.resolve("promtool.log");
        Process process = new ProcessBuilder(program(), command, "rules", file)
                .directory(MONITORING.toFile())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        try {
            assertThat(process.waitFor(2, TimeUnit.MINUTES))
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
