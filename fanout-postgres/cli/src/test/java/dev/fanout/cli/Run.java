// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.testkit.TestDatabase;
import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.io.StringReader;
import java.util.List;
import java.util.Map;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** The result of one command that ran in this JVM. */
record Run(int exit, String out, String err) {

    static Map<String, String> environment(TestDatabase database) {
        return Map.of("DATABASE_URL", database.jdbcUrl(), "PGUSER", database.user(), "PGPASSWORD", database.password());
    }

    static Run of(Map<String, String> environment, String... arguments) {
        return answering(null, environment, arguments);
    }

    /** Runs with a terminal that gives the answer, or without a terminal if the answer is null. */
    static Run answering(String answer, Map<String, String> environment, String... arguments) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        ByteArrayOutputStream err = new ByteArrayOutputStream();
        int exit = new Cli(terminal(out, err, answer), environment).run(List.of(arguments));
        return new Run(exit, out.toString(UTF_8), err.toString(UTF_8));
    }

    static Terminal terminal(OutputStream out, OutputStream err, String answer) {
        return new Terminal(
                new PrintStream(out, true, UTF_8),
                new PrintStream(err, true, UTF_8),
                new BufferedReader(new StringReader(answer == null ? "" : answer)),
                answer != null);
    }

    Run exits(int expected) {
        assertThat(exit).as("%s%s", out, err).isEqualTo(expected);
        return this;
    }

    JsonNode json() {
        assertThat(out).as(err).hasLineCount(1);
        return JsonMapper.shared().readTree(out);
    }
}
