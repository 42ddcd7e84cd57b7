// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Status.Problem;
import dev.fanout.cli.ProblemTexts.Text;
import dev.fanout.internal.problem.ProblemKind;
import dev.fanout.internal.problem.RebuildProblems;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Holds every variant of every problem's text to the rules of {@link ProblemWording}. */
class ProblemTextsTest {

    private static final String SQL_KIND =
            "(?:select [\\w., ]*|\\()'(document_\\w+|history_not_pruned|tables_emptied)'(?:,| as kind)";
    private static final Pattern SQL_PROBLEM = Pattern.compile("(?s)" + SQL_KIND + "(.*?)(?=" + SQL_KIND + "|;\\n)");
    private static final Pattern SQL_LITERAL = Pattern.compile("'((?:[^']++|'')*)'");
    private static final List<Text> TEXTS = new ArrayList<>();

    @BeforeAll
    static void readTexts() throws IOException {
        TEXTS.addAll(ProblemWording.listed(new ProblemTexts(Path.of("../.."))));
        TEXTS.addAll(sqlTexts());
    }

    /** Returns the texts that SQL builds. Each has all literals that follow its kind, and so all variants together. */
    private static List<Text> sqlTexts() throws IOException {
        String store = "../src/main/resources/dev/fanout/postgres/";
        String documents = "../documents/src/main/resources/dev/fanout/documents/sql/";
        StringBuilder sql = new StringBuilder();
        for (String file : List.of(
                store + "definition/documents.sql",
                store + "definition/document-changes.sql",
                store + "sql/cluster/read-problems.sql",
                documents + "sweep/read-warnings.sql",
                documents + "trigger/find-leftovers.sql")) {
            sql.append(Files.readString(Path.of(file)).replaceAll("(?m)^ *--.*", ""))
                    .append(";\n");
        }
        return SQL_PROBLEM
                .matcher(sql)
                .results()
                .map(row -> new Text(row.group(1), "SQL", row.group(1).replace('_', ' '), "", literals(row.group(2))))
                .toList();
    }

    private static String literals(String sql) {
        return SQL_LITERAL
                .matcher(sql)
                .results()
                .map(literal -> literal.group(1).replaceAll("%(\\d\\$)?[sIL]", ProblemTexts.VALUE))
                .collect(Collectors.joining(" "))
                .replaceFirst("(run|at a time): .*", "$1: " + ProblemTexts.VALUE); // the command ends the text
    }

    @ParameterizedTest
    @EnumSource
    void each_text_is_short_and_plain_and_says_whether_anything_is_lost(ProblemKind kind) {
        assertThat(TEXTS)
                .filteredOn(text -> text.kind().equals(kind.id()))
                .as("the texts of " + kind.id())
                .isNotEmpty()
                .allSatisfy(text -> assertThat(ProblemWording.violations(text, loss(kind, true)))
                        .as(ProblemWording.shown(text, loss(kind, true)))
                        .isEmpty());
    }

    /** Each of these is reached in another way: by a helper, a parameter, an assignment, a switch and a record. */
    @Test
    void the_rare_variants_are_read_too() {
        assertThat(TEXTS.stream().map(text -> ProblemWording.shown(text, "")).toList())
                .anyMatch(text -> text.contains("that tenant's later events"))
                .anyMatch(text -> text.contains("its owners keep dying"))
                .anyMatch(text -> text.contains("runs only the fallback"))
                .anyMatch(text -> text.contains("Enable disabled triggers"))
                .anyMatch(text -> text.contains("--accept-fewer-rows"))
                .anyMatch(text -> text.contains("HistoryPolicy.all()"));
    }

    @Test
    void a_bad_text_breaks_each_rule() {
        Text bad = new Text("late", "", "word ".repeat(50), "the child", "Run `fanout detach §`.");

        assertThat(ProblemWording.violations(bad, ""))
                .containsExactly(
                        "53 words", "no sentence on loss", "says 'child'", "advises a loss without 'Only if losing'");
    }

    @Test
    void a_reader_that_drops_events_is_never_told_that_nothing_is_lost() {
        Problem paused = ProblemKind.PAUSED.problem("mail", "cause", "Resume it.");

        assertThat(ProblemKind.withLoss(paused, false, false).remedy()).isEqualTo("Nothing is lost. Resume it.");
        assertThat(ProblemKind.withLoss(paused, true, false).remedy())
                .isEqualTo("With dropBehind, expired events are lost. Resume it.");
        assertThat(ProblemKind.nextStep(ProblemKind.withLoss(paused, true, false)))
                .isEqualTo("Resume it.");
    }

    @ParameterizedTest
    @EnumSource
    void no_kind_promises_all_events_to_a_reader_that_drops_them(ProblemKind kind) {
        assertThat(loss(kind, true)).isNotEmpty().doesNotContain("Nothing is lost", "No event is lost");
    }

    @Test
    void only_a_cancelled_rebuild_rules_out_the_loss_of_stored_events() {
        Problem cancelled = ProblemKind.NEEDS_REBUILD.problem("mail", "cancelled" + ProblemKind.LEFT_INCOMPLETE, "Go.");

        assertThat(ProblemKind.loss(ProblemKind.withLoss(cancelled, false, false)))
                .isEqualTo("Its data is incomplete, but the cancel lost no stored event.");
        assertThat(loss(ProblemKind.NEEDS_REBUILD, false)).isEqualTo("Data may be lost or wrong.");
    }

    @Test
    void a_failed_switch_names_the_command_that_ends_it_once() {
        Problem blocked = RebuildProblems.switchBlocked(
                "sales",
                "could not replace the live rows: a session locks table sale",
                RebuildProblems.Blocker.FAILURE);

        assertThat(blocked.cause() + blocked.remedy()).containsOnlyOnce("--cancel");
        assertThat(RebuildProblems.isRetried(ProblemKind.withLoss(blocked, false, false)))
                .isTrue();
    }

    private static String loss(ProblemKind kind, boolean dropsBehind) {
        return ProblemKind.loss(ProblemKind.withLoss(kind.problem("", "", ""), dropsBehind, false));
    }
}
