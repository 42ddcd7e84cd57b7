// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.opening;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.postgres.tests.kit.Warnings;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@FanoutTest
@Tag("long")
class MigrationLogTest {

    @Test
    void the_first_start_logs_only_the_installed_version(TestDatabase database) {
        try (Warnings log = new Warnings()) {
            Engines.on(
                            Storage.of(PostgresStore.builder(database.pool(4))
                                    .schema("fresh")
                                    .build()),
                            1)
                    .build()
                    .close();

            assertThat(log.ofAnyLevel().lines().filter(line -> line.contains("now at version")))
                    .singleElement()
                    .asString()
                    .endsWith(" v" + database.number("select count(*) from fresh.flyway_schema_history"));
        }
    }
}
