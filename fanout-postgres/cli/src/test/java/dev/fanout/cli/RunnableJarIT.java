// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.EntityRef;
import dev.fanout.testkit.EmbeddedPostgres;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import dev.fanout.testkit.internal.Command;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Runs the packaged jar from a shell, under {@code LANG=C} and without a terminal. */
@Tag("long")
@FanoutTest
@EnabledOnOs(OS.LINUX)
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class RunnableJarIT {

    private final List<Process> processes = new ArrayList<>();

    @TempDir
    Path home;

    @AfterEach
    void stop() {
        processes.forEach(Process::destroyForcibly);
    }

    private Process start(Map<String, String> environment, String arguments) throws Exception {
        ProcessBuilder builder = new ProcessBuilder(
                "/bin/sh",
                "-c",
                "exec \"$0\" -XX:TieredStopAtLevel=1 -jar \"$1\" " + arguments,
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                System.getProperty("fanout.jar"));
        builder.environment().clear();
        builder.environment().putAll(environment);
        builder.environment().putAll(Map.of("LANG", "C", "HOME", home.toString()));
        Process process = builder.redirectError(home.resolve("err").toFile()).start();
        processes.add(process);
        return process;
    }

    private Run run(Map<String, String> environment, String arguments) throws Exception {
        Process process = start(environment, arguments);
        String out = new String(process.getInputStream().readAllBytes(), UTF_8);
        return new Run(process.waitFor(), out, Files.readString(home.resolve("err")));
    }

    @Test
    void the_jar_migrates_and_operates_a_database(TestDatabase database) throws Exception {
        try (Application app = new Application(database)) {
            Map<String, String> environment = Run.environment(database);
            app.park(EntityRef.of("asset", "é"), "größer als 日本");

            assertThat(run(Map.of(), "--version").exits(0).out()).matches("fanout \\d.*\n");
            assertThat(run(environment, "migrate --schema other --verbose")
                            .exits(0)
                            .err())
                    .contains("Finished migrating schema other")
                    .doesNotContain("without Flyway");
            Run status = run(environment, "status").exits(2);
            assertThat(status.out()).contains("größer als 日本");
            assertThat(status.err()).isEmpty();
            String trace = "trace asset \"$(printf '\\303\\251')\" --json";
            assertThat(run(environment, trace).exits(64).err()).contains("argument 3", "LC_ALL=C.UTF-8");
            Map<String, String> utf8 = new HashMap<>(environment);
            utf8.put("LC_ALL", "C.UTF-8");
            assertThat(run(utf8, trace).exits(0).json().at("/entity/id").asString())
                    .isEqualTo("é");
            run(environment, "detach search").exits(5);
            database.execute("create table note (id integer primary key, document jsonb)");
            assertThat(run(environment, "documents trigger-sql note --query 'select id, document from note'")
                            .exits(0)
                            .out())
                    .startsWith("-- Records changes for documents note");

            Process watch = start(environment, "watch --json --interval 50ms");
            try (BufferedReader lines = watch.inputReader(UTF_8)) {
                assertThat(lines.readLine()).startsWith("{\"status\":\"critical\"");
            }
            assertThat(watch.waitFor(60, TimeUnit.SECONDS)).isTrue();
            assertThat(watch.exitValue()).isZero();
            assertThat(home.resolve("err")).isEmptyFile();
        }
    }

    @Test
    void the_manuals_installation_gives_the_command_and_its_completion() throws IOException {
        assertThat(shell(
                        installation("docs/reference/cli.md"),
                        "command -v fanout; complete -p fanout; fanout --version"))
                .contains(home + "/fanout/bin/fanout", "complete ")
                .containsPattern("fanout \\d");
    }

    @Test
    void the_tutorials_alias_and_url_reach_the_database() throws IOException {
        try (EmbeddedPostgres server = EmbeddedPostgres.start()) {
            String commands = installation("docs/guide/getting-started.md");
            assertThat(commands).contains("@localhost:5432/");

            shell(commands.replace("localhost:5432", "127.0.0.1:" + server.port()), "fanout migrate");

            assertThat(server.database("postgres").column("select nspname from pg_namespace"))
                    .contains("fanout");
        }
    }

    /** Returns the page's first block without its Maven command, whose result this test already has. */
    private static String installation(String page) throws IOException {
        return ShellBlock.of(page).getFirst().commands().stream()
                .filter(command -> !command.startsWith("mvn "))
                .collect(Collectors.joining("\n"));
    }

    private String shell(String installation, String then) {
        String java = System.getProperty("java.home");
        Command.Result result = Command.run(
                List.of(
                        "bash",
                        "-ec",
                        "shopt -s expand_aliases; cd \"$0\"\n" + installation + "\n" + then,
                        ShellBlock.ROOT.toString()),
                Map.of("HOME", home.toString(), "JAVA_HOME", java, "PATH", java + "/bin:" + System.getenv("PATH")),
                Duration.ofMinutes(2));
        assertThat(result.exitCode()).as(result.output()).isZero();
        return result.output();
    }

    @Test
    void the_password_comes_from_the_password_file_and_is_masked() throws Exception {
        Path file = Files.writeString(home.resolve(".pgpass"), "*:*:other:app:wrong\n127.0.0.1:*:shop:app:s3\\:cret\n");
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
        assertLoginWithFile(Map.of());
        assertLoginWithFile(
                Map.of("PGPASSFILE", Files.move(file, home.resolve("moved")).toString()));
    }

    private void assertLoginWithFile(Map<String, String> environment) throws Exception {
        try (RefusingServer server = new RefusingServer()) {
            Run run = run(environment, "status --verbose --url '" + server.url("app") + "'")
                    .exits(3);

            assertThat(server.password()).succeedsWithin(Duration.ofSeconds(30)).isEqualTo("s3:cret");
            assertThat(run.err()).contains("the login with *** failed").doesNotContain("s3:cret");
        }
    }
}
