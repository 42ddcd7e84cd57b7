// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.retention;

import static dev.fanout.postgres.tests.retention.HistoryPolicyScenarios.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Fanout;
import dev.fanout.HistoryPolicy;
import dev.fanout.InstanceSpec;
import dev.fanout.Settings;
import dev.fanout.Status;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that pruning and the status cost the same in a larger database, and that a resumed scan misses no event. */
@FanoutTest
@Tag("long")
class OldHistoryCostTest {

    private static final HistoryPolicy WEEK = HistoryPolicy.window(Duration.ofDays(7));
    private static final String ROWS = "seq_tup_read + idx_tup_fetch";
    private static final String BUFFERS = "heap_blks_hit + heap_blks_read + idx_blks_hit + idx_blks_read";
    private static final String GENERATED = "fanout-unordered-";

    private final TestDatabase database;

    OldHistoryCostTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void createStreams() {
        database.reset();
        withEngine(node -> node.queue("jobs").register(InstanceSpec.of("default", "mail")));
        for (String table : List.of("log", "queue_delivered", "queue_item")) {
            database.execute("alter table fanout." + table + " set (autovacuum_enabled = off)");
        }
    }

    @Test
    void a_start_later_passes_and_a_takeover_do_not_read_the_kept_history_again() {
        add("parked", 1, "week");
        park("parked");
        for (int size : List.of(3_000, 12_000)) {
            add("kept", size, "all");
            add("newest", size / 4, "latest");
            withNode(node -> awaitStoredPass());

            long rows = cost(
                    ROWS,
                    "event",
                    () -> withEngine(second -> {
                        withNode(first -> {
                            awaitPass();
                            awaitPass();
                            second.start();
                        });
                        awaitPass();
                    }));

            assertThat(rows).as("rows read after %d more events", size).isLessThan(2_000);
        }
        database.execute("delete from fanout.parked_event");
        withNode(node -> awaitEvents("parked", 0));
    }

    @Test
    void a_changed_policy_and_a_restore_prune_behind_the_stored_scans() {
        add("gone", 1, "week");
        add("newest", 1, "latest");
        add("kept", 1, "all");
        long freeSeq = database.number("select min(seq) from fanout.event");
        withNode(node -> {
            awaitStoredPass();
            node.rebuilds().setHistoryPolicy("latest", WEEK);
            awaitEvents("newest", 0);
            node.rebuilds().setHistoryPolicy("all", WEEK);
            awaitEvents("kept", 0);

            database.execute(insert("restored", 1, "week", String.valueOf(freeSeq)));
            node.restored();
            awaitEvents("restored", 0);
        });
    }

    @Test
    void an_event_that_commits_behind_the_scan_is_pruned() throws SQLException {
        try (Connection open = database.connect();
                Statement statement = open.createStatement()) {
            open.setAutoCommit(false);
            statement.execute(insert("late", 1, "week", "null"));
            withNode(node -> {
                awaitPass();
                awaitPass();
            });
            open.commit();
        }
        withNode(node -> awaitEvents("late", 0));
    }

    @Test
    void an_event_goes_once_its_successor_on_a_kept_route_is_no_longer_parked() {
        add("changed", 1, "latest");
        withNode(node -> awaitStoredPass());
        database.execute("""
                insert into fanout.event (entity_no, version, id, size, deleted, type, streams, payload)
                select no, 2, gen_random_uuid(), 2, false, 'saved', array(select no from fanout.stream where name in ('all', 'latest')), '{}'
                  from fanout.entity where type = 'changed'""");
        park("changed");
        withNode(node -> awaitStoredPass());
        awaitEvents("changed", 2);

        database.execute("delete from fanout.parked_event");
        withNode(node -> awaitEvents("changed", 1));
    }

    @Test
    void deleting_entities_costs_the_same_beside_a_larger_queue() {
        add("queued", 1, "all");
        long small = buffersToDeleteEntities(1, 2_000);
        assertThat(buffersToDeleteEntities(2_001, 20_000)).isLessThan(small * 3 / 2);
    }

    private long buffersToDeleteEntities(int firstItem, int lastItem) {
        deliver("queued", firstItem, lastItem);
        database.execute(
                "insert into fanout.queue_item (instance, entity_no, version, tenant)"
                        + " select instance, entity_no, version, tenant from fanout.queue_delivered where version >= ?",
                firstItem);
        add(GENERATED, 600, "week");
        add("last", 1, "other");
        return cost(BUFFERS, "queue_(delivered|item)", () -> withNode(node -> awaitEntities(0)));
    }

    @Test
    void an_entity_waits_for_a_missing_index_and_for_rows_that_refer_to_it() {
        database.execute("drop index fanout.queue_delivered_reference");
        add(GENERATED, 1, "week");
        deliver(GENERATED, 1, 1);
        add(GENERATED, 1, "week");
        add("last", 1, "other");
        withNode(node -> {
            awaitEvents(GENERATED, 0);
            awaitEntities(2);
            String remedy = node.status().problems().stream()
                    .filter(problem -> problem.kind().equals("history_not_pruned"))
                    .findFirst()
                    .orElseThrow()
                    .remedy();
            List.of(remedy.substring(remedy.indexOf("drop index")).split(";", -1))
                    .forEach(database::execute);
            awaitEntities(1);
            assertThat(node.status().problems())
                    .extracting(Status.Problem::kind)
                    .doesNotContain("history_not_pruned");

            database.execute("delete from fanout.queue_delivered");
            awaitEntities(0);
        });
    }

    @Test
    void the_status_skips_expired_records_and_still_finds_an_emptied_table() {
        add("kept", 1, "all");
        database.execute("insert into fanout.log select streams[1], 0, n, seq, now()"
                + " from fanout.event, generate_series(0, 60000) n");
        long few = buffersOfStatus(5_000);
        assertThat(buffersOfStatus(50_000)).isLessThan(few * 3 / 2);

        withEngine(node -> {
            database.execute("update fanout.log set event_seq = 0 where position = 50000");
            assertThat(node.status().problems())
                    .extracting(Status.Problem::kind)
                    .contains("tables_emptied");
        });
    }

    private long buffersOfStatus(int expired) {
        database.execute("delete from fanout.log where position < ?", expired);
        return cost(
                "idx_blks_hit + idx_blks_read",
                "log",
                () -> withEngine(node -> assertThat(node.status().waiting()).isZero()));
    }

    private long cost(String counter, String tables, Runnable work) {
        long before = statistics(counter, tables);
        work.run();
        return statistics(counter, tables) - before;
    }

    /** Waits for the other sessions, which report their statistics when they end. */
    private long statistics(String counter, String tables) {
        eventually(() -> assertThat(database.backends()).isEmpty());
        return database.number(
                "select sum(" + counter + ")::bigint from pg_statio_user_tables"
                        + " join pg_stat_user_tables using (relid, relname) where relname similar to ?",
                tables);
    }

    private void withNode(Consumer<Fanout<Connection>> work) {
        withEngine(node -> {
            node.start();
            work.accept(node);
        });
    }

    private void withEngine(Consumer<Fanout<Connection>> work) {
        try (HikariDataSource pool = database.pool(4);
                Fanout<Connection> node = engine(pool)) {
            work.accept(node);
        }
    }

    private static Fanout<Connection> engine(DataSource pool) {
        return Fanout.builder(PostgresStore.of(pool))
                .settings(Settings.defaults()
                        .reconcileInterval(Duration.ofMillis(5))
                        .leaseLength(Duration.ofSeconds(60)))
                .stream("all", s -> s.history(HistoryPolicy.all()))
                .stream("other", s -> s.history(HistoryPolicy.all()))
                .stream("week", s -> s.history(WEEK))
                .stream("latest", s -> s.history(HistoryPolicy.latest()))
                .child("jobs", c -> c.of("latest").queue())
                .build();
    }

    private void awaitPass() {
        database.execute(insert("marker", 1, "week", "null") + ";" + insert("last", 1, "other", "null"));
        awaitEvents("marker", 0);
    }

    private void awaitStoredPass() {
        awaitPass();
        eventually(() -> assertThat(database.number(
                        "select count(*) from fanout.history_scan where seq < (select max(seq) from fanout.event)"
                                + " and not route && array(select no from fanout.stream where history = 'all')"))
                .isZero());
    }

    /** Counts by probes, because the test's own reads show in the statistics. */
    private void awaitEvents(String type, long count) {
        eventually(() -> assertThat(database.number(
                        "select count(*) from fanout.entity n, lateral (select from fanout.event v"
                                + " where v.entity_no = n.no and v.version in (1, 2) offset 0) v where n.type = ?",
                        type))
                .isEqualTo(count));
    }

    private void awaitEntities(long count) {
        eventually(() -> assertThat(database.number("select count(*) from fanout.entity where type = ?", GENERATED))
                .isEqualTo(count));
    }

    /** Parks the newest event of an entity type. */
    private void park(String type) {
        database.execute("""
                insert into fanout.parked_event (entity_no, version, position, committed_at, attachment, partition)
                select n.no, v.version, 0, now(), a.no, 0 from fanout.attachment a, fanout.entity n, fanout.event v
                 where v.entity_no = n.no and n.type = ? order by v.seq desc limit 1""", type);
    }

    private void deliver(String type, int from, int to) {
        database.execute("""
                insert into fanout.queue_delivered
                select i.no, n.no, v, v, a.stream, 0, n.tenant
                  from fanout.attachment a, fanout.queue_instance i, fanout.entity n, generate_series(?, ?) v
                 where n.type = ?""", from, to, type);
    }

    private void add(String type, int count, String stream) {
        database.execute(insert(type, count, stream, "null"));
    }

    /** Returns the SQL for new entities, each with a month-old event that has left the log. */
    private static String insert(String type, int count, String stream, String seq) {
        return """
                with n as (insert into fanout.entity (version, deleted, tenant, type, id)
                           select 1, false, 'default', '%1$s', '%1$s' || gen_random_uuid() from generate_series(1, %2$d) returning no)
                insert into fanout.event (seq, entity_no, version, occurred_at, id, size, deleted, type, streams, payload)
                overriding system value
                select coalesce(%4$s, nextval('fanout.event_seq_seq')), no, 1, now() - interval '30 days', gen_random_uuid(), 2, false,
                       'saved', array(select no from fanout.stream where name = '%3$s'), '{}' from n""".formatted(type, count, stream, seq);
    }
}
