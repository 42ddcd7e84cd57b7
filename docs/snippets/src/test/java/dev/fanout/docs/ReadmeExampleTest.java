// SPDX-License-Identifier: Apache-2.0
package dev.fanout.docs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.Fanout;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.ChildJvm;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the README's example in a JVM of its own, whose exit ends fanout's daemon threads. */
@FanoutTest
@Tag("long")
class ReadmeExampleTest {

    @Test
    void the_program_confirms_its_order_before_it_exits_and_ignores_other_event_types(TestDatabase database)
            throws Exception {
        database.execute("create table orders (id text, email text)");

        assertThat(mailsOfOneRun(database)).containsExactly("mail to ada@example.com");
        assertThat(database.column("select id from orders")).containsExactly("42");

        // The second run waits for a later event of this order, so it must pass the cancellation first.
        var cancelled = Append.to("order", "42").event("order.cancelled", Map.of("email", "bob@example.com"));
        try (var fanout = Fanout.builder(PostgresStore.of(database.pool(2))).stream("orders", s -> s.entities("order"))
                .build()) {
            fanout.inTransaction(tx -> fanout.append(tx, cancelled));
        }
        assertThat(mailsOfOneRun(database)).containsExactly("mail to ada@example.com");
    }

    private static List<String> mailsOfOneRun(TestDatabase database) {
        try (ChildJvm program = ChildJvm.running(ReadmeExample.class)
                .arguments(database.jdbcUrl(), database.user(), database.password())
                .start()) {
            program.awaitLine("^mail to ada", Duration.ofMinutes(2));
            int exitCode = program.awaitExit(Duration.ofMinutes(2));
            assertThat(exitCode).as("exit code after %s", program.output()).isZero();
            return program.output()
                    .lines()
                    .filter(line -> line.startsWith("mail to "))
                    .toList();
        }
    }
}
