// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.opening;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.postgres.tests.kit.Shop;
import dev.fanout.testkit.DatabaseTemplate;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.PostgresServer;
import java.util.Arrays;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What a test class pays for its database. Copies and migrations take turns, so that a busy machine meets both. */
@FanoutTest
@Tag("long")
class TemplateTest {

    private static final int ROUNDS = 5;

    @Test
    void a_copy_of_a_template_takes_less_time_than_its_migration(PostgresServer server) {
        long[] migrations = new long[ROUNDS];
        long[] copies = new long[ROUNDS];
        for (int round = 0; round < ROUNDS; round++) {
            long begun = System.nanoTime();
            try (DatabaseTemplate template =
                    server.template(source -> Shop.on(source).close())) {
                long migrated = System.nanoTime();
                template.newDatabase().close();
                copies[round] = System.nanoTime() - migrated;
                migrations[round] = migrated - begun;
            }
        }

        System.out.printf("copy and drop: %d ms; migration: %d ms%n", millis(copies), millis(migrations));
        assertThat(millis(copies)).isLessThan(millis(migrations));
    }

    /** The median. */
    private static long millis(long[] nanos) {
        return Arrays.stream(nanos).sorted().toArray()[ROUNDS / 2] / 1_000_000;
    }
}
