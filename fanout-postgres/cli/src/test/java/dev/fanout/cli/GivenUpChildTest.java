// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import static dev.fanout.cli.Application.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.ChildSpec;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Settings;
import dev.fanout.Status.Problem;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Reads from another process why a node does not run a child that it declares. */
@Tag("long")
@FanoutTest
class GivenUpChildTest {

    private static final EntityRef ORDER = EntityRef.of("order", "1");

    private final TestDatabase database;
    private final HikariDataSource pool;

    GivenUpChildTest(TestDatabase database) {
        database.reset();
        this.database = database;
        this.pool = database.pool(10);
    }

    @AfterEach
    void closePool() {
        pool.close();
    }

    @Test
    void an_unknown_event_is_named_until_a_newer_release_delivers_it() throws Exception {
        AtomicInteger delivered = new AtomicInteger();
        try (var old = start(event -> Outcome.unknown("100% new\0(größer)" + "!".repeat(10_000)))) {
            append(old);

            assertExplained("default/order/1 version 1 (placed): 100% new (größer)");

            try (var newer = start(event -> {
                delivered.incrementAndGet();
                return Outcome.applied();
            })) {
                eventually(() -> delivered.get() == 1);
                assertThat(unowned(newer)).isEmpty();
            }
        }
    }

    @Test
    void an_unknown_tombstone_is_named() throws Exception {
        try (var node = start(event -> event.erased() ? Outcome.unknown("no such case") : Outcome.applied())) {
            append(node);
            eventually(() -> node.status().children().get(0).applied() == 1);
            node.erase(ORDER);

            assertExplained("default/order/1 version 2", "no such case");
        }
    }

    @Test
    void an_erasure_removes_a_reason_that_can_quote_the_payload() throws Exception {
        try (var node = start(event -> Outcome.unknown("Alice"))) {
            append(node);
            eventually(() -> unowned(node).toString().contains("Alice"));
            node.erase(ORDER);

            eventually(() -> unowned(node).toString().contains("an event of type placed"));
            assertThat(unowned(node).toString()).doesNotContain("Alice", "order/1");
        }
    }

    @Test
    void a_missing_filter_function_is_named() {
        try (var earlier = process()
                .child("view", c -> c.of("orders").queue())
                .instanceFilter("large", config -> event -> true)
                .build()) {
            earlier.queue("view").register(InstanceSpec.of("billing").filter("large"));
        }
        try (var node = process().child("view", c -> c.of("orders").queue()).build()) {
            node.start();

            assertExplained("[large]", "instanceFilter(..)");
        }
    }

    @Test
    void another_definition_is_named() {
        try (var node = start(event -> Outcome.applied());
                var other = process().build()) {
            node.children().detach("view");
            other.children()
                    .attach(ChildSpec.<Connection>named("view").of("orders").queue());

            assertExplained("another stream, kind or target");
        }
    }

    @Test
    void only_an_undeclared_child_gets_the_advice_to_detach() throws Exception {
        process()
                .child("obsolete", c -> c.of("orders").projection(event -> Outcome.applied()))
                .build()
                .close();
        try (var node = start(event -> Outcome.unknown("new"))) {
            append(node);
            eventually(() -> unowned(node).toString().contains("has given view up"));

            assertThat(run("status"))
                    .contains("no running node declares it", "fanout detach obsolete")
                    .doesNotContain("detach view", "detach CHILD");
        }
    }

    private void assertExplained(String... cause) {
        try (var tool = process().build()) {
            eventually(() -> unowned(tool).toString().contains("has given view up"));
            assertThat(List.of(unowned(tool).toString(), run("status"), run("status", "--json"), run("doctor")))
                    .allSatisfy(text -> assertThat(text.replaceAll("\\s+", " "))
                            .contains(cause)
                            .doesNotContain("fanout detach", "no running node"));
        }
    }

    private static List<Problem> unowned(Fanout<?> process) {
        return process.inspect().problems(process.status()).stream()
                .filter(problem -> problem.kind().equals("unowned"))
                .toList();
    }

    private String run(String... arguments) {
        return Run.of(Run.environment(database), arguments).out();
    }

    private static void append(Fanout<Connection> node) throws Exception {
        node.inTransaction(tx -> node.append(tx, Append.to(ORDER).eventJson("placed", "{}")));
    }

    private Fanout<Connection> start(Projection projection) {
        Fanout<Connection> node = process()
                .child("view", c -> c.of("orders").projection(projection))
                .build();
        node.start();
        return node;
    }

    private FanoutBuilder<Connection> process() {
        Duration often = Duration.ofMillis(100);
        return Fanout.builder(PostgresStore.of(pool))
                .settings(Settings.defaults().heartbeatInterval(often).reconcileInterval(often))
                .stream("orders", s -> s.entities("order"));
    }
}
