// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.jdksearch;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@FanoutTest
@Tag("long")
class JdkSearchTest {

    @Test
    void the_demo_passes_its_checks_and_fits_on_a_screen(TestDatabase database) throws Exception {
        JdkTables.create(database, Set.of("java.sql", "java.xml")::contains);
        ByteArrayOutputStream output = new ByteArrayOutputStream();

        new Demo(database, new PrintStream(output, true, UTF_8))
                .run(fanout -> assertThat(fanout.audits().findings(ClassSearch.NAME, 1))
                        .isEmpty());

        String printed = output.toString(UTF_8);
        assertThat(printed.lines()).hasSizeLessThanOrEqualTo(32);
        assertThat(printed)
                .containsSubsequence(
                        "1 in the bookmark table, 1 counted by the handler",
                        "0 in the bookmark table, 0 counted by the handler",
                        "1000 in the bookmark table, 1000 counted by the handler");
        assertThat(withoutNumbers(Files.readString(Path.of("README.md")))).contains(withoutNumbers(printed));
    }

    private static String withoutNumbers(String text) {
        return text.replaceAll("\\d+", "N");
    }
}
