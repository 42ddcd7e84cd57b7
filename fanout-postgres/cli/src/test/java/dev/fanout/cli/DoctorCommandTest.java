// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.EmbeddedPostgres;
import dev.fanout.testkit.TestDatabase;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Starts its own server, because the shared one runs without fsync. */
@Tag("long")
class DoctorCommandTest {

    @Test
    void a_durable_server_has_no_findings() {
        try (var server = EmbeddedPostgres.builder().durable().start();
                TestDatabase database = server.createDatabase()) {
            database.execute(PostgresStore.script("fanout"));

            assertThat(Run.of(Run.environment(database), "doctor").exits(0).out())
                    .startsWith("OK");
            Run.of(Run.environment(database), "doctor", "--json").exits(0);
        }
    }
}
