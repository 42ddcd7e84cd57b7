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
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@FanoutTest
@Tag("long")
class FindCommandTest {

    private static final String ADA = "ada@example.com";

    private Map<String, String> environment = Map.of();

    @BeforeEach
    void append(TestDatabase database) throws Exception {
        database.reset();
        environment = Run.environment(database);
        try (var pool = database.pool(2);
                Fanout<Connection> node = Fanout.builder(PostgresStore.of(pool)).stream(
                                "orders", stream -> stream.entities("order", "invoice"))
                        .build()) {
            node.inTransaction(tx -> {
                node.schedule(
                        tx, "remind", Instant.parse("2100-01-01T00:00:00Z"), namingAda(EntityRef.of("invoice", "9")));
                return node.append(
                        tx,
                        List.of(
                                namingAda(new EntityRef("acme", "order", "7")),
                                namingAda(EntityRef.of("order", "8\033[2J"))));
            });
        }
    }

    @Test
    void the_hits_are_listed_with_a_warning_and_without_the_value() {
        Run run = Run.of(environment, "find", ADA, "--verbose").exits(0);

        assertThat(run.out())
                .containsPattern("acme +order +7")
                .contains(
                        "Found 3 entities",
                        "deletes that whole entity everywhere",
                        "Only a whole value with the same case matches",
                        "fanout erase --tenant=acme order 7")
                .doesNotContain("\033", ADA);
        assertThat(run.err()).contains("100 % searching").doesNotContain(ADA);
        assertThat(Run.of(environment, "find", "ada").exits(0).out()).contains("No entity contains", "whole value");
        assertThat(Run.of(environment, "find", ADA, "--json")
                        .json()
                        .get("warning")
                        .asString())
                .contains("everywhere");
        assertThat(ids("--tenant=acme")).containsExactly("7");
        assertThat(ids("--type=invoice")).containsExactly("9");
    }

    @Test
    void the_value_may_come_from_standard_input_but_not_be_empty() {
        assertThat(Run.answering(ADA + "\n", environment, "find").exits(0).out())
                .contains("Found 3 entities");
        assertThat(Run.of(environment, "find").exits(64).err()).contains("blank");
        assertThat(Run.of(environment, "find", "").exits(64).err()).contains("blank");
        assertThat(Run.of(environment, "find", "Ada", "Lovelace").exits(64).err())
                .doesNotContain("Ada", "Lovelace");
    }

    @Test
    void a_hit_that_has_only_a_timer_can_be_erased() {
        assertThat(Run.of(environment, "erase", "invoice", "9").exits(5).err()).contains("the timers of");
        Run.of(environment, "erase", "invoice", "9", "--yes").exits(0);

        assertThat(ids("--type=invoice")).isEmpty();
        Run.of(environment, "erase", "invoice", "9", "--yes").exits(4);
    }

    @Test
    void a_read_only_role_can_search_if_it_may_read_payloads(TestDatabase database) {
        String role = "auditor_" + database.name();
        database.execute("create role " + role + " login password 'secret'");
        try {
            database.execute("grant usage on schema fanout to " + role);
            database.execute("grant select on all tables in schema fanout to " + role);
            environment = Map.of("DATABASE_URL", database.jdbcUrl(), "PGUSER", role, "PGPASSWORD", "secret");
            assertThat(ids("--verbose")).hasSize(3);

            database.execute("revoke select on fanout.event from " + role);
            assertThat(Run.of(environment, "find", ADA, "--verbose").exits(4).err())
                    .contains("may not read payloads", "grant select")
                    .doesNotContain(ADA);
        } finally {
            database.execute("drop owned by " + role);
            database.execute("drop role " + role);
        }
    }

    private static Append namingAda(EntityRef entity) {
        return Append.to(entity).event(entity.type() + ".sent", Map.of("to", List.of(ADA)));
    }

    private List<String> ids(String option) {
        return Run.of(environment, "find", ADA, option, "--json")
                .exits(0)
                .json()
                .get("entities")
                .findValuesAsString("id");
    }
}
