// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.children;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.postgres.tests.kit.Accounts;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.postgresql.PGConnection;

/** A transactional event that shows to be bad only when the projection has returned. */
@FanoutTest
@Tag("long")
class SpoiltTransactionsTest {

    private final TestDatabase database;

    SpoiltTransactionsTest(TestDatabase database) {
        this.database = database;
    }

    /** What the event at fault does besides. */
    @FunctionalInterface
    private interface Spoiling {
        void on(Connection tx) throws SQLException;
    }

    @BeforeEach
    void fresh() {
        database.reset();
        database.execute(
                "create table copy (asset text not null, version bigint not null, primary key (asset, version))");
        database.execute("create table promised (id text primary key);"
                + " create table promise (id text references promised deferrable initially deferred)");
    }

    @Test
    void a_constraint_that_fails_at_the_commit_parks_the_entity_at_fault_alone() {
        assertIsolated(tx -> execute(tx, "insert into promise values ('nobody')"), "promise_id_fkey");
    }

    @Test
    void a_failure_that_the_projection_swallows_parks_the_entity_at_fault_alone() {
        assertIsolated(
                tx -> {
                    try {
                        execute(tx, "select 1 / 0");
                    } catch (SQLException swallowed) {
                        assertThat(swallowed.getSQLState()).isEqualTo("22012");
                    }
                },
                "25P02");
    }

    @Test
    void a_transaction_made_read_only_parks_the_entity_at_fault_alone() {
        assertIsolated(tx -> execute(tx, "set transaction read only"), "25006");
    }

    @Test
    void a_serialization_failure_that_repeats_parks_the_entity_at_fault_alone() {
        database.execute("create or replace function conflict() returns trigger language plpgsql as"
                + " $$ begin raise exception using errcode = '40001'; end $$");
        database.execute("create constraint trigger conflict after insert on promised deferrable initially deferred"
                + " for each row execute function conflict()");
        assertIsolated(tx -> execute(tx, "insert into promised values (gen_random_uuid()::text)"), "40001");
    }

    @Test
    void a_commit_sent_as_a_statement_is_found_out_and_parks_the_entity_at_fault_alone() {
        assertIsolated(tx -> execute(tx, "commit"), "ended the transaction that it was given");
    }

    @Test
    void a_rollback_sent_as_a_statement_is_found_out_and_parks_the_entity_at_fault_alone() {
        assertIsolated(tx -> execute(tx, "rollback"), "ended the transaction that it was given");
    }

    @Test
    void a_session_that_the_server_ends_for_its_idleness_parks_the_entity_at_fault_alone() {
        assertIsolated(
                tx -> {
                    execute(tx, "set local idle_in_transaction_session_timeout = 1");
                    await().atMost(Engines.PATIENCE)
                            .until(() -> database.number("select count(*) from pg_stat_activity where pid = ?", (long)
                                            tx.unwrap(PGConnection.class).getBackendPID())
                                    == 0);
                },
                "lost while the projection had it");
    }

    @Test
    void of_an_entity_with_several_events_the_one_at_fault_is_parked_and_those_before_it_stay() {
        String versions = "select version::text from copy where asset = 'bad' order by version";
        try (Yard yard =
                yard(tx -> execute(tx, "insert into promise values ('nobody')"), event -> event.version() == 3)) {
            yard.append(List.of("good", "bad", "bad", "bad", "bad"));
            yard.parkWhileOthersSucceed("bad");
            yard.awaitDrained();
            assertThat(yard.parked().get(0).version()).isEqualTo(3);
            assertThat(database.column(versions)).containsExactly("1", "2");

            database.execute("insert into promised values ('nobody')");
            yard.requeue("bad");
            yard.awaitParked(List::isEmpty);
            yard.awaitDrained();
            assertThat(database.column(versions)).startsWith("1", "2", "3", "4");
        }
    }

    /** The same failures, but not by the events' doing. */
    @Test
    void where_no_step_can_be_written_whatever_the_events_nothing_is_parked() {
        try (Yard yard = Yard.with(database, child -> child.transactional((event, tx) -> Outcome.applied()))) {
            yard.append("a");
            yard.awaitDrained();
            database.execute("create or replace function refuse() returns trigger language plpgsql as"
                    + " $$ begin perform nextval('refusals'); raise exception 'no cursor today'; end $$;"
                    + " create sequence refusals; create trigger refuse before insert on fanout.cursor"
                    + " for each row execute function refuse()");
            yard.append(IntStream.range(0, 20).mapToObj(i -> "e" + i).toList());
            await().atMost(Engines.PATIENCE).until(() -> database.number("select last_value from refusals") > 20);
            assertThat(yard.parked()).isEmpty();
            database.execute("drop trigger refuse on fanout.cursor; drop function refuse(); drop sequence refusals");
            yard.awaitDrained();
            assertThat(yard.parked()).isEmpty();
            assertThat(yard.status().applied()).isEqualTo(21);
        }
    }

    private void assertIsolated(Spoiling spoiling, String cause) {
        try (Yard yard = yard(spoiling, event -> event.entity().id().equals("bad"))) {
            yard.append(IntStream.range(0, 39).mapToObj(i -> "e" + i % 10).toList());
            yard.parkWhileOthersSucceed("bad");
            yard.awaitDrained();
            assertThat(yard.parkedIds()).containsExactly("bad");
            assertThat(yard.parked().get(0).cause()).contains(cause);
            assertThat(database.number("select count(*) from copy where asset like 'e%'"))
                    .isEqualTo(39);
            Accounts.assertConserved(database);
        }
    }

    private Yard yard(Spoiling spoiling, Predicate<Event> isBad) {
        return Yard.with(
                database,
                child -> child.transactional((event, tx) -> {
                    execute(
                            tx,
                            "insert into copy values ('" + event.entity().id() + "', " + event.version()
                                    + ") on conflict do nothing");
                    if (event.entity().id().equals("bad") && isBad.test(event)) {
                        spoiling.on(tx);
                    }
                    return Outcome.applied();
                }));
    }

    private static void execute(Connection tx, String sql) throws SQLException {
        try (Statement statement = tx.createStatement()) {
            statement.execute(sql);
        }
    }
}
