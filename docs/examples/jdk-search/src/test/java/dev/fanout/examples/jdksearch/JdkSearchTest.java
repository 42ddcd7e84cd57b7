// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.jdksearch;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@FanoutTest
@Tag("long")
class JdkSearchTest {

    @Test
    void searches_follow_renamed_parents_and_a_cascading_delete(TestDatabase database) throws IOException {
        JdkTables.create(database, Set.of("java.sql", "java.logging")::contains);
        String count = "select count(*) from class c join package p on p.id = c.package_id where p.name = ?";
        long kept = database.number(count, "java.sql");
        long deleted = database.number(count, "javax.sql");
        assertThat(kept).isPositive();
        assertThat(deleted).isPositive();
        ByteArrayOutputStream output = new ByteArrayOutputStream();

        Main.run(database, new PrintStream(output, true, UTF_8));

        String[] steps = output.toString(UTF_8).replaceAll(" +", " ").split("\\R\\R", -1);
        assertThat(steps).hasSize(4);
        assertThat(steps[0])
                .contains(
                        "module:java.sql " + (kept + deleted) + " found",
                        "module:java.database 0 found",
                        "1 found: java.sql/java.sql.ResultSet");
        assertThat(steps[1])
                .contains(
                        "module:java.sql 0 found",
                        "module:java.database " + (kept + deleted) + " found",
                        "1 found: java.database/java.sql.ResultSet");
        assertThat(steps[2]).contains("1 found: java.database/jdbc.ResultSet");
        assertThat(steps[3]).contains("module:java.database " + kept + " found");
    }
}
