// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.rebuild;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.Applied;
import dev.fanout.ChildSpec;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Filter;
import dev.fanout.Outcome;
import dev.fanout.Rebuild;
import dev.fanout.Rebuild.State;
import dev.fanout.TransactionalProjection;
import dev.fanout.postgres.tests.kit.Accounts;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.postgres.tests.kit.ToldTable;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Invariant 12: a rebuilt projection equals the live one at the same point. */
@FanoutTest
@Tag("long")
class RebuildTest {

    private static final String EVENTS = """
            select t.id || ' ' || string_agg(e.version::text, ' ' order by e.version)
              from fanout.event e join fanout.entity t on t.no = e.entity_no group by t.id order by t.id""";

    private final TestDatabase database;
    private final ToldTable table = new ToldTable("told");

    RebuildTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void fresh() {
        database.reset();
        table.create(database);
    }

    private static Fanout<Connection> started(HikariDataSource pool, UnaryOperator<FanoutBuilder<Connection>> more) {
        Fanout<Connection> fanout = more.apply(Engines.on(pool, 2)).build();
        fanout.start();
        return fanout;
    }

    private ChildSpec<Connection> told(ChildSpec<Connection> child) {
        return child.of(Engines.STREAM).transactional(table).fromBeginning();
    }

    /** Counting hundreds of millions of entities takes longer than an answer may. */
    @Test
    void a_history_too_large_to_be_counted_is_rebuilt_with_an_estimated_total() throws Exception {
        try (HikariDataSource pool = database.pool(4);
                Fanout<Connection> fanout = started(pool, builder -> builder.child("told", this::told))) {
            append(fanout, 100, 1);
            awaitDrained(fanout);
            database.execute("update pg_class set reltuples = 2e7 where oid = 'fanout.entity'::regclass");
            database.execute("update pg_class set reltuples = 5e8 where oid = 'fanout.event'::regclass");

            Rebuild rebuild = fanout.rebuilds().start("told");

            assertThat(rebuild.progress().total()).isEqualTo(500_000_000);
            fanout.rebuilds().await("told", Engines.PATIENCE, progress -> {});
            assertThat(fanout.rebuilds().latest("told")).map(Rebuild::examined).contains(100L);
        }
    }

    /** Most assets have few events, and one has more than a page takes. */
    private static void append(Fanout<Connection> fanout, int events, long seed) throws Exception {
        Random random = new Random(seed);
        List<Append> batch = new ArrayList<>();
        for (int i = 0; i < events; i++) {
            String asset = random.nextInt(3) == 0 ? "busy" : "a" + random.nextInt(200);
            batch.add(Append.to("asset", asset)
                    .eventJson(random.nextInt(4) == 0 ? "note" : "asset.renamed", "{\"n\": " + i + "}"));
        }
        fanout.inTransaction(tx -> fanout.append(tx, batch));
    }

    private static void awaitDrained(Fanout<Connection> fanout) {
        await().atMost(Engines.PATIENCE).until(() -> fanout.status().isDrained());
    }

    private static Rebuild rebuilt(Fanout<Connection> fanout) {
        fanout.rebuilds().start("told");
        return ended(fanout);
    }

    private static Rebuild ended(Fanout<Connection> fanout) {
        return fanout.rebuilds().await("told", Engines.PATIENCE, progress -> {}).orElseThrow();
    }

    @Test
    void a_table_is_made_again_while_appends_go_on() throws Exception {
        try (HikariDataSource pool = database.pool(6);
                Fanout<Connection> fanout = started(pool, b -> b.child("told", this::told))) {
            append(fanout, 3_000, 1);
            awaitDrained(fanout);
            database.execute("delete from told where asset like 'a1%'");
            fanout.rebuilds().start("told");
            append(fanout, 1_000, 2);
            Rebuild end = ended(fanout);
            awaitDrained(fanout);

            assertThat(end.state()).isEqualTo(State.DONE);
            assertThat(end.total()).isEqualTo(3_000);
            assertThat(end.applied()).isBetween(3_000L, 4_000L);
            assertThat(table.contents(database)).isEqualTo(database.column(EVENTS));
            assertThat(fanout.children().list()).noneMatch(child -> child.needsRebuild());
            Accounts.assertConserved(database);
        }
    }

    /** It gets its version when it is appended, long before it is seen; by then the rebuild is over. */
    @Test
    void what_a_transaction_appended_that_was_open_when_it_began_is_not_missed() throws Exception {
        try (HikariDataSource pool = database.pool(8);
                Fanout<Connection> fanout = started(pool, b -> b.child("told", this::told));
                Connection open = database.connect()) {
            append(fanout, 500, 3);
            awaitDrained(fanout);
            open.setAutoCommit(false);
            fanout.append(open, Engines.renamed("a1"));
            fanout.append(open, Engines.renamed("new"));
            assertThat(rebuilt(fanout).state()).isEqualTo(State.DONE);
            assertThat(table.contents(database)).isEqualTo(database.column(EVENTS));
            open.commit();
            fanout.committed();
            Engines.append(fanout, "new");
            await().atMost(Engines.PATIENCE)
                    .until(() -> table.contents(database).equals(database.column(EVENTS)));
            assertThat(table.contents(database)).contains("new 1 2");
        }
    }

    /** Guards against this failure: v1 was still open when its page passed, v2 came on the next one, and the gate dropped v1. */
    @Test
    void versions_that_are_committed_between_two_pages_come_once_and_in_order() throws Exception {
        Halting halting = new Halting(60);
        try (HikariDataSource pool = database.pool(8);
                Fanout<Connection> fanout = started(
                        pool,
                        b -> b.settings(Engines.BRISK.slabRecords(50))
                                .child(
                                        "told",
                                        c -> c.of(Engines.STREAM)
                                                .transactional(halting)
                                                .fromBeginning()));
                Connection open = database.connect()) {
            Engines.append(fanout, "first");
            append(fanout, 500, 9);
            Engines.append(fanout, "last");
            awaitDrained(fanout);
            open.setAutoCommit(false);
            for (String asset : List.of("first", "last", "new")) {
                fanout.append(open, Engines.renamed(asset));
            }
            fanout.rebuilds().start("told");
            assertThat(halting.reached.await(60, TimeUnit.SECONDS)).isTrue();
            open.commit();
            for (String asset : List.of("first", "last", "new")) {
                Engines.append(fanout, asset);
            }
            halting.goOn.countDown();

            assertThat(ended(fanout).state()).isEqualTo(State.DONE);
            awaitDrained(fanout);
            assertThat(table.contents(database))
                    .isEqualTo(database.column(EVENTS))
                    .contains("first 1 2 3", "last 1 2 3", "new 1 2");
        }
    }

    /** Stops at one of the events that a rebuild tells. */
    private final class Halting implements TransactionalProjection<Connection> {
        private final CountDownLatch reached = new CountDownLatch(1);
        private final CountDownLatch goOn = new CountDownLatch(1);
        private final AtomicInteger left;

        Halting(int events) {
            left = new AtomicInteger(events);
        }

        @Override
        public Outcome apply(Event event, Connection tx) throws Exception {
            if (event.replayed() && left.decrementAndGet() == 0) {
                reached.countDown();
                goOn.await();
            }
            return table.apply(event, tx);
        }

        @Override
        public void reset(Connection tx) throws SQLException {
            table.reset(tx);
        }
    }

    @Test
    void a_child_below_a_filtered_stream_is_rebuilt_to_what_it_was() throws Exception {
        try (HikariDataSource pool = database.pool(8);
                Fanout<Connection> fanout = started(
                        pool,
                        b -> b.stream("renames", s -> s.partitions(3))
                                .child(
                                        "to-renames",
                                        c -> c.of(Engines.STREAM).filter(Filter.type("asset.*")).stream("renames"))
                                .filter("odd", event -> event.version() % 2 == 1)
                                .child(
                                        "told",
                                        c -> c.of("renames").filter("odd").transactional(table)))) {
            append(fanout, 2_000, 4);
            awaitDrained(fanout);
            List<String> live = table.contents(database);
            assertThat(live).hasSizeGreaterThan(100);
            database.execute("truncate told");
            assertThat(rebuilt(fanout).state()).isEqualTo(State.DONE);
            assertThat(table.contents(database)).isEqualTo(live);
        }
    }

    @Test
    void what_is_not_due_yet_is_not_told_early_by_a_rebuild() throws Exception {
        Duration delay = Duration.ofSeconds(2);
        try (HikariDataSource pool = database.pool(6);
                Fanout<Connection> fanout = started(pool, b -> b.child("told", c -> told(c).delay(delay)))) {
            append(fanout, 200, 5);
            awaitDrained(fanout);
            database.execute("alter table told add column at timestamptz default clock_timestamp()");
            append(fanout, 50, 6);
            rebuilt(fanout);
            awaitDrained(fanout);
            assertThat(table.contents(database)).isEqualTo(database.column(EVENTS));
            assertThat(database.number("""
                            select count(*) from told d
                              join fanout.entity t on t.id = d.asset
                              join fanout.event e on e.entity_no = t.no and e.version = d.version
                              join fanout.log l on l.event_seq = e.seq
                             where d.at < l.committed_at + interval '2 seconds'""")).isZero();
        }
    }

    /** It stands behind events of the last hour that it never waited for. */
    @Test
    void a_child_that_came_a_moment_ago_is_not_told_early_either() throws Exception {
        Duration delay = Duration.ofHours(1);
        try (HikariDataSource pool = database.pool(6);
                Fanout<Connection> fanout = started(pool, b -> b)) {
            append(fanout, 500, 8);
            awaitDrained(fanout);
            database.execute("update fanout.log set committed_at = committed_at - interval '2 hours'"
                    + " where position < 70 + 50 * partition");
            fanout.children()
                    .attach(ChildSpec.<Connection>named("told")
                            .of(Engines.STREAM)
                            .transactional(table)
                            .delay(delay));
            assertThat(rebuilt(fanout).state()).isEqualTo(State.DONE);

            assertThat(database.column("select distinct c.partition || ' at ' || c.position from fanout.cursor c"
                            + " join fanout.attachment a on a.no = c.attachment order by 1"))
                    .containsExactly("0 at 70", "1 at 120");
            assertThat(database.number("select count(*) from told")).isEqualTo(190);
            assertThat(database.number("""
                            select count(*) from told d
                              join fanout.entity t on t.id = d.asset
                              join fanout.event e on e.entity_no = t.no and e.version = d.version
                              join fanout.log l on l.event_seq = e.seq
                             where l.committed_at > clock_timestamp() - interval '1 hour'""")).isZero();
        }
    }

    @Test
    void the_child_of_a_process_that_only_appends_is_rebuilt_by_those_that_run_it() throws Exception {
        try (HikariDataSource pool = database.pool(6);
                Fanout<Connection> idle =
                        Engines.on(pool, 2).child("told", this::told).build();
                Fanout<Connection> running = started(pool, b -> b.child("told", this::told))) {
            append(running, 300, 7);
            awaitDrained(running);
            assertThat(rebuilt(idle).state()).isEqualTo(State.DONE);
            assertThat(table.contents(database)).isEqualTo(database.column(EVENTS));
            assertThat(idle.awaitApplied(
                            "told", idle.inTransaction(tx -> idle.append(tx, Engines.renamed("a1"))), Engines.PATIENCE))
                    .isEqualTo(Applied.APPLIED);
        }
    }
}
