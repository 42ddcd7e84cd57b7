// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.springshop.demo;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.StringJoiner;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@FanoutTest
@Tag("long")
class DemoTest {

    @Test
    void the_demo_passes_its_checks_and_prints_what_its_page_shows(TestDatabase database) throws Exception {
        StringJoiner output = new StringJoiner("\n", "", "\n");

        try (Demo demo = new Demo(database, output::add)) {
            demo.run();
        }

        String printed = output.toString();
        assertThat(printed.lines()).hasSizeLessThanOrEqualTo(25);
        assertThat(printed).contains("Orders: 5, customers mailed: 2, items reserved: 5, invoices: 5");
        assertThat(withoutNumbers(Files.readString(Path.of("README.md")))).contains(withoutNumbers(printed));
    }

    private static String withoutNumbers(String text) {
        return text.replaceAll("\\d+", "N");
    }
}
