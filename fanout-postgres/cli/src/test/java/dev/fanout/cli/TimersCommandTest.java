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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@FanoutTest
@Tag("long")
class TimersCommandTest {

    private Map<String, String> environment = Map.of();

    @Test
    void timers_are_listed_by_entity_key_tenant_and_refusal(TestDatabase database) throws Exception {
        database.reset();
        environment = Run.environment(database);
        try (Fanout<Connection> node = Fanout.builder(PostgresStore.of(database.pool(2))).stream(
                        "orders", stream -> stream.entities("order"))
                .build()) {
            assertThat(run("").exits(0).out()).contains("No such timer");
            schedule(node, "expire", EntityRef.of("order", "7"), 2103);
            schedule(node, "remind\033[2J", EntityRef.of("order", "7"), 2101);
            schedule(node, "renew", new EntityRef("acme", "order", "7"), 2102);
        }
        database.execute("update fanout.timer set attempts = 2, cause = 'no stream' where key = 'renew'");

        assertThat(run("").exits(0).out())
                .containsPattern("default +expire +order +7 +2103-01-01T00:00:00Z")
                .containsPattern("acme +renew +order +7 +2102\\S+ +2 +2102\\S+ +no stream")
                .doesNotContain("\033", "private", "more timers");
        assertThat(keys("")).containsExactly("remind\033[2J", "renew", "expire");
        assertThat(keys("order 7")).containsExactly("remind\033[2J", "expire");
        assertThat(keys("order 7 --tenant acme")).containsExactly("renew");
        assertThat(keys("--tenant default")).containsExactly("expire", "remind\033[2J");
        assertThat(keys("--key expire")).containsExactly("expire");
        assertThat(keys("--refused")).containsExactly("renew");
        assertThat(run("--key renew").exits(0).out()).contains("No such timer is waiting in tenant default");
        assertThat(run("--limit 2").exits(0).out()).contains("more timers").doesNotContain("expire");
        assertThat(run("--limit 3 --json").json().get("more").asBoolean()).isFalse();
        List.of("order", "order 7 --key expire", "--refused --tenant acme", "--limit 0")
                .forEach(arguments -> run(arguments).exits(64));
    }

    private static void schedule(Fanout<Connection> node, String key, EntityRef entity, int year) throws Exception {
        Instant due = Instant.parse(year + "-01-01T00:00:00Z");
        node.inTransaction(tx -> {
            node.schedule(tx, key, due, Append.to(entity).eventJson("order.expired", "\"private\""));
            return true;
        });
    }

    private Run run(String arguments) {
        return Run.of(environment, ("timers " + arguments).split(" +"));
    }

    private List<String> keys(String arguments) {
        return run(arguments + " --json").exits(0).json().get("timers").findValuesAsString("key");
    }
}
