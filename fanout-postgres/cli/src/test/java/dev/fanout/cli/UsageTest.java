// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

class UsageTest {

    @ParameterizedTest
    @ValueSource(
            strings = {
                "status|postgres://u:s3cret@h.invalid/d",
                "postgres://u:s3cret@h.invalid/d|status",
                "s3cret",
                "status|--uri=postgres://u:s3cret@h.invalid/d",
                "status|--password|s3cret",
                "status|--password=s3cret",
                "status|-ps3cret",
                "status|--schema|--url=postgres://u:a s3cret@h.invalid/d",
                "tail|x|--limit|jdbc:postgresql://h.invalid/d?password=s3cret",
                "console|--port=postgres://u:a s3cret@h.invalid/d",
                "status|--json=postgres://u:a s3cret@h.invalid/d",
                "status|--url=postgres://u:s3cret%@h.invalid|--url=s3cret",
                "status|--url|postgres://u:s3cret%@h.invalid/d"
            })
    void a_usage_error_never_quotes_a_password(String arguments) {
        Run run = Run.of(Map.of(), ("--verbose|" + arguments).split("\\|", -1)).exits(64);

        assertThat(run.out()).isEmpty();
        assertThat(run.err()).startsWith("fanout: ").doesNotContain("s3cret");
    }

    @Test
    void a_refused_login_has_two_lines_and_its_own_exit_code() throws Exception {
        try (RefusingServer server = new RefusingServer()) {
            Run run = Run.of(Map.of(), "status", "--json", "--url", server.url("app:s3%2Fcret"))
                    .exits(3);

            assertThat(server.password()).succeedsWithin(Duration.ofSeconds(30)).isEqualTo("s3/cret");
            assertThat(run.out()).isEmpty();
            assertThat(run.err())
                    .hasLineCount(2)
                    .contains("cannot connect to database shop", "PGPASSWORD")
                    .doesNotContain("cret");
        }
    }

    @Test
    void a_stack_trace_masks_the_password() throws Exception {
        try (RefusingServer server = new RefusingServer()) {
            Run run = Run.of(Map.of("PGPASSWORD", "s3cret"), "doctor", "--verbose", "--url", server.url("app"))
                    .exits(3);

            assertThat(run.err())
                    .contains("at org.postgresql", "the login with *** failed")
                    .doesNotContain("s3cret");
        }
    }

    @Test
    void help_completion_and_the_script_need_no_database() {
        String completion = Run.of(Map.of(), "completion").exits(0).out();
        new CommandLine(new RootCommand()).getSubcommands().keySet().forEach(command -> {
            assertThat(Run.of(Map.of(), command, "--help").exits(0).out()).contains("fanout " + command, "--json");
            assertThat(completion).contains(command);
        });
        assertThat(Run.of(Map.of(), "--version").exits(0).out()).startsWith("fanout ");
        assertThat(Run.of(Map.of(), "parked").exits(64).err()).contains("requeue");
        assertThat(Run.of(Map.of(), "staus").exits(64).err()).contains("the closest is status");
        assertThat(Run.of(Map.of(), "schema", "--role-prefix", "shop").exits(0).out())
                .contains("shop_reader");
        assertThat(Run.of(Map.of(), "schema", "--from-version", "7", "--json")
                        .exits(0)
                        .json()
                        .path("sql")
                        .asString())
                .contains("V8");
    }

    @ParameterizedTest
    @CsvSource({"1d, P1D", "1d2h, PT26H", "1m30s, PT90S", "15min, PT15M", "500ms, PT0.5S", "30, PT30S"})
    void an_option_takes_the_durations_that_the_commands_print(String text, Duration duration) {
        Duration parsed = Cli.parser(new RootCommand())
                .parseArgs("status", "--late", text)
                .subcommand()
                .matchedOptionValue("--late", Duration.ZERO);

        assertThat(parsed).isEqualTo(duration);
    }

    @ParameterizedTest
    @ValueSource(strings = {"0", "0s", "PT-1S", "PT0.0001S", "36501d", "1.5h", "soon"})
    void an_unusable_duration_is_refused_with_examples(String text) {
        assertThat(Run.of(Map.of(), "watch", "--interval", text).exits(64).err())
                .contains("--interval", "from 1ms to 36500d, such as");
    }

    @Test
    void text_that_the_locale_could_not_decode_is_refused_by_name() {
        String damaged = "s3cret\uFFFD";

        assertThat(Run.of(Map.of(), "trace", "asset", damaged).exits(64).err())
                .contains("argument 3 has bytes", "LC_ALL=C.UTF-8")
                .doesNotContain("s3cret");
        assertThat(Run.of(Map.of("PGHOST", "127.0.0.1", "PGPASSWORD", damaged), "status")
                        .exits(64)
                        .err())
                .contains("PGPASSWORD has bytes", "LC_ALL=C.UTF-8")
                .doesNotContain("s3cret");
        assertThat(Run.of(Map.of("PWD", damaged), "status").exits(64).err()).contains("no database is given");
    }

    @Test
    void only_a_variable_that_is_read_must_be_decodable() {
        for (String name : new String[] {"PGDATA", "DATABASE_URL", "PGUSER", "PGPASSWORD", "PGPASSFILE"}) {
            assertThat(ConnectionSettings.resolve("postgres://u:p@127.0.0.1/shop", Map.of(name, "j\uFFFDrgen"))
                            .getUser())
                    .isEqualTo("u");
        }
        assertThat(Run.of(Map.of("DATABASE_URL", "j\uFFFDrgen"), "status")
                        .exits(64)
                        .err())
                .contains("DATABASE_URL has bytes");
    }
}
