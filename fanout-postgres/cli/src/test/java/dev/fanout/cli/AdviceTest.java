// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Filter;
import dev.fanout.Outcome;
import dev.fanout.Settings;
import dev.fanout.Status.Problem;
import dev.fanout.documents.DocumentStream;
import dev.fanout.documents.Documents;
import dev.fanout.internal.problem.ProblemKind;
import dev.fanout.micrometer.FanoutMetrics;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.EmbeddedPostgres;
import dev.fanout.testkit.TestDatabase;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.sql.Connection;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Advice is listed, but fails no probe. Starts its own server, because the doctor warns that the shared one has no fsync. */
@Tag("long")
class AdviceTest {

    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static EmbeddedPostgres server;

    private TestDatabase database;
    private FanoutBuilder<Connection> builder;
    private Fanout<Connection> node;

    @BeforeAll
    static void startServer() {
        server = EmbeddedPostgres.builder().durable().start();
    }

    @AfterAll
    static void stopServer() {
        server.close();
    }

    @BeforeEach
    void createDatabase() {
        database = server.createDatabase();
        builder = Fanout.builder(PostgresStore.of(database.pool(8)))
                .settings(Settings.defaults()
                        .pollInterval(Duration.ofMillis(100))
                        .reconcileInterval(Duration.ofMillis(100)));
    }

    @AfterEach
    void stop() {
        node.close();
        database.close();
    }

    @Test
    void a_query_that_reads_the_clock_fails_no_probe() {
        database.execute("create table product (id text primary key, since timestamptz default now())");
        DocumentStream documents = Documents.of("product")
                .query(
                        "select id, jsonb_build_object('new', since > now() - interval '1 day') as document from product")
                .table("product", "id")
                .installTriggers()
                .declare(builder);
        node = builder.child(
                        "newsletter",
                        c -> c.of("product")
                                .filter(Filter.type("product.saved"))
                                .projection(event -> Outcome.applied()))
                .build();
        documents.open(node);
        node.start();
        awaitKinds(List.of("document_clock"));

        assertProbesPass();
        assertThat(run("status").out()).startsWith("ADVICE: ").contains("now");
        assertThat(run("status --json").json().path("severity").asString()).isEqualTo("advice");
        assertThat(run("doctor --json").json().at("/findings/0/severity").asString())
                .isEqualTo("advice");
        assertThat(database.column(
                        "select severity from fanout.problem union select severity from fanout.document_problems"))
                .as("what a node of the previous release can read")
                .containsExactly("WARNING");
        run("status --strict").exits(1);
        run("doctor --strict").exits(1);
    }

    @Test
    void no_kind_of_advice_fails_a_probe_or_hides_a_fault() {
        startWithOneChild();
        List<Problem> advice = Arrays.stream(ProblemKind.values())
                .map(kind -> kind.problem("x", "a cause", "a remedy"))
                .filter(node.inspect()::isAdvice)
                .toList();
        advice.forEach(problem -> node.report(problem, Duration.ofHours(1)));
        awaitKinds(advice.stream().map(Problem::kind).toList());

        assertProbesPass();

        node.report(ProblemKind.STORE_UNCHECKED.problem("search", "cause", "remedy"), Duration.ofHours(1));
        run("status").exits(1);
        run("doctor").exits(1);
    }

    @Test
    void a_paused_child_is_a_warning_for_the_status_and_the_doctor() {
        startWithOneChild();
        run("pause search").exits(0);
        awaitKinds(List.of("paused"));

        assertThat(run("doctor").exits(1).out()).contains("paused");
        run("doctor --strict").exits(1);
        run("status").exits(1);
    }

    private void startWithOneChild() {
        node = builder.stream("assets", s -> s.entities("asset").partitions(1))
                .child("search", c -> c.of("assets").projection(event -> Outcome.applied()))
                .build();
        node.start();
    }

    private void awaitKinds(List<String> kinds) {
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(node.inspect().problems(node.status()))
                        .map(Problem::kind)
                        .containsExactlyInAnyOrderElementsOf(kinds));
    }

    private void assertProbesPass() {
        assertThat(node.status().isHealthy()).isTrue();
        run("status").exits(0);
        run("doctor").exits(0);
        SimpleMeterRegistry registry = new SimpleMeterRegistry();
        try (FanoutMetrics metrics = new FanoutMetrics(Duration.ofHours(1), Tags.empty())) {
            metrics.bind(node, registry);
            await().atMost(PATIENCE)
                    .until(() -> registry.get("fanout.severity").gauge().value() >= 0);
            assertThat(registry.get("fanout.severity").gauge().value()).isZero();
            assertThat(registry.get("fanout.problem.warnings").gauge().value()).isZero();
            assertThat(registry.get("fanout.problem.errors").gauge().value()).isZero();
        }
    }

    private Run run(String command) {
        return Run.of(Run.environment(database), command.split(" "));
    }
}
