// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.cutover;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.postgres.tests.kit.InstalledPostgres;
import dev.fanout.testkit.TestDatabase;
import dev.fanout.testkit.internal.Command;
import dev.fanout.testkit.internal.Launcher;
import dev.fanout.testkit.internal.PostgresBinaries;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.awaitility.Awaitility;

/** Runs the shell commands of the numbered steps in one section of the manual's page. */
final class ManualSteps {

    private static final Path PAGE = Path.of("../../docs/upgrades/postgresql.md");
    private static final Pattern COMMANDS = Pattern.compile("(?s)```sh\n(.*?)```");

    private final List<String> steps;
    private final Map<String, String> environment = new HashMap<>(PostgresBinaries.environment());
    private final Launcher launcher = Launcher.forPostgres();

    ManualSteps(String heading, TestDatabase source, TestDatabase target, Path newBinaries) throws IOException {
        String section =
                Files.readString(PAGE).split("## " + heading + "\n", -1)[1].split("\n#", -1)[0];
        steps = List.of(section.split("\n\\d+\\. ", -1));
        environment.put("PATH", newBinaries + ":" + System.getenv("PATH"));
        environment.put("OLD_BIN", InstalledPostgres.bin().toString());
        Map.of("OLD", source, "NEW", target).forEach((name, database) -> {
            environment.put(name, database.jdbcUrl().substring("jdbc:".length()) + "?user=" + database.user());
            environment.put(
                    name + "_DATA", database.server().database("postgres").text("show data_directory"));
        });
    }

    String text(int step) {
        return steps.get(step);
    }

    String run(int step) {
        Matcher commands = COMMANDS.matcher(text(step));
        assertThat(commands.find()).as("step %d has commands", step).isTrue();
        return shell(commands.group(1));
    }

    void repeatUntilTrue(int step) {
        Awaitility.await()
                .atMost(Engines.PATIENCE.multipliedBy(3))
                .pollInterval(Duration.ofMillis(300))
                .untilAsserted(() -> assertThat(run(step)).isEqualTo("t"));
    }

    /** Runs in the new data directory, because pg_upgrade creates its sockets and scripts in the working directory. */
    String shell(String script) {
        Command.Result result = Command.run(
                launcher.launching(List.of("bash", "-e", "-o", "pipefail", "-c", "cd \"$NEW_DATA\"\n" + script)),
                environment,
                Engines.PATIENCE.multipliedBy(3));
        assertThat(result.exitCode()).as("%s%n%s", script, result.output()).isZero();
        return result.output().strip();
    }
}
