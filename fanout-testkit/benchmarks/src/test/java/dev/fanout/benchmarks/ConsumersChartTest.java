// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.testkit.internal.Command;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
class ConsumersChartTest {

    @Test
    void the_command_of_the_readme_draws_the_chart(@TempDir Path root) throws IOException {
        Path module = Files.createDirectories(root.resolve("fanout-testkit/benchmarks"));
        Files.createSymbolicLink(module.resolve("src"), Path.of("src").toAbsolutePath());
        Files.createDirectory(root.resolve("docs"));
        List<String> figures = new ArrayList<>();
        for (String metric : List.of("drain", "append", "delivered", "cpu", "p50")) {
            for (String series : List.of("fanout", "linger", "debezium", "axon", "axontracking", "modulith")) {
                figures.add("consumers.8." + metric + "." + series + " 1230 1/s");
            }
        }
        Files.write(Files.createDirectory(module.resolve("target")).resolve("figures.txt"), figures);
        String command = Files.readAllLines(Path.of("README.md")).stream()
                .filter(line -> line.matches("java .*ConsumersChart.*"))
                .findFirst()
                .orElseThrow();

        Command.Result result = Command.run(
                List.of("sh", "-ec", "cd \"$0\"; " + command, root.toString()),
                Map.of("PATH", System.getProperty("java.home") + "/bin:" + System.getenv("PATH")),
                Duration.ofMinutes(2));

        assertThat(result.exitCode()).as(result.output()).isZero();
        assertThat(root.resolve("docs/consumers.svg")).content().contains("8 consumers", "1,230");
    }
}
