// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.upgrade;

import dev.fanout.testkit.TestDatabase;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.Properties;
import java.util.regex.Pattern;

/** Loads a dump that {@code .ci/write-upgrade-dump} wrote. */
final class Dump {

    private static final Path DUMPS = Path.of("../tests/src/test/resources/dev/fanout/postgres/tests/upgrade");
    private static final Pattern TIMESTAMP = Pattern.compile("(20\\d\\d-\\d\\d-\\d\\d) (\\d\\d:\\d\\d:[\\d.]+)\\+00");

    private Dump() {}

    /** Moves all timestamps, so that the dump is an hour old on whatever date the test runs. */
    static void load(TestDatabase database, String name) throws Exception {
        Properties properties = new Properties();
        properties.load(new StringReader(Files.readString(DUMPS.resolve(name + ".properties"))));
        long shift = Duration.between(Instant.parse(properties.getProperty("dumpedAt")), Instant.now())
                .minusHours(1)
                .toSeconds();
        String script = TIMESTAMP
                .matcher(Files.readString(DUMPS.resolve(name + ".sql")))
                .replaceAll(time -> Instant.parse(time.group(1) + "T" + time.group(2) + "Z")
                        .plusSeconds(shift)
                        .toString());
        try (Connection connection = database.connect();
                Statement statement = connection.createStatement()) {
            statement.setEscapeProcessing(false);
            statement.execute(script);
        }
    }
}
