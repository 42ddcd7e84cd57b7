// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Fanout;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.kit.Warnings;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@FanoutTest
@Tag("long")
class LoggedVersionTest {

    @Test
    void a_node_logs_the_version_of_the_build_when_it_starts(TestDatabase database) throws Exception {
        Matcher version = Pattern.compile("<version>(.+)</version>").matcher(Files.readString(Path.of("pom.xml")));
        assertThat(version.find()).isTrue();

        try (Warnings log = new Warnings();
                Fanout<Connection> fanout =
                        Fanout.builder(PostgresStore.of(database.pool(4))).build()) {
            fanout.start();

            assertThat(log.ofAnyLevel().lines().filter(line -> line.contains("fanout started")))
                    .singleElement()
                    .asString()
                    .endsWith(" version=" + version.group(1));
        }
    }
}
