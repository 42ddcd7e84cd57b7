// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Append;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Filter;
import dev.fanout.Outcome;
import dev.fanout.Settings;
import dev.fanout.Status;
import dev.fanout.Status.Problem;
import dev.fanout.Status.Severity;
import dev.fanout.console.Console;
import dev.fanout.internal.problem.ProblemKind;
import dev.fanout.micrometer.FanoutMetrics;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import io.micrometer.core.instrument.Tags;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** A problem has the same severity in the inspector, status, doctor, console, meters and alert rules. */
@FanoutTest
@Tag("long")
class SeveritySurfacesTest {

    @TempDir
    Path directory;

    private final FanoutMetrics metrics = new FanoutMetrics(Duration.ofMillis(200), Tags.empty());
    private final PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    private TestDatabase database;
    private Fanout<Connection> fanout;

    @BeforeEach
    void reset(TestDatabase testDatabase) {
        AlertRules.assumeInstalled();
        database = testDatabase;
        database.reset();
    }

    @AfterEach
    void close() {
        metrics.close();
        if (fanout != null) {
            fanout.close();
        }
    }

    @Test
    void every_kind_has_its_catalogued_severity() throws Exception {
        // The pruner's first pass ends every report of a hold that does not exist.
        open(builder()).report(ProblemKind.HISTORY_HELD.problem("x", "a cause", "a remedy"), Duration.ofHours(1));
        fanout.start();
        until(() -> database.number("select count(*) from fanout.problem") == 0);
        for (Severity severity : Severity.values()) {
            List<Problem> problems =
                    new ArrayList<>(List.of(new Problem("own_kind", "x", severity, "cause", "remedy")));
            for (ProblemKind kind : ProblemKind.values()) {
                problems.add(kind.problem(severity == Severity.ERROR, "x", "a cause", "a remedy"));
            }
            problems.removeIf(problem -> problem.severity() != severity);
            problems.forEach(problem -> fanout.report(problem, Duration.ofHours(1)));

            assertListed(severity, "x", problems.stream().map(Problem::kind).toList());
            assertWorst(severity, severity == Severity.ERROR ? "FanoutErrorReported" : "FanoutWarningReported");
            double stored = (double) database.number("select count(*) from fanout.problem where severity = 'ERROR'");
            until(() -> gauge("fanout.problem.errors") == stored);
            database.execute("delete from fanout.problem");
        }
    }

    @Test
    void a_loss_is_a_warning_under_drop_behind_and_otherwise_an_error_until_accepted() throws Exception {
        try (Fanout<Connection> declaring = withSearch().build();
                Fanout<Connection> relay = builder().build()) {
            relay.start();
            declaring.inTransaction(tx -> declaring.append(tx, changed()));
            declaring.inTransaction(tx -> declaring.append(tx, changed()));
            until(() -> database.number("select count(*) from fanout.log") == 2);
        }
        open(withSearch());
        database.execute("update fanout.log set committed_at = committed_at - interval '9 days'");
        database.execute("update fanout.attachment set drop_behind = true");
        assertListed(Severity.WARNING, "search", List.of("retention_near"));

        database.execute("delete from fanout.log where position = 0");
        fanout.start();
        until(() -> fanout.status().isDrained() && kinds().equals(List.of("lost_records")));
        database.execute("update fanout.attachment set drop_behind = true");
        assertListed(Severity.WARNING, "search", List.of("lost_records"));
        assertWorst(Severity.WARNING, "FanoutWarningReported");
        until(() -> gauge("fanout.lost.events") == 1);

        database.execute("update fanout.attachment set drop_behind = false");
        assertError("lost_records", "search", "FanoutNeedsRebuild");
        assertThat(run("status").out()).containsOnlyOnce("retention removed");

        run("resolve lost_records search").exits(5);
        run("resolve lost_records other --yes").exits(4);
        run("resolve lost_records search --yes").exits(0);
        run("status --strict").exits(0);
        until(() -> gauge("fanout.severity") == 0 && gauge("fanout.needs.rebuild") == 0);
    }

    @Test
    void the_events_of_a_rollback_are_an_error_until_the_operator_drops_them() throws Exception {
        withSearch(Filter.type("Renamed")).build().close();
        withSearch(Filter.type("Renamed", "Changed")).build().close();
        open(withSearch(Filter.type("Renamed"))).start();
        fanout.inTransaction(tx -> fanout.append(tx, changed()));
        until(() -> kinds().equals(List.of("filter_rollout")));

        assertThat(run("status").exits(2).out()).startsWith("CRITICAL: search has parked the events of 1 entity");
        assertThat(run("resolve filter_rollout search").exits(5).err()).contains("drop the events");

        run("resolve filter_rollout search --yes").exits(0);
        until(() -> kinds().isEmpty() && fanout.children().parked("search").isEmpty());
    }

    @Test
    void a_timer_that_cannot_fire_is_an_error_until_it_is_cancelled() throws Exception {
        try (Fanout<Connection> earlier =
                builder().stream("legacy", s -> s.entities("other")).build()) {
            earlier.inTransaction(tx -> {
                earlier.schedule(tx, "expiry", Instant.now(), changed().publish("legacy"));
                return true;
            });
        }
        try (Fanout<Connection> later = builder().build()) {
            later.deleteStream("legacy");
        }
        open(builder()).start();
        until(() -> kinds().equals(List.of("timer_refused")));

        assertError("timer_refused", "default/expiry", "FanoutErrorReported");
        assertThat(run("resolve timer_refused default/expiry --yes").exits(4).err())
                .contains("cancel-timer");
        run("cancel-timer expiry --yes").exits(0);
        assertThat(fanout.inspect().worstSeverity(fanout.status())).isEmpty();
    }

    private void assertError(String kind, String subject, String alert) throws Exception {
        assertListed(Severity.ERROR, subject, List.of(kind));
        assertWorst(Severity.ERROR, alert);
        until(() -> gauge("fanout.severity") == 2);
        assertThat(run("status").exits(2).out()).startsWith("CRITICAL: ");
    }

    private void assertListed(Severity severity, String subject, List<String> kinds) {
        List<Problem> found = fanout.inspect().problems(fanout.status());
        List<JsonNode> printed =
                List.of(run("status --json").json(), run("doctor --json").json());
        Console.Request request = new Console.Request("GET", "", "/", Map.of(), Map.of(), false, null, null);
        String page = new String(Console.builder(fanout).build().handle(request).body(), UTF_8);
        for (String kind : kinds) {
            assertThat(found)
                    .as(kind)
                    .filteredOn(problem -> problem.kind().equals(kind))
                    .map(Problem::severity)
                    .containsExactly(severity);
            for (JsonNode output : printed) {
                assertThat(output.path("problems"))
                        .as(kind)
                        .filteredOn(
                                problem -> problem.path("diagnosis").asString().equals(kind))
                        .map(problem -> problem.path("severity").asString())
                        .containsExactly(
                                List.of("advice", "warning", "critical").get(level(severity)));
            }
            String style = List.of("info", "warn", "bad").get(level(severity));
            String cause = "problem %s\" data-key=\"%s %s\"".formatted(style, kind, subject);
            String consequence = "<li data-key=\"%s %s\"><span class=\"badge %s\"".formatted(kind, subject, style);
            assertThat(page).containsAnyOf(cause, consequence);
        }
    }

    private void assertWorst(Severity severity, String alert) throws Exception {
        int level = level(severity);
        Status status = fanout.status();
        assertThat(fanout.inspect().worstSeverity(status)).contains(severity);
        assertThat(status.isHealthy()).isEqualTo(severity != Severity.ERROR);
        run("status").exits(level);
        run("status --strict").exits(Math.max(1, level));
        // New meters, so that the scrape cannot show an earlier status.
        PrometheusMeterRegistry fresh = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
        try (FanoutMetrics current = new FanoutMetrics(Duration.ofHours(1), Tags.empty())) {
            current.bind(fanout, fresh);
            until(() -> fresh.get("fanout.severity").gauge().value() == level);
            if (level > 0) {
                AlertRules.assertFires(fresh.scrape(), alert, level == 2 ? "critical" : "warning", directory);
            }
        }
    }

    private static int level(Severity severity) {
        return List.of(Severity.ADVICE, Severity.WARNING, Severity.ERROR).indexOf(severity);
    }

    private List<String> kinds() {
        return fanout.inspect().problems(fanout.status()).stream()
                .map(Problem::kind)
                .toList();
    }

    private double gauge(String name) {
        return registry.get(name).gauge().value();
    }

    private Run run(String command) {
        return Run.of(Run.environment(database), command.split(" "));
    }

    private Fanout<Connection> open(FanoutBuilder<Connection> builder) {
        fanout = builder.build();
        metrics.bind(fanout, registry);
        return fanout;
    }

    private FanoutBuilder<Connection> withSearch(Filter filter) {
        return builder().child("search", c -> c.of("assets").filter(filter).projection(event -> Outcome.applied()));
    }

    private FanoutBuilder<Connection> withSearch() {
        return builder().child("search", c -> c.of("assets").projection(event -> Outcome.applied()));
    }

    private FanoutBuilder<Connection> builder() {
        return Fanout.builder(PostgresStore.of(database.pool(4)))
                .settings(Settings.defaults()
                        .pollInterval(Duration.ofMillis(100))
                        .heartbeatInterval(Duration.ofMillis(100)))
                .stream("assets", s -> s.entities("asset").partitions(1).retention(Duration.ofDays(10)));
    }

    private static Append changed() {
        return Append.to("asset", "a").eventJson("Changed", "{}");
    }

    private static void until(Callable<Boolean> condition) {
        await().pollInterval(Duration.ofMillis(25))
                .atMost(Duration.ofSeconds(60))
                .until(condition);
    }
}
