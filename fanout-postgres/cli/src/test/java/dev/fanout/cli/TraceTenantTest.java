// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("long")
@FanoutTest
class TraceTenantTest {

    @Test
    void the_error_names_the_tenant_that_has_the_entity(TestDatabase database) throws Exception {
        try (Fanout<Connection> fanout = Fanout.builder(PostgresStore.of(database.pool(2))).stream(
                        "orders", stream -> stream.entities("order"))
                .build()) {
            Append placed = Append.to(new EntityRef("acme", "order", "7")).eventJson("Placed", "{}");
            fanout.inTransaction(tx -> fanout.append(tx, placed));
        }

        assertThat(Run.of(Run.environment(database), "trace", "order", "7").err())
                .contains("It exists in: acme");
        assertThat(Run.of(Run.environment(database), "trace", "order", "8").err())
                .contains("there is no entity")
                .doesNotContain("acme");
    }
}
