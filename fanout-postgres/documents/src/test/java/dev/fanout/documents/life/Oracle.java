// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.life;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Applied;
import dev.fanout.Status;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;

/**
 * Checks the store while no writer runs. If {@code awaitApplied} returns {@code APPLIED}, the store must equal the query at
 * once. Otherwise the status must show an error that the last step explains, and its remedy must lead to {@code APPLIED}.
 */
final class Oracle {

    static final Duration PATIENCE = Duration.ofSeconds(Long.getLong("fanout.patience", 180));

    /** An operator's response to an error whose kind or cause contains the pattern. */
    record Remedy(String pattern, Step step) {

        boolean fits(Status.Problem problem) {
            return Pattern.compile(pattern)
                    .matcher(problem.kind() + " " + problem.cause())
                    .find();
        }
    }

    private final ShopDatabase database;
    private final Cluster cluster;
    private final History history;
    private String lastReport = "";

    Oracle(ShopDatabase database, Cluster cluster, History history) {
        this.database = database;
        this.cluster = cluster;
        this.history = history;
    }

    static ConditionFactory await(String what) {
        return Awaitility.await(what)
                .pollInSameThread()
                .dontCatchUncaughtExceptions()
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(700))
                .atMost(PATIENCE);
    }

    /** Follows each remedy at most once, and only if the status asks for it. Without remedies, nothing may be parked. */
    void check(Remedy... remedies) throws SQLException {
        List<Remedy> unused = new ArrayList<>(List.of(remedies));
        await("APPLIED, or an error with a remedy").until(() -> {
            Applied result = awaitApplied();
            if (result == Applied.APPLIED) {
                return true;
            }
            List<Status.Problem> errors = errors(result);
            if (remedies.length == 0) {
                assertThat(result).as("the result after a harmless step").isEqualTo(Applied.TIMED_OUT);
            }
            for (Remedy remedy : List.copyOf(unused)) {
                if (errors.stream().anyMatch(remedy::fits)) {
                    unused.remove(remedy);
                    remedy.step().run();
                }
            }
            return false;
        });
        assertEqual();
        await("a status without errors").until(() -> errors(Applied.APPLIED).isEmpty());
    }

    /** Waits until the status reports a fault that fanout cannot repair by itself. */
    void awaitError(String pattern) throws SQLException {
        Remedy expected = new Remedy(pattern, () -> {});
        Applied result = await("an answer").until(this::awaitApplied, answer -> answer != Applied.TIMED_OUT);
        if (result == Applied.APPLIED) {
            assertEqual();
        }
        await("an error that matches " + pattern)
                .until(() -> errors(result).stream().anyMatch(expected::fits));
        assertNotEmptied();
    }

    /** Looks for the products that no writer owns, and that are therefore never deleted. */
    private void assertNotEmptied() throws SQLException {
        assertThat(SearchIndex.read(database).keySet()).as("the stored ids").contains("3", "7", "43", "79");
    }

    private Applied awaitApplied() {
        return cluster.first().documents.awaitApplied(SearchIndex.CHILD, Duration.ofSeconds(8));
    }

    private List<Status.Problem> errors(Applied result) {
        List<Status.Problem> errors = cluster.first().fanout.status().problems().stream()
                .filter(problem -> problem.severity() == Status.Severity.ERROR)
                .toList();
        String report = result + " "
                + errors.stream()
                        .map(error -> error.kind() + ": " + error.cause())
                        .toList();
        if (!report.equals(lastReport)) {
            history.add("  " + report);
            lastReport = report;
        }
        return errors;
    }

    private void assertEqual() throws SQLException {
        Map<String, String> stored = SearchIndex.read(database);
        Map<String, String> expected = database.admin.pairs(
                "select id::text, document from (" + cluster.release().query() + ") q");
        Set<String> ids = new TreeSet<>(stored.keySet());
        ids.addAll(expected.keySet());
        ids.removeIf(id -> stored.containsKey(id) && stored.get(id).equals(expected.get(id)));
        assertThat(ids.stream().limit(2).map(id -> id + " is " + stored.get(id) + " instead of " + expected.get(id)))
                .as("%d of %d documents differ after APPLIED", ids.size(), expected.size())
                .isEmpty();
    }
}
