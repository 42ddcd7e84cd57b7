// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.rollup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.Append;
import dev.fanout.Appended;
import dev.fanout.Applied;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Rebuild;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.internal.jdbc.SchemaName;
import dev.fanout.postgres.internal.jdbc.Statements;
import dev.fanout.postgres.rollup.internal.Changes;
import dev.fanout.postgres.rollup.internal.Changes.Group;
import dev.fanout.postgres.rollup.internal.Share;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.postgres.tests.kit.Shop;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.Events;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.math.BigDecimal;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A rollup on the tables that it has. */
@FanoutTest
@Tag("long")
class RollupTest {

    private static final int HISTORIES = Integer.getInteger("fanout.histories", 150);

    private final TestDatabase database;

    RollupTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void fresh() {
        database.reset();
        Shop.on(database.dataSource()).close();
    }

    /** Half of the slabs are rolled back first, as a delivery is whose step is refused. */
    @Test
    void however_badly_a_history_is_told_the_rows_are_those_of_a_naive_sum() throws SQLException {
        try (Connection tx = transaction()) {
            for (int seed = 0; seed < HISTORIES; seed++) {
                Telling telling = new Telling(seed);
                Rollup rollup = Rollup.named("r" + seed, telling::of);
                for (List<Event> slab : telling.slabs()) {
                    if (telling.coin()) {
                        rollup.apply(slab, tx);
                        tx.rollback();
                    }
                    rollup.apply(slab, tx);
                    tx.commit();
                }
                assertThat(stored("r" + seed, tx)).as("seed %s", seed).isEqualTo(telling.totals());
            }
        }
    }

    @Test
    void a_rollup_that_was_emptied_is_filled_again_from_history_and_touches_no_other() throws SQLException {
        Telling telling = new Telling(7);
        try (Connection tx = transaction()) {
            List<Rollup> both = List.of(Rollup.named("one", telling::of), Rollup.named("other", telling::of));
            for (Rollup rollup : both) {
                for (List<Event> slab : telling.slabs()) {
                    rollup.apply(slab, tx);
                }
            }
            both.get(0).reset(tx);
            assertThat(stored("one", tx)).isEmpty();
            assertThat(stored("other", tx)).isEqualTo(telling.totals());

            for (List<Event> slab : telling.slabs()) {
                both.get(0).apply(slab, tx);
            }
            assertThat(stored("one", tx)).isEqualTo(telling.totals());
        }
    }

    /** With locks on groups, the second partition would wait for the first, and the first for it: each meets both groups. */
    @Test
    void partitions_that_meet_in_the_same_groups_wait_for_nobody() throws SQLException {
        Rollup rollup = Rollup.named("stock", event -> Contribution.to(event.type(), event.version()));
        try (Connection one = transaction();
                Connection other = transaction()) {
            impatient(one);
            impatient(other);
            rollup.apply(Events.of(part("a"), 1, "hot", null), one);
            rollup.apply(Events.of(part("b"), 1, "warm", null), other);
            rollup.apply(Events.of(part("c"), 1, "warm", null), one);
            rollup.apply(Events.of(part("d"), 1, "hot", null), other);
            one.commit();
            other.commit();

            assertThat(rollup.total(one, "hot"))
                    .hasValueSatisfying(total -> assertThat(total.count()).isEqualTo(2));
            assertThat(rollup.total(one, "warm"))
                    .hasValueSatisfying(total -> assertThat(total.count()).isEqualTo(2));
        }
    }

    /** Which leases exclude. Should it be all the same, it is an error and no wrong total. */
    @Test
    void of_two_writers_that_begin_with_one_entity_the_second_fails() throws SQLException {
        Rollup rollup = Rollup.named("stock", event -> Contribution.to("hot"));
        try (Connection one = transaction();
                Connection other = transaction()) {
            impatient(other);
            rollup.apply(Events.of(part("a"), 1, "part.changed", null), one);
            assertThatThrownBy(() -> rollup.apply(Events.of(part("a"), 2, "part.changed", null), other))
                    .isInstanceOf(SQLException.class);
            one.commit();
            other.rollback();
            rollup.apply(Events.of(part("a"), 2, "part.changed", null), other);
            other.commit();

            assertThat(rollup.total(one, "hot"))
                    .hasValueSatisfying(total -> assertThat(total.count()).isEqualTo(1));
        }
    }

    /** Each of the others has put its row in place of the one before, and none is in the way of the third. */
    @Test
    void one_that_is_late_by_two_fails_too() throws SQLException {
        Rollup rollup = Rollup.named("stock", event -> Contribution.to(event.type()));
        RollupTables tables = new RollupTables("stock", new Statements(new SchemaName("fanout")));
        try (Connection others = transaction();
                Connection late = transaction()) {
            rollup.apply(Events.of(part("a"), 1, "hamburg", null), others);
            others.commit();
            SortedMap<EntityRef, Share> second = Changes.newest(
                    List.of(Events.of(part("a"), 2, "bremen", null)), event -> Contribution.to(event.type()));
            Map<EntityRef, Share> read = tables.readShares(second.keySet(), late);
            for (long version = 3; version < 5; version++) {
                rollup.apply(Events.of(part("a"), version, "hamburg", null), others);
                others.commit();
            }
            assertThatThrownBy(() -> tables.write(Changes.between(second, read), read, late))
                    .isInstanceOf(SQLException.class)
                    .hasMessageContaining("another transaction");
            late.rollback();
            assertThat(rollup.total(others, "bremen")).isEmpty();
        }
    }

    @Test
    void an_engine_of_four_partitions_keeps_totals_of_entities_that_move_and_go() throws Exception {
        Rollup stock = Rollup.named("stock", RollupTest::said);
        try (Fanout<Connection> fanout = stocked(stock)) {
            fanout.start();
            say(fanout, "hamburg 10", 0, 100);
            say(fanout, "bremen 7", 50, 100);
            Appended gone = fanout.inTransaction(
                    tx -> fanout.append(tx, Append.to("part", "p0").deleted()));
            Drained.await(fanout, Engines.PATIENCE);

            assertThat(fanout.awaitApplied("stock", gone, Engines.PATIENCE)).isEqualTo(Applied.APPLIED);
            try (Connection connection = database.connect()) {
                assertThat(stock.total(connection, "hamburg")).contains(total(49, 490, 10, 10));
                assertThat(stock.total(connection, "bremen")).contains(total(50, 350, 7, 7));
                assertThat(stock.total(connection, "berlin")).isEmpty();
            }
        }
    }

    @Test
    void a_rollup_that_is_rebuilt_while_appends_go_on_has_the_totals_of_its_parts() throws Exception {
        CountDownLatch appended = new CountDownLatch(1);
        Rollup stock = Rollup.named("stock", event -> {
            if (event.replayed()) {
                hold(appended);
            }
            return said(event);
        });
        try (Fanout<Connection> fanout = stocked(stock);
                Connection connection = database.connect()) {
            fanout.start();
            say(fanout, "hamburg 10", 0, 100);
            say(fanout, "bremen 7", 50, 100);
            Drained.await(fanout, Engines.PATIENCE);
            database.execute("update fanout.rollup_part set amount = amount + 1");

            fanout.rebuilds().start("stock");
            say(fanout, "berlin 3", 30, 70);
            say(fanout, "hamburg 2", 95, 110);
            fanout.inTransaction(tx -> fanout.append(tx, Append.to("part", "p0").deleted()));
            appended.countDown();
            Rebuild end = fanout.rebuilds()
                    .await("stock", Engines.PATIENCE, progress -> {})
                    .orElseThrow();
            Drained.await(fanout, Engines.PATIENCE);

            assertThat(end.state()).isEqualTo(Rebuild.State.DONE);
            assertThat(stored("stock", connection))
                    .isEqualTo(Map.of(
                            group("hamburg"), total(44, 320, 2, 10),
                            group("bremen"), total(25, 175, 7, 7),
                            group("berlin"), total(40, 120, 3, 3)));
        }
    }

    private Fanout<Connection> stocked(Rollup stock) {
        return Fanout.builder(PostgresStore.of(database.pool(6))).settings(Engines.BRISK).stream(
                        "parts", stream -> stream.entities("part").partitions(4))
                .child("stock", child -> child.of("parts").transactional(stock))
                .build();
    }

    private static Contribution said(Event event) {
        String[] said = event.payload().as(String.class).split(" ", -1);
        return Contribution.to(said[0], Long.parseLong(said[1]));
    }

    private static void hold(CountDownLatch latch) {
        try {
            latch.await();
        } catch (InterruptedException closing) {
            Thread.currentThread().interrupt();
        }
    }

    private static Group group(String name) {
        return new Group(EntityRef.DEFAULT_TENANT, name);
    }

    private static void say(Fanout<Connection> fanout, String what, int from, int to) throws Exception {
        List<Append> appends = IntStream.range(from, to)
                .mapToObj(i -> Append.to("part", "p" + i).event("part.stored", what))
                .toList();
        fanout.inTransaction(tx -> fanout.append(tx, appends));
    }

    private static Total total(long count, long sum, long lowest, long highest) {
        return new Total(count, BigDecimal.valueOf(sum), BigDecimal.valueOf(lowest), BigDecimal.valueOf(highest));
    }

    private static EntityRef part(String id) {
        return EntityRef.of("part", id);
    }

    private Connection transaction() throws SQLException {
        Connection connection = database.connect();
        connection.setAutoCommit(false);
        return connection;
    }

    private static void impatient(Connection connection) throws SQLException {
        connection.createStatement().execute("set lock_timeout = '200ms'");
        connection.commit();
    }

    private static Map<Group, Total> stored(String rollup, Connection tx) throws SQLException {
        Map<Group, Total> totals = new TreeMap<>();
        try (PreparedStatement read = tx.prepareStatement("select * from fanout.rollup_total where rollup = ?")) {
            read.setString(1, rollup);
            try (ResultSet rows = read.executeQuery()) {
                while (rows.next()) {
                    totals.put(
                            new Group(rows.getString("tenant"), rows.getString("group_id")),
                            new Total(
                                    rows.getLong("entities"),
                                    rows.getBigDecimal("amount"),
                                    rows.getBigDecimal("lowest"),
                                    rows.getBigDecimal("highest")));
                }
            }
        }
        return totals;
    }
}
