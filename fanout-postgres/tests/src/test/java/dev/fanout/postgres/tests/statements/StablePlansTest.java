// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.statements;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.rollup.Contribution;
import dev.fanout.postgres.rollup.Rollup;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.postgres.tests.kit.Shop;
import dev.fanout.testkit.Events;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks what can be checked without a JIT compiler: estimated costs, plans and settings. */
@FanoutTest
@Tag("long")
class StablePlansTest {

    /** A tenth of the default jit_above_cost, which leaves room for larger tables than these. */
    private static final double HIGHEST_COST = 10_000;

    private static final Pattern TOTAL_COST = Pattern.compile("cost=[\\d.]+\\.\\.([\\d.]+)");

    private static final String SETTINGS =
            "select string_agg(name || '=' || setting, ' ' order by name) from pg_settings"
                    + " where name ~ '^(enable_|jit$|plan_cache_mode)'";

    private final TestDatabase database;

    StablePlansTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void reset() {
        database.reset();
    }

    @Test
    void no_view_of_a_new_database_is_estimated_near_the_jit_threshold() {
        Statistics.EMPTY.prepare(database);
        assertViewsAreCheap(database);
    }

    @Test
    void large_tables_get_cheap_views_and_linear_retention_before_and_after_analyze() throws SQLException {
        Statistics.FILLED_AND_NEVER_ANALYZED.prepare(database);
        assertViewsAreCheap(database);
        assertBatchesUseIndexes(database);

        database.execute("analyze");
        assertViewsAreCheap(database);
        assertBatchesUseIndexes(database);
    }

    @Test
    void plans_cached_for_empty_tables_use_indexes() throws SQLException {
        Statistics.EMPTY_AND_ANALYZED.prepare(database);
        assertBatchesUseIndexes(database);
    }

    @Test
    void a_statement_without_settings_of_its_own_runs_with_jit_off() {
        try (Shop shop = Shop.on(database.dataSource())) {
            database.execute("alter table fanout.node add column jit text default current_setting('jit')");
            Storage.of(shop.store()).leases().join("node", Duration.ofSeconds(10), Set.of());

            assertThat(database.text("show jit")).isEqualTo("on");
            assertThat(database.text("select jit from fanout.node")).isEqualTo("off");
        }
    }

    @Test
    void the_applications_transaction_scans_no_table_that_was_analyzed_empty_and_keeps_its_settings()
            throws SQLException {
        Statistics.EMPTY_AND_ANALYZED.prepare(database);
        Rollup rollup = Rollup.named("stock", event -> Contribution.to("all", 1));
        try (Fanout<Connection> fanout = Engines.on(database.dataSource(), 4).build();
                Connection tx = database.connect()) {
            tx.setAutoCommit(false);
            text(tx, "select set_config('enable_bitmapscan', 'off', true)");
            String before = text(tx, SETTINGS);

            fanout.append(tx, Engines.renamed("a"));
            fanout.append(tx, Engines.renamed("a").expecting(1));
            Append keyed = Engines.renamed("a").key("key");
            fanout.append(tx, keyed);
            fanout.append(tx, keyed);
            fanout.append(tx, List.of(Engines.renamed("a"), Engines.renamed("b")));
            fanout.append(
                    tx,
                    IntStream.range(0, 8) // over 1 MiB, so it takes the statement for large batches
                            .mapToObj(i -> Append.to("asset", "large-" + i).event("asset.renamed", "x".repeat(200_000)))
                            .toList());
            assertThat(fanout.find(tx, "asset", "a")).isPresent();
            rollup.apply(Events.of(EntityRef.of("asset", "a"), 1, "asset.renamed", null), tx);
            assertThat(rollup.total(tx, "all")).isPresent();
            rollup.reset(tx);

            assertThat(text(tx, SETTINGS)).isEqualTo(before);
            assertThat(text(
                            tx,
                            "select coalesce(string_agg(relname, ' '), '') from pg_stat_xact_user_tables"
                                    + " where seq_scan > 0 and relname ~ '^(entity|event|outbox|rollup_.*)$'"))
                    .as("tables scanned sequentially")
                    .isEmpty();
        }
    }

    static List<String> views(TestDatabase database) {
        List<String> views = database.column("select viewname::text from pg_views where schemaname = 'fanout'");
        assertThat(views).contains("lag", "divergence", "tenant_work", "rollup_total");
        return views;
    }

    static void assertViewsAreCheap(TestDatabase database) {
        SoftAssertions all = new SoftAssertions();
        for (String view : views(database)) {
            Matcher cost = TOTAL_COST.matcher(
                    database.column("explain select * from fanout." + view).get(0));
            assertThat(cost.find()).isTrue();
            all.assertThat(Double.parseDouble(cost.group(1))).as(view).isLessThan(HIGHEST_COST);
        }
        all.assertAll();
    }

    /** A join condition that is not an index condition means that each batch reads a whole table or partition. */
    static void assertBatchesUseIndexes(TestDatabase database) throws SQLException {
        SoftAssertions all = new SoftAssertions();
        for (String name : List.of(
                "log/remove-records",
                "log/prune-delivered",
                "rebuild/prune-history",
                "rebuild/find-prunable",
                "rebuild/expire-history",
                "rebuild/read-entity-history",
                "topology/sweep-items",
                "topology/sweep-held",
                "topology/sweep-delivered",
                "topology/sweep-instances",
                "log/read-log",
                "log/read-due-log",
                "rebuild/read-versions",
                "rebuild/read-last-seq",
                "rebuild/list-event-keys",
                "rebuild/filter-tenant-partition",
                "rebuild/read-events-by-seq",
                "rebuild/expect-order",
                "cursor/read-requests",
                "queue/read-depths",
                "queue/count-depths",
                "cursor/count-parked",
                "topology/list-applied-versions",
                "cursor/search-parked",
                "cursor/add-undecided",
                "cursor/block-entities")) {
            all.assertThat(StatementFilesTest.genericPlan(database, name))
                    .as(name)
                    .doesNotContainPattern("(Join Filter|Hash Cond|Merge Cond): .* = ");
        }
        all.assertAll();
    }

    private static String text(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(sql)) {
            row.next();
            return row.getString(1);
        }
    }
}
