// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.rebuild;

import static dev.fanout.postgres.tests.kit.Engines.CHILD;
import static dev.fanout.postgres.tests.kit.Engines.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Generations;
import dev.fanout.Outcome;
import dev.fanout.Rebuild;
import dev.fanout.Rebuilds;
import dev.fanout.StartRefusedException;
import dev.fanout.Status.Problem;
import dev.fanout.TransactionalProjection;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Follows the remedies of a rebuild whose reset or drop is refused or slow. */
@FanoutTest
@Tag("long")
class FailingResetTest
        implements TransactionalProjection<Connection>, Generations<TransactionalProjection<Connection>> {

    private final TestDatabase database;
    private volatile Fanout<Connection> fanout;
    private volatile boolean parking;
    private volatile int timeoutInReset;

    FailingResetTest(TestDatabase database) {
        this.database = database;
    }

    @Override
    public Outcome apply(Event event, Connection tx) throws SQLException {
        if (parking) {
            return Outcome.park("rejected");
        }
        try (PreparedStatement insert = tx.prepareStatement("insert into applied (line) values (?)")) {
            insert.setString(1, event.version() + (event.replayed() ? " replayed" : " new"));
            insert.execute();
        }
        return Outcome.applied();
    }

    @Override
    public void reset(Connection tx) throws SQLException {
        timeoutInReset = tx.getNetworkTimeout();
        execute(tx, "truncate applied");
    }

    @Override
    public TransactionalProjection<Connection> open(int generation) {
        return (event, tx) -> Outcome.applied();
    }

    @Override
    public void drop(int generation) throws Exception {
        fanout.inTransaction(tx -> {
            tx.setNetworkTimeout(Runnable::run, 100);
            return execute(tx, "drop table if exists applied");
        });
    }

    @BeforeEach
    void createTable() {
        database.reset();
        database.execute("drop table if exists note, applied");
        database.execute("create table applied (id serial primary key, line text)");
    }

    @AfterEach
    void close() {
        fanout.close();
    }

    @Test
    void fixing_a_refused_reset_delivers_the_parked_and_the_waiting_events_once() {
        Problem problem = refuseResetWithParkedEvent();
        assertThat(problem.summary()).contains("delivery has stopped");
        assertThat(problem.cause()).contains("foreign key").doesNotContain("socketTimeout");
        assertThat(problem.remedy()).contains("parked are no longer listed", "from the history");
        awaitRows("1 new");

        database.execute("drop table note");
        awaitDone();
        awaitRows("1 replayed", "2 new", "3 new");
    }

    @Test
    void a_cancel_that_would_lose_a_parked_event_is_refused() {
        assertThat(refuseResetWithParkedEvent().remedy()).doesNotContain("--cancel");

        assertThatThrownBy(() -> fanout.rebuilds().cancel(CHILD))
                .isInstanceOf(StartRefusedException.class)
                .hasMessageContaining("/a version 2");

        database.execute("drop table note");
        awaitDone();
        awaitRows("1 replayed", "2 new", "3 new");
    }

    @Test
    void cancelling_resumes_delivery_and_asks_for_another_rebuild() {
        database.execute("create table note (id integer references applied)");
        start(database.jdbcUrl());
        Engines.append(fanout, "a");
        awaitRows("1 new");
        fanout.rebuilds().start(CHILD);
        awaitProblem("rebuild_failing");
        Engines.append(fanout, "a");

        fanout.rebuilds().cancel(CHILD);
        awaitRows("1 new", "2 new");
        assertThat(awaitProblem("needs_rebuild").cause())
                .contains("cancelled after 0 of", "lack parked events", "twice");

        fanout.rebuilds().start(CHILD);
        database.execute("drop table note");
        awaitDone();
        awaitRows("1 replayed", "2 replayed");
        await().atMost(PATIENCE).until(() -> problem("needs_rebuild").isEmpty());
    }

    @Test
    void the_default_socket_timeout_is_an_hour_in_a_reset_and_a_minute_afterwards() throws Exception {
        PostgresStore store = connect(database.jdbcUrl());
        fanout = Engines.on(Storage.of(store), 1).build();
        Storage.of(store).lifecycle().resetProjection(tx -> {
            reset(tx);
            return true;
        });
        assertThat(Duration.ofMillis(timeoutInReset)).hasHours(1);
        // The pool gives a thread the connection that it returned last.
        int afterwards = fanout.inTransaction(Connection::getNetworkTimeout);
        assertThat(Duration.ofMillis(afterwards)).hasMinutes(1);
    }

    @Test
    void a_reset_that_outlasts_the_timeout_of_the_url_names_it_and_gets_the_raised_one() throws Exception {
        try (Connection reader = Engines.writer(database.dataSource())) {
            execute(reader, "select from applied");
            start(urlWithTimeout(3));
            fanout.rebuilds().start(CHILD);
            assertThat(awaitProblem("rebuild_failing").cause()).contains("can't be emptied", "raise socketTimeout");
            fanout.close();

            start(urlWithTimeout(7_200));
            await().atMost(PATIENCE).until(() -> timeoutInReset == 7_200_000);
        }
        awaitDone();
    }

    @Test
    void a_drop_that_outlasts_the_socket_timeout_names_it() throws Exception {
        try (Connection reader = Engines.writer(database.dataSource())) {
            execute(reader, "select from applied");
            start(database.jdbcUrl());
            fanout.rebuilds().start(CHILD, Rebuilds.Option.BESIDE);
            Problem problem = awaitProblem("rebuild_failing");
            assertThat(problem.cause()).contains("can't be dropped", "raise socketTimeout");
            assertThat(problem.summary()).doesNotContain("delivery has stopped");
        }
    }

    /** Applies version 1, parks version 2, and appends version 3 while the reset fails. */
    private Problem refuseResetWithParkedEvent() {
        database.execute("create table note (id integer references applied)");
        start(database.jdbcUrl());
        Engines.append(fanout, "a");
        awaitRows("1 new");
        parking = true;
        Engines.append(fanout, "a");
        await().atMost(PATIENCE).until(() -> !fanout.children().parked(CHILD).isEmpty());
        fanout.rebuilds().start(CHILD);
        Problem problem = awaitProblem("rebuild_failing");
        parking = false;
        Engines.append(fanout, "a");
        return problem;
    }

    private String urlWithTimeout(int seconds) {
        return database.jdbcUrl() + (database.jdbcUrl().contains("?") ? "&" : "?") + "socketTimeout=" + seconds;
    }

    private PostgresStore connect(String url) {
        return PostgresStore.connect(url, database.user(), database.password());
    }

    private void start(String url) {
        fanout = Engines.on(Storage.of(connect(url)), 1)
                .child(CHILD, child -> child.of(Engines.STREAM).transactional(this))
                .build();
        fanout.start();
    }

    private void awaitRows(String... lines) {
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(database.column("select line from applied order by id"))
                        .containsExactly(lines));
    }

    private void awaitDone() {
        await().atMost(PATIENCE)
                .until(() -> fanout.rebuilds().latest(CHILD).orElseThrow().state() == Rebuild.State.DONE);
    }

    private Problem awaitProblem(String kind) {
        return await().atMost(PATIENCE)
                .until(() -> problem(kind), Optional::isPresent)
                .orElseThrow();
    }

    private Optional<Problem> problem(String kind) {
        return fanout.inspect().problems(fanout.status()).stream()
                .filter(problem -> problem.kind().equals(kind))
                .findFirst();
    }

    private static boolean execute(Connection tx, String sql) throws SQLException {
        try (Statement statement = tx.createStatement()) {
            return statement.execute(sql);
        }
    }
}
