// SPDX-License-Identifier: Apache-2.0
package dev.fanout.docs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import org.junit.jupiter.api.Test;

/** Runs the program of plain-java.md. */
@FanoutTest
class FirstScreenTest {

    @Test
    void the_program_installs_the_schema_and_delivers_before_it_returns(TestDatabase database) throws Exception {
        database.execute("drop schema if exists fanout cascade");
        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        PrintStream original = System.out;
        System.setOut(new PrintStream(printed, true, UTF_8));
        try {
            Quickstart.main(new String[] {database.jdbcUrl(), database.user(), database.password()});
        } finally {
            System.setOut(original);
        }
        assertThat(printed.toString(UTF_8).lines()).containsOnlyOnce("Renamed[name=pump-7]");
    }
}
