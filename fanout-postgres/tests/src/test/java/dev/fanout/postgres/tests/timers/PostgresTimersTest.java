// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.timers;

import static java.time.Duration.ZERO;
import static java.time.Duration.ofHours;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.Status;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import dev.fanout.testkit.internal.Sql;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.Statement;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@FanoutTest
@Tag("long")
class PostgresTimersTest extends TimersContract<Connection> {

    private static final EntityRef OTHER = EntityRef.of("order", "other");

    private TestDatabase database;
    private HikariDataSource pool;

    @BeforeEach
    void connect(TestDatabase given) {
        database = given;
        database.reset();
        pool = database.pool(6);
    }

    @AfterEach
    @Override
    void closeEngines() {
        super.closeEngines();
        pool.close();
    }

    @Override
    Storage<Connection> store() {
        return Storage.of(PostgresStore.of(pool));
    }

    /** The other timer is due later, so its event proves that the node has tried the first. */
    @ParameterizedTest
    @CsvSource({"true,true", "true,false", "false,true", "false,false"})
    void firing_gives_way_to_a_transaction_that_appends_and_cancels(boolean appendFirst, boolean exists)
            throws Exception {
        Fanout<Connection> fanout = built(orders());
        if (exists) {
            append(fanout, event(ORDER, "placed"));
        }
        schedule(fanout, "expire", ZERO, event(ORDER, "expired"));
        schedule(fanout, "other", ZERO, event(OTHER, "expired"));
        try (Connection tx = Engines.writer(database.dataSource())) {
            if (appendFirst) {
                fanout.append(tx, event(ORDER, "paid"));
            } else {
                assertThat(fanout.cancel(tx, "expire")).isTrue();
            }
            fanout.start();
            await().until(() -> !types(fanout, OTHER).isEmpty());
            if (appendFirst) {
                assertThat(fanout.cancel(tx, "expire")).isTrue();
            } else {
                fanout.append(tx, event(ORDER, "paid"));
            }
            tx.commit();
        }

        assertThat(types(fanout, ORDER)).endsWith("paid").doesNotContain("expired");
        assertThat(database.column("select key from fanout.timers")).isEmpty();
    }

    @Test
    void more_locked_timers_than_a_batch_block_no_other_and_fire_after_the_rollback() throws Exception {
        Fanout<Connection> fanout = built(orders());
        append(fanout, event(ORDER, "placed"));
        fanout.inTransaction(tx -> {
            for (int i = 0; i < 510; i++) {
                fanout.schedule(tx, "key-" + i, Instant.EPOCH, event(ORDER, "ticked"));
            }
            return tx;
        });
        schedule(fanout, "other", ZERO, event(OTHER, "expired"));
        try (Connection tx = Engines.writer(database.dataSource())) {
            fanout.append(tx, event(ORDER, "undone"));
            fanout.start();
            await().until(() -> !types(fanout, OTHER).isEmpty());
            tx.rollback();
        }

        await().until(() -> database.number("select count(*) from fanout.timers") == 0);
        assertThat(database.number("select count(*) from fanout.event where type = 'ticked'"))
                .isEqualTo(510);
    }

    /** Each bidder holds its locks for 100 ms while the others queue, so the entity is almost never free. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_timer_fires_on_a_busy_entity_while_another_stays_locked(boolean locksTimerFirst) throws Exception {
        Fanout<Connection> fanout = built(orders());
        for (EntityRef entity : List.of(OTHER, ORDER)) {
            append(fanout, event(entity, "opened"));
            schedule(fanout, entity.id(), ZERO, event(entity, "closed"));
        }
        AtomicBoolean open = new AtomicBoolean(true);
        AtomicInteger bids = new AtomicInteger();
        Callable<Boolean> bidder = () -> {
            try (Connection tx = Engines.writer(database.dataSource());
                    Statement work = tx.createStatement()) {
                while (open.get()) {
                    if (locksTimerFirst) {
                        fanout.schedule(tx, ORDER.id(), Instant.EPOCH, event(ORDER, "closed"));
                    }
                    fanout.append(tx, event(ORDER, "bid"));
                    work.execute("select pg_sleep(0.1)");
                    tx.commit();
                    bids.incrementAndGet();
                }
            }
            return true;
        };
        ExecutorService threads = Executors.newCachedThreadPool();
        List<Future<Boolean>> bidders =
                Stream.generate(() -> threads.submit(bidder)).limit(4).toList();
        try (Connection idle = Engines.writer(database.dataSource())) {
            fanout.append(idle, event(OTHER, "undone"));
            until(() -> bids.get() >= 4);
            fanout.start();
            int before = bids.get();
            until(() -> types(fanout, ORDER).contains("closed") || bids.get() > before + 100);
            assertThat(types(fanout, ORDER)).contains("closed");
        } finally {
            open.set(false);
            threads.shutdown();
        }
        for (Future<Boolean> ended : bidders) {
            assertThat(ended.get()).isTrue();
        }
    }

    @Test
    @Tag("sample")
    void a_timer_that_the_database_rejects_is_isolated_from_its_batch() throws Exception {
        Fanout<Connection> fanout = built(orders());
        database.execute("alter table fanout.event add constraint no_poison check (type <> 'poison')");
        for (int i = 0; i < 9; i++) {
            schedule(fanout, "key-" + i, ZERO, event(EntityRef.of("order", "" + i), i == 3 ? "poison" : "expired"));
        }

        fanout.start();

        await().until(() -> received.size() == 8 && database.number("select max(attempts) from fanout.timers") > 1);
        assertThat(fanout.status().problems()).singleElement().satisfies(problem -> {
            assertThat(problem.summary()).contains("'key-3'");
            assertThat(problem.cause()).contains("no_poison");
        });
        assertThat(cancel(fanout, "key-3")).isTrue();
        assertThat(fanout.status().problems()).isEmpty();
    }

    /** Runs the statement of {@code TestTime.advance} alone, so that no node fires the timers before the status is read. */
    @Test
    void advancing_past_timers_keeps_their_order_and_makes_none_overdue() throws Exception {
        Fanout<Connection> fanout = built(orders());
        schedule(fanout, "second", ofHours(2), event(OTHER, "second"));
        schedule(fanout, "first", ofHours(1), event(ORDER, "first"));
        schedule(fanout, "later", ofHours(25), event(ORDER, "later"));

        try (Connection connection = pool.getConnection();
                PreparedStatement shift = connection.prepareStatement(Sql.named("advance-time", "schema", "fanout"));
                Statement query = connection.createStatement()) {
            shift.setLong(1, ofHours(24).toMillis() * 1000);
            shift.setArray(
                    2,
                    connection.createArrayOf(
                            "text",
                            database.column("select event_ids[1] from fanout.timer")
                                    .toArray()));
            shift.execute();
            try (ResultSet due = query.executeQuery("select string_agg(key, ',' order by fire_at, key desc)"
                    + " from fanout.timer where fire_at <= now()")) {
                due.next();
                assertThat(due.getString(1)).isEqualTo("first,second");
            }
        }

        assertThat(fanout.status().problems()).isEmpty();
    }

    @Test
    void a_timer_that_no_node_fires_shows_as_overdue() throws Exception {
        Fanout<Connection> fanout = built(orders());
        schedule(fanout, "expire", ofHours(-1), event(ORDER, "expired"));
        assertThat(fanout.status().problems()).isEmpty();

        database.execute("update fanout.timer set fire_at = fire_at - interval '2 minutes'");

        assertThat(fanout.status().problems()).extracting(Status.Problem::kind).containsExactly("timers_overdue");
        assertThat(fanout.status().isHealthy()).isFalse();
    }

    @Test
    void the_erasure_of_the_previous_release_removes_timers_and_waits_for_none() throws Exception {
        Fanout<Connection> fanout = built(orders());
        append(fanout, event(ORDER, "placed"));
        schedule(fanout, "free", ZERO, event(ORDER, "expired"));
        schedule(fanout, "locked", ZERO, event(ORDER, "expired"));
        try (Connection tx = Engines.writer(database.dataSource())) {
            fanout.cancel(tx, "locked");
            database.execute(
                    "select fanout.erase_entities(array[?], '{order}', '{1}', 10, array_fill('c'::text, '{8}'))",
                    ORDER.tenant());
            tx.rollback();
        }
        assertThat(database.column("select key from fanout.timers")).containsExactly("locked");
        append(fanout, event(ORDER, "recreated"));

        fanout.start();

        await().until(() -> database.number("select count(*) from fanout.timers") == 0);
        assertThat(types(fanout, ORDER)).doesNotContain("expired");
    }

    @Test
    void the_sweep_after_an_erasure_removes_a_timer_that_was_uncommitted() throws Exception {
        Fanout<Connection> fanout = built(orders());
        Instant later = Instant.now().plus(ofHours(1));
        append(fanout, event(ORDER, "placed"));
        append(fanout, event(new EntityRef("other", "order", "1"), "placed"));
        try (Connection tx = Engines.writer(database.dataSource())) {
            fanout.schedule(tx, "uncommitted", later, event(ORDER, "expired"));
            fanout.erase(ORDER);
            tx.commit();
        }
        append(fanout, event(ORDER, "recreated"));
        schedule(fanout, "new", ofHours(1), event(ORDER, "expired"));

        // Erasing a tenant runs the sweep that a node runs periodically.
        fanout.eraseTenant("other");

        assertThat(database.column("select key from fanout.timers")).containsExactly("new");
    }

    @Test
    void a_timer_needs_a_transaction_and_the_appender_role() throws Exception {
        database.execute(PostgresStore.script("timed"));
        try (Fanout<Connection> fanout = Fanout.builder(
                                PostgresStore.builder(pool).schema("timed").build())
                        .stream("orders", s -> s.entities("order"))
                        .build();
                Connection tx = database.connect();
                Statement role = tx.createStatement()) {
            Append expire = event(ORDER, "expired");
            assertThatThrownBy(() -> fanout.schedule(tx, "key", Instant.EPOCH, expire))
                    .hasMessageContaining("autocommit");
            assertThatThrownBy(() -> fanout.cancel(tx, "key")).hasMessageContaining("autocommit");
            role.execute("set role timed_appender");
            tx.setAutoCommit(false);

            fanout.schedule(tx, "key", Instant.EPOCH, expire);
            assertThat(List.of(fanout.cancel(tx, "key"), fanout.cancel(tx, "key")))
                    .containsExactly(true, false);
        } finally {
            database.execute("drop schema timed cascade");
            database.execute("drop role timed_reader, timed_appender, timed_runner");
        }
    }
}
