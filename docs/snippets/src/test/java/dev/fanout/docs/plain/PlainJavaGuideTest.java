// SPDX-License-Identifier: Apache-2.0
package dev.fanout.docs.plain;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.docs.Quickstart;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs both programs of plain-java.md on one database, as its reader does. */
@FanoutTest
@Tag("long")
class PlainJavaGuideTest {

    @Test
    void the_second_program_prints_what_the_page_shows(TestDatabase database) throws Exception {
        String[] login = {database.jdbcUrl(), database.user(), database.password()};
        Quickstart.main(login);

        var printed = new ByteArrayOutputStream();
        PrintStream original = System.out;
        System.setOut(new PrintStream(printed, true, UTF_8));
        try {
            Main.main(login);
        } finally {
            System.setOut(original);
        }

        String output = String.join("\n", printed.toString(UTF_8).lines().toList());
        assertThat(Files.readString(Path.of("..", "guide", "plain-java.md"))).contains("```\n" + output + "\n```");
        assertThat(database.column("select sale::text from sale")).containsExactly("(1,500,Brazil)");
        assertThat(database.column("select country from residence")).containsExactly("Portugal");
    }

    /** Maven 3.8's own Surefire finds no JUnit 5 test, and reports success. */
    @Test
    void the_pom_pins_the_surefire_that_runs_this_test() throws Exception {
        String version = Files.readString(Path.of("..", "..", "pom.xml"))
                .replaceFirst("(?s).*<plugin.surefire.version>(.*?)<.*", "$1");

        assertThat(Files.readString(Path.of("..", "guide", "plain-java.md")))
                .containsIgnoringWhitespaces(
                        "<artifactId>maven-surefire-plugin</artifactId><version>" + version + "</version>");
    }
}
