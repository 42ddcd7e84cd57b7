// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Status.Severity;
import dev.fanout.internal.problem.ProblemKind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Compares problems.md with the catalogue. With {@code -Dfanout.problems.write}, writes the generated parts first. */
class ProblemsPageTest {

    private static final Path PAGE = Path.of("../../docs/reference/problems.md");

    /** The kind that starts each section. The page follows the order of the catalogue. */
    private static final Map<ProblemKind, String> SECTIONS = Map.of(
            ProblemKind.NO_NODES, "Replicas and the relay",
            ProblemKind.UNOWNED, "Delivery",
            ProblemKind.LOST_RECORDS, "Incomplete data and rebuilds",
            ProblemKind.DEAD_QUEUE_ITEMS, "Queues",
            ProblemKind.TIMER_REFUSED, "Timers and subscriptions",
            ProblemKind.AUDIT_FINDINGS, "Audits",
            ProblemKind.DOCUMENT_TRIGGER, "Documents",
            ProblemKind.KAFKA_PARTITIONS_ADDED, "Kafka",
            ProblemKind.FILTER_ROLLOUT, "Rollouts and upgrades");

    @Test
    void the_page_is_current() throws IOException {
        String current = replace(Files.readString(PAGE), "entries", entries());
        if (System.getProperty("fanout.problems.write") != null) {
            Files.writeString(PAGE, current);
        }

        assertThat(Files.readString(PAGE))
                .withFailMessage("docs/reference/problems.md differs from ProblemKind. Make your change in ProblemKind,"
                        + " then run ProblemsPageTest with -Dfanout.problems.write=true")
                .isEqualTo(current);
    }

    @Test
    void each_kind_has_a_meaning_and_a_remedy_in_sentences() {
        assertThat(ProblemKind.values())
                .allSatisfy(kind ->
                        assertThat(kind.description()).as(kind.id()).matches("(?s)[A-Z`].+\\.\\sRemedy: .+\\.\\s*"));
    }

    /** The console shows an entry without the manual's glossary. Kafka's partitions are the operator's own term. */
    @Test
    void no_entry_uses_a_term_of_the_engine_that_it_does_not_explain() {
        assertThat(ProblemKind.values())
                .filteredOn(kind -> kind != ProblemKind.PARKED_EVENTS && kind != ProblemKind.KAFKA_PARTITIONS_ADDED)
                .allSatisfy(kind -> assertThat(kind.description().replaceAll("`[^`]*`|]\\([^)]*\\)", ""))
                        .as(kind.id())
                        .doesNotContainPattern("(?i)\\b(park|join|partition|gauge|child)"));
    }

    private static String entries() {
        StringBuilder text = new StringBuilder();
        for (ProblemKind kind : ProblemKind.values()) {
            if (SECTIONS.containsKey(kind)) {
                text.append("## ").append(SECTIONS.get(kind)).append("\n\n");
            }
            String description = markdown(kind.description()).replace("Remedy:", "**Remedy:**");
            text.append("### `%s`\n\n%s. %s\n\n".formatted(kind.id(), severity(kind), description));
        }
        return text.toString();
    }

    /** A description without a list is one paragraph. Otherwise blank lines surround each list. */
    private static String markdown(String description) {
        return description.contains("\n- ")
                ? description.replaceAll("(?m)^(?!- )(.+)\n(?=- )", "$1\n\n").replace("\nRemedy:", "\n\nRemedy:")
                : description.replace('\n', ' ');
    }

    private static String severity(ProblemKind kind) {
        return kind.severity(true) == kind.severity(false) ? name(kind.severity(false)) : "Warning or error";
    }

    private static String name(Severity severity) {
        return switch (severity) {
            case ADVICE -> "Advice";
            case WARNING -> "Warning";
            case ERROR -> "Error";
        };
    }

    private static String replace(String page, String part, String content) {
        String begin = "<!-- " + part + ": generated from ProblemKind -->\n\n";
        String end = "<!-- end of " + part + " -->";
        assertThat(page).containsSubsequence(begin, end);
        return page.substring(0, page.indexOf(begin)) + begin + content + page.substring(page.indexOf(end));
    }
}
