// SPDX-License-Identifier: Apache-2.0
package dev.fanout.micrometer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Append;
import dev.fanout.Audit;
import dev.fanout.AuditedStore;
import dev.fanout.Fanout;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Rate;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Compares the alert rules, the dashboard, the manual's tables and the Javadoc's list with a real scrape. */
@FanoutTest
@Tag("long")
class MonitoringFilesTest {

    private static final Path DOCS = Path.of("..", "..", "docs");
    private static final String METRIC = "\\b(fanout_\\w+)";

    /** Prometheus adds these when it scrapes. */
    private static final Set<String> TARGET_LABELS = Set.of("job", "instance");

    @Test
    void every_metric_and_label_in_the_files_exists(TestDatabase database) throws Exception {
        String scrape = scrape(database);
        String rules = Files.readString(DOCS.resolve("monitoring/alerts.yml"));
        String dashboard =
                Files.readString(DOCS.resolve("monitoring/dashboard.json")).replace("\\\"", "\"");
        String manual = Files.readString(DOCS.resolve("reference/monitoring.md"));

        assertThat(problems(
                        "max by (tenant) (fanout_stuck) or fanout_lag or fanout_deliveries_total{outcome=\"gone\"}",
                        scrape))
                .contains("fanout_stuck tenant=", "fanout_lag", "fanout_deliveries_total outcome=\"gone\"");
        assertThat(find("(?s)- alert:(.*?)description:", rules))
                .hasSizeGreaterThanOrEqualTo(4)
                .allSatisfy(rule -> assertThat(problems(rule, scrape)).isEmpty());
        assertThat(find("(?s)(\"expr\":.*?\"legendFormat\":[^\\n]*|label_values[^\\n]*)", dashboard))
                .hasSizeGreaterThan(10)
                .allSatisfy(query -> assertThat(problems(query, scrape)).isEmpty());
        String javadoc = Files.readString(Path.of("src/main/java/dev/fanout/micrometer/FanoutMetrics.java"));
        assertThat(find("(?m)(?:^\\| `|\\{@code )" + METRIC, manual + javadoc))
                .containsExactlyInAnyOrderElementsOf(find("(?m)^# TYPE (\\w+)(?<!_max) ", scrape));
    }

    /** Returns the metrics in a query, and their labels and label values, that the scrape lacks. */
    private static List<String> problems(String query, String scrape) {
        List<String> labels = new ArrayList<>(find("\\{\\{ ?(?:\\$labels\\.)?(\\w+) ?}}", query));
        labels.addAll(find("(\\w+)=~", query));
        labels.addAll(find("label_values\\(.*, (\\w+)\\)", query));
        find("by \\(([^)]*)\\)", query).forEach(list -> labels.addAll(find("(\\w+)", list)));
        labels.removeAll(TARGET_LABELS);

        List<String> problems = new ArrayList<>();
        assertThat(find(METRIC, query)).isNotEmpty();
        for (String metric : find(METRIC, query)) {
            String series = String.join("\n", find("(?m)^(" + metric + "[{ ].*)", scrape));
            if (series.isEmpty()) {
                problems.add(metric);
            }
            List<String> required =
                    new ArrayList<>(labels.stream().map(label -> label + "=").toList());
            // A gauge without tags can join a rule that has some.
            if (query.contains("unless on (job) " + metric)) {
                required.clear();
            } else if (query.contains("unless on (job, child) " + metric)) {
                required.retainAll(List.of("child="));
            }
            find(metric + "\\{([^}]*)}", query)
                    .forEach(selector -> required.addAll(find("(\\w+=\"[^\"]*\")", selector)));
            required.stream()
                    .filter(label -> !series.contains("{" + label) && !series.contains("," + label))
                    .forEach(label -> problems.add(metric + " " + label));
        }
        return problems;
    }

    private static List<String> find(String regex, String text) {
        return Pattern.compile(regex)
                .matcher(text)
                .results()
                .map(match -> match.group(1))
                .toList();
    }

    private static String scrape(TestDatabase database) throws Exception {
        PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
        AuditedStore empty = new AuditedStore() {
            @Override
            public List<Entry> read(List<Key> keys) {
                return List.of();
            }

            @Override
            public Audit.Page<Key> keys(String position, int limit) {
                return new Audit.Page<>(List.of(), null);
            }
        };
        try (FanoutMetrics metrics = new FanoutMetrics();
                Fanout<Connection> fanout = Fanout.builder(PostgresStore.of(database.pool(4))).stream(
                                "orders", s -> s.entities("order"))
                        .child("work", c -> c.of("orders").queue())
                        .child(
                                "view",
                                c -> c.of("orders")
                                        .latestOnly()
                                        .rate(Rate.perHour(1))
                                        .audit(Audit.defaults().store(empty))
                                        .projection(event -> Outcome.applied()))
                        .addListener(metrics.listener())
                        .build()) {
            metrics.bind(fanout, registry);
            fanout.start();
            fanout.queue("work").register(InstanceSpec.of("worker"));
            fanout.inTransaction(tx -> fanout.append(tx, Append.to("order", "1").event("placed", Map.of())));
            fanout.inTransaction(tx -> fanout.append(tx, Append.to("order", "2").event("placed", Map.of())));
            return await().atMost(Duration.ofSeconds(60))
                    .until(
                            registry::scrape,
                            text -> text.contains("fanout_queue_depth")
                                    && text.contains("fanout_queue_items{child=\"work\"} 2.0")
                                    && text.contains("fanout_lag_messages")
                                    && text.contains("fanout_rate_limit{child=\"view\",scope=\"child\"} 2.7")
                                    && text.contains("fanout_throttled{child=\"view\"} 1.0")
                                    && text.contains("fanout_audit_findings"));
        }
    }
}
