// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.fuzz;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.documents.fuzz.LookupChecker.Result;
import dev.fanout.documents.fuzz.LookupChecker.WrongLookupException;
import dev.fanout.documents.internal.derive.LookupDeriver;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Checks the derived lookups of random queries. Each major version of PostgreSQL gets other seeds.
 * {@code -Dfanout.queries=750} runs more, and {@code -Dfanout.seed=N -Dfanout.queries=1} repeats one.
 */
@FanoutTest
@Tag("long")
class GeneratedQueriesTest {

    @Test
    void derived_lookups_find_every_changed_document(TestDatabase database) throws SQLException {
        int queries = Integer.getInteger("fanout.queries", QueryGenerator.productions());
        long version = database.number("select current_setting('server_version_num')::int / 10000");
        long first = Long.getLong("fanout.seed", version * 100_000);
        List<Result> results = new ArrayList<>();
        List<String> failures = new ArrayList<>();
        List<String> skipped = new ArrayList<>();

        try (LookupChecker checker = new LookupChecker(database)) {
            for (long seed = first; results.size() + failures.size() < queries; seed++) {
                GeneratedQuery query = QueryGenerator.generate(seed);
                try {
                    results.add(checker.check(query, LookupDeriver::derive));
                } catch (LookupChecker.FailingViewException e) {
                    skipped.add(query + e.getMessage());
                    assertThat(skipped).as("views that fail by themselves").hasSizeLessThan(3 + queries / 20);
                } catch (WrongLookupException | SQLException | RuntimeException e) {
                    failures.add(query.toString() + e);
                    System.out.println(query.toString() + e + "\n");
                }
            }
        }

        long derived = results.stream().filter(Result::derived).count();
        int changed = results.stream().mapToInt(Result::changed).sum();
        int unchanged = results.stream().mapToInt(Result::unchanged).sum();
        int spared = results.stream().mapToInt(Result::spared).sum();
        System.out.printf(
                "PostgreSQL %d: %d queries, %d fully derived, %d failed, %d more skipped;"
                        + " %d changed documents found, %d of %d unchanged ones not selected%n",
                version, queries, derived, failures.size(), skipped.size(), changed, spared, unchanged);
        assertThat(failures).isEmpty();
        if (queries >= QueryGenerator.productions()) {
            assertThat(derived).as("fully derived queries").isGreaterThan(queries / 2);
            assertThat(changed).as("changed documents").isGreaterThan(10 * queries);
            assertThat(spared).as("unchanged documents that no lookup selected").isGreaterThan(unchanged / 2);
        }
    }
}
