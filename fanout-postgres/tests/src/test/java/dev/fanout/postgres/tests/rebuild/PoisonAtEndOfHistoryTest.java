// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.rebuild;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.Rebuild;
import dev.fanout.Settings;
import dev.fanout.TransactionalProjection;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A rebuild tells poison events from an outage although no later event can succeed. */
@FanoutTest
@Tag("long")
class PoisonAtEndOfHistoryTest {

    private static final String CHILD = "view";

    private final TestDatabase database;
    private final HikariDataSource pool;
    private volatile Predicate<Event> fails = event -> false;
    private Settings settings = Engines.BRISK;
    private Fanout<Connection> fanout;

    PoisonAtEndOfHistoryTest(TestDatabase database) {
        database.reset();
        database.execute("drop table if exists applied_user; create table applied_user (id int)");
        this.database = database;
        this.pool = database.pool(8);
    }

    @AfterEach
    void close() {
        fanout.close();
        pool.close();
    }

    private final class View implements TransactionalProjection<Connection> {
        @Override
        public Outcome apply(Event event, Connection tx) throws SQLException {
            if (fails.test(event)) {
                return event.replayed()
                        ? Outcome.failed(new IllegalStateException("refused"))
                        : Outcome.park("refused");
            }
            execute(tx, "insert into applied_user values (" + event.entity().id() + ")");
            return Outcome.applied();
        }

        @Override
        public void reset(Connection tx) throws SQLException {
            execute(tx, "delete from applied_user");
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void the_newest_entities_are_parked_again_and_new_events_arrive(int concurrency) throws Exception {
        fails = event -> event.entity().id().matches("1[89].");
        start(concurrency);
        append(IntStream.range(0, 200));
        fanout.rebuilds().start(CHILD);

        assertThat(result().parked()).isEqualTo(20);
        append(IntStream.of(200));
        assertThat(rows()).isEqualTo(181);
    }

    @Test
    void a_new_bug_in_all_entities_waits_for_its_fix() throws Exception {
        settings = settings.undecidedFor(Duration.ofSeconds(1));
        start(1);
        append(IntStream.range(0, 400).map(i -> i % 100));
        fails = event -> event.version() == 3;
        fanout.rebuilds().start(CHILD);

        await().atMost(Engines.PATIENCE).until(() -> latest().cause().orElse("").contains("cannot tell poison events"));
        assertThat(rows()).isEqualTo(200);
        fails = event -> false;

        assertThat(result().parked()).isZero();
        assertThat(rows()).isEqualTo(400);
    }

    @Test
    void an_outage_parks_nothing_and_shows_as_the_cause() throws Exception {
        start(1);
        append(IntStream.range(0, 200));
        AtomicInteger calls = new AtomicInteger();
        fails = event -> calls.incrementAndGet() > 180;
        fanout.rebuilds().start(CHILD);
        await().atMost(Engines.PATIENCE).until(() -> latest().cause().orElse("").contains("cannot tell poison events"));
        fails = event -> false;

        assertThat(result().parked()).isZero();
        assertThat(latest().cause()).isEmpty();
        assertThat(rows()).isEqualTo(200);
    }

    private void start(int concurrency) {
        fanout = Fanout.builder(PostgresStore.of(pool)).settings(settings).stream(
                        "users", s -> s.entities("user").partitions(1))
                .child(CHILD, c -> c.of("users").transactional(new View()).concurrency(concurrency))
                .build();
        fanout.start();
    }

    private void append(IntStream ids) throws Exception {
        List<Append> events = ids.mapToObj(
                        id -> Append.to("user", String.valueOf(id)).event("changed", null))
                .toList();
        fanout.inTransaction(tx -> fanout.append(tx, events));
        Drained.await(fanout, Engines.PATIENCE);
    }

    private Rebuild result() {
        return await().atMost(Engines.PATIENCE).until(this::latest, rebuild -> rebuild.state() == Rebuild.State.DONE);
    }

    private Rebuild latest() {
        return fanout.rebuilds().latest(CHILD).orElseThrow();
    }

    private long rows() {
        return database.number("select count(*) from applied_user");
    }

    private static void execute(Connection tx, String sql) throws SQLException {
        try (Statement statement = tx.createStatement()) {
            statement.execute(sql);
        }
    }
}
