// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.rebuild;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Inspectable;
import dev.fanout.Outcome;
import dev.fanout.Rebuild;
import dev.fanout.Rebuild.State;
import dev.fanout.Rebuilds.Option;
import dev.fanout.TransactionalProjection;
import dev.fanout.postgres.tests.kit.Accounts;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.postgres.tests.kit.ToldTable;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReentrantLock;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A transactional projection with a table for each generation, and a view for its readers. */
@FanoutTest
@Tag("long")
class TablesBesideTest {

    private static final String EVENTS = """
            select t.id || ' ' || string_agg(e.version::text, ' ' order by e.version)
              from fanout.event e join fanout.entity t on t.no = e.entity_no group by t.id order by t.id""";

    private final TestDatabase database;
    private final AtomicInteger refusals = new AtomicInteger();
    private final ReentrantLock firstTable = new ReentrantLock();
    private volatile boolean refusing;
    private HikariDataSource pool;
    private Fanout<Connection> fanout;

    TablesBesideTest(TestDatabase database) {
        this.database = database;
    }

    private final class Tables
            implements TransactionalProjection<Connection>, Inspectable<TransactionalProjection<Connection>> {

        @Override
        public Outcome apply(Event event, Connection tx) throws SQLException {
            firstTable.lock();
            try {
                return new ToldTable(table(0)).apply(event, tx);
            } finally {
                firstTable.unlock();
            }
        }

        @Override
        public TransactionalProjection<Connection> open(int generation) throws SQLException {
            if (refusing) {
                throw new SQLException("refusal " + refusals.incrementAndGet());
            }
            database.execute("create table if not exists " + table(generation)
                    + " (no bigint generated always as identity, asset text, version bigint, replayed boolean)");
            return new ToldTable(table(generation));
        }

        @Override
        public void activate(int generation) {
            database.execute("create or replace view derived.told as select * from " + table(generation));
        }

        @Override
        public void drop(int generation) {
            database.execute("drop table if exists " + table(generation));
        }

        @Override
        public Optional<List<String>> read(int generation, EntityRef entity) {
            return Optional.of(database.column(
                    "select version from " + table(generation) + " where asset = '" + entity.id() + "' order by no"));
        }
    }

    private static String table(int generation) {
        return "derived.told_" + generation;
    }

    @BeforeEach
    void fill() throws Exception {
        database.reset();
        database.execute("create schema derived");
        new ToldTable(table(0)).create(database);
        new Tables().activate(0);
        pool = database.pool(6);
        start();
        changeAll();
        changeAll();
        assertReadersHaveEachEventOnce();
    }

    private void start() {
        fanout = Engines.on(pool, 2)
                .child("told", c -> c.of(Engines.STREAM).transactional(new Tables()))
                .build();
        fanout.start();
    }

    @AfterEach
    void close() {
        fanout.close();
        pool.close();
    }

    @Test
    void the_old_table_serves_until_the_new_one_has_each_event_once_and_that_one_from_then_on() throws Exception {
        refusing = true;
        fanout.rebuilds().start("told", Option.BESIDE);
        await().atMost(Engines.PATIENCE).until(() -> refusals.get() > 4);
        changeAll();
        assertReadersHaveEachEventOnce();
        // Only the new generation reports the refusals.
        assertThat(database.column("select resource from fanout.lag"
                        + " where (last_error is not null and resource not like 'child/told@%') or parked > 0"))
                .isEmpty();

        refusing = false;
        await().atMost(Engines.PATIENCE).until(() -> {
            changeAll();
            return hasTakenOver();
        });
        assertThat(done().parked()).isZero();
        assertThat(tables()).containsExactly("told_1");
        assertReadersHaveEachEventOnce();

        fanout.close();
        start();
        changeAll();
        assertReadersHaveEachEventOnce();

        database.execute("update derived.told set version = 0");
        fanout.rebuilds().start("told");
        done();
        assertReadersHaveEachEventOnce();
        Accounts.assertConserved(database);
    }

    /** Deliveries that wait for the switch keep their connections: a copy that shared the child's never caught up under load. */
    @Test
    void the_copy_takes_over_while_the_child_holds_all_connections_that_it_may() throws Exception {
        firstTable.lock();
        try {
            changeAll();
            await().atMost(Engines.PATIENCE).until(() -> firstTable.getQueueLength() == 2);
            fanout.rebuilds().start("told", Option.BESIDE);
            await().atMost(Engines.PATIENCE).until(this::hasTakenOver);
        } finally {
            firstTable.unlock();
        }

        assertReadersHaveEachEventOnce();
        assertThat(database.column("select distinct version from derived.told_1 where not replayed"))
                .containsExactly("3");
    }

    @Test
    void a_drill_names_the_entity_whose_rows_differ_and_drops_its_table() {
        database.execute("delete from derived.told where asset = 'a3' and version = 1");
        fanout.rebuilds().start("told", Option.DRILL);

        assertThat(done().cause())
                .contains("1 of 6 entities differ from their history: " + EntityRef.of("asset", "a3"));
        assertThat(tables()).containsExactly("told_0");
        assertThat(fanout.status().children()).allMatch(child -> child.needsRebuild());
    }

    private boolean hasTakenOver() {
        return fanout.rebuilds().latest("told").orElseThrow().state() != State.FILLING;
    }

    private void changeAll() throws Exception {
        for (int i = 0; i < 6; i++) {
            Engines.append(fanout, "a" + i);
        }
    }

    private void assertReadersHaveEachEventOnce() {
        Drained.await(fanout, Engines.PATIENCE);
        assertThat(new ToldTable("derived.told").contents(database)).isEqualTo(database.column(EVENTS));
    }

    private List<String> tables() {
        return database.column("select tablename from pg_tables where schemaname = 'derived'");
    }

    private Rebuild done() {
        Rebuild end = fanout.rebuilds()
                .await("told", Engines.PATIENCE, progress -> {})
                .orElseThrow();
        assertThat(end.state()).isEqualTo(State.DONE);
        return end;
    }
}
