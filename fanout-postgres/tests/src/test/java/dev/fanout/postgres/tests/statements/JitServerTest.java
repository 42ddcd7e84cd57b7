// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.statements;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Fanout;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Queue;
import dev.fanout.Rebuilds.Option;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.Leases;
import dev.fanout.internal.store.Retention;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.store.StreamPartition;
import dev.fanout.postgres.rollup.Contribution;
import dev.fanout.postgres.rollup.Rollup;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.postgres.tests.kit.InstalledPostgres;
import dev.fanout.postgres.tests.kit.Shop;
import dev.fanout.testkit.EmbeddedPostgres;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Runs the plan tests and a workload on the distribution's PostgreSQL, which has a JIT compiler and default cost settings. */
@Tag("long")
class JitServerTest {

    private static final String COMPILED = "select left(query, 200) from pg_stat_statements where jit_functions > 0"
            + " and dbid = (select oid from pg_database where datname = current_database())";

    private static EmbeddedPostgres server;

    @BeforeAll
    static void start() {
        server = InstalledPostgres.builder()
                .set("shared_preload_libraries", "pg_stat_statements")
                .set("pg_stat_statements.track", "all")
                .set("autovacuum", "off")
                .start();
    }

    @AfterAll
    static void stop() {
        if (server != null) {
            server.close();
        }
    }

    @Test
    void the_check_detects_a_compiled_query() {
        try (TestDatabase database = server.createDatabase()) {
            watch(database);
            database.number("select count(*) from generate_series(1, 100000000) n where now() is null");

            assertThat(database.column(COMPILED)).singleElement().asString().contains("generate_series");
        }
    }

    /** Vacuum leaves the index at its size, and the planner then charges a probe for a large share of its pages. */
    @Test
    void views_stay_cheap_after_a_large_backlog_was_published() {
        try (TestDatabase database = server.createDatabase()) {
            Statistics.EMPTY.prepare(database);
            database.execute("""
                    insert into fanout.outbox (id, event_seq, lane, stream, partition)
                    select n, n, 0, 1, 0 from generate_series(1, 300000) n;
                    delete from fanout.outbox where id <= 299997
                    """);
            database.execute("vacuum analyze");

            StablePlansTest.assertViewsAreCheap(database);
        }
    }

    @TestFactory
    Stream<DynamicTest> what_every_item_goes_through_uses_indexes() throws Exception {
        TestDatabase database = server.createDatabase();
        return new StatementFilesTest()
                .what_every_item_goes_through_scans_no_table_that_was_empty_when_it_was_planned(database)
                .onClose(database::close);
    }

    @ParameterizedTest
    @EnumSource
    void views_and_maintenance_compile_nothing(Statistics statistics) throws Exception {
        try (TestDatabase database = server.createDatabase()) {
            statistics.prepare(database);
            StatementFilesTest.planEveryStatement(database);
            watch(database);

            StablePlansTest.assertViewsAreCheap(database);
            StablePlansTest.assertBatchesUseIndexes(database);
            selectFromViews(database);
            try (HikariDataSource pool = database.pool(1);
                    Shop shop = Shop.on(pool);
                    Fanout<Connection> fanout = Engines.on(pool, 4).build()) {
                Storage.of(shop.store()).leases().survey();
                fanout.status();
                database.execute("update fanout.attachment set drop_behind = true");
                assertThat(removeOldRecords(shop)).isEqualTo(statistics.isFilled() ? Statistics.RECORDS - 1 : 0);

                // Versions 3 and 4 of each entity are still in queues.
                database.execute("delete from fanout.outbox; delete from fanout.tenant_log");
                assertThat(fanout.rebuilds().pruneHistory(Duration.ofDays(1), true))
                        .isEqualTo(statistics.isFilled() ? Statistics.RECORDS / 2 : 0);
            }

            assertThat(database.column(COMPILED)).isEmpty();
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"EMPTY", "EMPTY_AND_ANALYZED"})
    void a_running_engine_compiles_nothing_before_or_after_analyze(Statistics statistics) throws Exception {
        Rollup rollup = Rollup.named("stock", event -> Contribution.to("all", 1));
        try (TestDatabase database = server.createDatabase()) {
            statistics.prepare(database);
            watch(database);
            try (HikariDataSource pool = database.pool(4);
                    Fanout<Connection> fanout = Engines.on(pool, 4)
                            .child(
                                    "search",
                                    child -> child.of(Engines.STREAM)
                                            .projection(
                                                    event -> event.entity().id().equals("0")
                                                            ? Outcome.park("invalid")
                                                            : Outcome.applied()))
                            .child(
                                    "reminders",
                                    child -> child.of(Engines.STREAM)
                                            .delay(Duration.ofMillis(100))
                                            .projection(event -> Outcome.applied()))
                            .child("stock", child -> child.of(Engines.STREAM).transactional(rollup))
                            .stream("copies", stream -> stream.partitions(2))
                            .child("copy", child -> child.of(Engines.STREAM).stream("copies"))
                            .child("reviews", child -> child.of(Engines.STREAM).queue())
                            .build()) {
                fanout.queue("reviews").register(InstanceSpec.of("all"));
                fanout.start();

                useEveryFeature(fanout, rollup, database);
                database.execute("analyze");
                useEveryFeature(fanout, rollup, database);

                fanout.queue("reviews").remove("all");
                fanout.children().detach("search");
                fanout.restored();
            }

            assertThat(database.column(COMPILED)).isEmpty();
        }
    }

    private static void useEveryFeature(Fanout<Connection> fanout, Rollup rollup, TestDatabase database)
            throws Exception {
        fanout.inTransaction(tx -> fanout.append(
                tx,
                IntStream.range(0, 500).mapToObj(n -> Engines.renamed("" + n)).toList()));
        Engines.append(fanout, "1");
        await().atMost(Engines.PATIENCE)
                .until(() -> database.number("select sum(behind)::bigint from fanout.lag") == 0
                        && database.number("select sum(pending)::bigint from fanout.audit") == 0);
        assertThat(fanout.inTransaction(tx -> rollup.total(tx, "all"))
                        .orElseThrow()
                        .count())
                .isEqualTo(500);

        assertThat(fanout.children().parked("search")).hasSize(1);
        fanout.children().requeue("search");

        Queue queue = fanout.queue("reviews");
        List<Queue.Item> items = queue.claim(1, Duration.ofMinutes(1));
        assertThat(queue.acknowledge(items).done()).hasSize(1);
        queue.fail(queue.claim(1, Duration.ofMinutes(1)), "invalid");
        queue.requeue("all");
        assertThat(queue.dead("all", 10)).isEmpty();
        assertThat(queue.depths(10)).hasSize(1);
        assertThat(queue.instances(10)).hasSize(1);

        fanout.rebuilds().start("stock", Option.SIDE_EFFECTS);
        selectFromViews(database);
        assertThat(fanout.rebuilds().await("stock", Engines.PATIENCE, progress -> {}))
                .isPresent();
        fanout.status();
        fanout.children().list();
    }

    private static long removeOldRecords(Shop shop) {
        Leases leases = Storage.of(shop.store()).leases();
        Lease lease = leases.take("lane/0", 0, leases.join("node", Duration.ofMinutes(1), Set.of()))
                .orElseThrow();
        Retention retention = Storage.of(shop.store()).retention();
        Instant now = retention.now();
        long removed = 0;
        Retention.Batch batch = new Retention.Batch(0, 0);
        do {
            batch = retention.remove(lease, new StreamPartition(1, 0), batch.next(), now, 10_000);
            removed += batch.records();
        } while (batch.records() > 0);
        return removed;
    }

    /** Reads the first rows only, without a LIMIT that would lower the estimate. In full, tenant_work joins the outbox to 60 children. */
    private static void selectFromViews(TestDatabase database) throws Exception {
        try (Connection connection = database.connect();
                Statement statement = connection.createStatement()) {
            statement.setMaxRows(100);
            for (String view : StablePlansTest.views(database)) {
                statement.execute("select * from fanout." + view
                        + (view.equals("tenant_work") ? " where child in ('child1', 'reviews')" : ""));
            }
        }
    }

    private static void watch(TestDatabase database) {
        database.execute("create extension pg_stat_statements");
        database.column(
                "select pg_stat_statements_reset(0, oid, 0)::text from pg_database where datname = current_database()");
    }
}
