// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Status;
import dev.fanout.Status.Severity;
import dev.fanout.internal.problem.ProblemKind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Compares the alert rules and the sources that name kinds as strings with the catalogue. */
class ProblemCatalogueTest {

    private static final Path ROOT = Path.of("../..");

    @Test
    void a_warning_that_the_previous_release_has_stored_gets_the_severity_of_its_kind() {
        assertThat(classified("foreign_store", Severity.WARNING)).isEqualTo(Severity.ERROR);
        assertThat(classified("document_clock", Severity.WARNING)).isEqualTo(Severity.ADVICE);
    }

    @Test
    void an_application_s_report_keeps_its_severity() {
        assertThat(classified("document_clock", Severity.ERROR)).isEqualTo(Severity.ERROR);
        assertThat(classified("stuck", Severity.WARNING)).isEqualTo(Severity.WARNING);
    }

    /** An upgrade must not fail the probe of a correct application. Add a kind here only if no such application has it. */
    @Test
    void every_kind_is_advice_unless_it_is_a_known_state_at_run_time() {
        String counted = """
                no_nodes dead_node relay_stuck relay_late listen_down unowned store_down stuck late paused throttled
                parked_events order_not_strict retention_near log_held history_held erasure_unhandled lost_records needs_rebuild late_start
                tables_emptied data_lost store_emptied foreign_version foreign_store store_unchecked rebuilding rebuild_failing
                backfill_waiting rebuild_stalled rebuild_incomplete switch_blocked dead_queue_items unconsumed_queue queue_items_stalled
                queue_instances_failing queue_handler_hanging queue_filter_failing queue_lost_records ignored_tenant items_skipped
                timer_refused timer_skipped timers_overdue subscription_stale subscriber_slow subscriber_failing
                audit_findings audit_failing audit_stopped audit_overdue audit_repair_refused audit_incomplete
                document_trigger document_definition document_failed document_deletions document_refresh
                document_drift document_orphaned document_backlog kafka_partitions_added kafka_key_changed
                kafka_key_shared filter_rollout items_unhandled instance_filter_narrowed
                history_not_pruned handler_failing name_conflict
                order_broken document_sweep document_child handler_detached events_not_routed""";

        assertThat(List.of(ProblemKind.values()))
                .filteredOn(kind -> kind.severity(false) != Severity.ADVICE)
                .map(ProblemKind::id)
                .containsExactlyInAnyOrder(counted.split("\\s+"));
    }

    @Test
    void each_alert_has_the_severity_of_its_kind() throws IOException {
        String page = read("docs/reference/problems.md");
        assertThat(find("(?s)- alert: (\\w+).*?severity: (\\w+)", read("docs/monitoring/alerts.yml")))
                .filteredOn(rule -> !rule.group(1).matches(".*Reported|FanoutStatusUnavailable|FanoutFallbacksRan"))
                .isNotEmpty()
                .allSatisfy(rule -> {
                    ProblemKind kind =
                            kind(find(rule.group(1) + "`]\\(#(\\w+)", page).get(0));
                    assertThat(severity(rule.group(2))).as(rule.group(1)).isIn(severities(kind));
                });
    }

    @Test
    void sql_uses_catalogued_kinds_with_their_severities() throws IOException {
        String sql =
                sources(".sql").replace("values ('rollback_limited'", ""); // V20 wrote it; that function is replaced
        assertThat(find("'([a-z]+_\\w+)'(?: as kind)?, (?:[^,\\n]+, )?'(WARNING|ERROR)'", sql))
                .hasSizeGreaterThan(10)
                .allSatisfy(row -> assertThat(classified(row.group(1), severity(row.group(2))))
                        .as(row.group())
                        .isEqualTo(kind(row).severity(false)));
        assertThat(find("(?m)(?:^ *\\((?='\\w+', s\\.)|kind = )'(document_\\w+)'", sql))
                .map(ProblemCatalogueTest::kind)
                .isNotEmpty();
    }

    @Test
    void java_uses_catalogued_kinds() throws IOException {
        assertThat(find("(?:Problem\\(|String KIND =|(?=\"hibernate_))\\s*\"([a-z_]+)\"", sources(".java")))
                .map(ProblemCatalogueTest::kind)
                .contains(
                        ProblemKind.KAFKA_KEY_SHARED, ProblemKind.KAFKA_PARTITIONS_ADDED, ProblemKind.HIBERNATE_CACHE);
    }

    private static Severity classified(String kind, Severity stored) {
        return ProblemKind.classify(new Status.Problem(kind, "", stored, "", ""))
                .severity();
    }

    private static ProblemKind kind(MatchResult match) {
        return ProblemKind.of(match.group(1))
                .orElseThrow(() -> new AssertionError("not in ProblemKind: " + match.group()));
    }

    private static List<Severity> severities(ProblemKind kind) {
        return List.of(kind.severity(false), kind.severity(true));
    }

    private static Severity severity(String word) {
        return word.equalsIgnoreCase("warning") ? Severity.WARNING : Severity.ERROR;
    }

    private static List<MatchResult> find(String regex, String text) {
        return Pattern.compile(regex).matcher(text).results().toList();
    }

    private static String read(String path) throws IOException {
        return Files.readString(ROOT.resolve(path));
    }

    /** Reads only source folders, because other modules write to their build folders meanwhile. */
    private static String sources(String suffix) throws IOException {
        StringBuilder text = new StringBuilder();
        for (MatchResult module : find("<module>(fanout-(?:core|postgres)[^<]*)", read("pom.xml"))) {
            Path main = ROOT.resolve(module.group(1)).resolve("src/main");
            try (Stream<Path> files = Files.exists(main) ? Files.walk(main) : Stream.empty()) {
                for (Path file :
                        files.filter(path -> path.toString().endsWith(suffix)).toList()) {
                    text.append(Files.readString(file));
                }
            }
        }
        return text.toString();
    }
}
