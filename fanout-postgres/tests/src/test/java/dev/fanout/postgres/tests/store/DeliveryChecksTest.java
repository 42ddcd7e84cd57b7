// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.internal.store.Cursors.Checkpoint;
import dev.fanout.internal.store.Cursors.Counts;
import dev.fanout.internal.store.Cursors.Cursor;
import dev.fanout.internal.store.Cursors.Parking;
import dev.fanout.internal.store.FencedException;
import dev.fanout.internal.store.Frontier;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.StaleStateException;
import dev.fanout.postgres.tests.differential.ChangedStatements;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;

/** Tests each check of a delivery's transaction twice: its case passes, and fails with a mutant of the SQL that lacks the check. */
@FanoutTest
@Tag("long")
class DeliveryChecksTest {

    private static final String APPEND = "select fanout.emit('asset', 'other', 'changed', '{}')";
    private static final String TAKEOVER =
            "update fanout.lease set token = token + 1 where resource = 'child/search/0'";

    /** The trigger on the gate records the settings under which the delivery commits. */
    @SuppressWarnings("InlineFormatString")
    private static final String TABLES = """
            alter database %s set synchronous_commit = local;
            revoke execute on function pg_advisory_xact_lock(bigint) from public;
            create schema second;
            create table second.event ();
            create table effect ();
            create table seen (name text, setting text);
            create function record_settings() returns trigger language plpgsql as $$ begin
              insert into seen select name, setting from pg_settings union all select 'role', current_setting('role');
              return null;
            end $$;
            create trigger seen after insert on fanout.gate for each row execute function record_settings();
            create function append_late() returns trigger language plpgsql as $$ begin
              perform fanout.emit('asset', 'other', 'changed', '{}');
              return null;
            end $$;
            create constraint trigger late after insert on effect initially deferred
              for each row execute function append_late()""";

    private volatile UnaryOperator<String> mutation = UnaryOperator.identity();
    private TestDatabase database;
    private HikariDataSource others;
    private Parts parts;
    private Lease lease;
    private LogRecord record;
    private Cursor from;
    private boolean shared;

    @BeforeEach
    void open(TestDatabase empty) {
        database = empty;
        database.reset();
        others = database.pool(1);
        Parts.open(others, database.dataSource()).close();
        database.execute(TABLES.formatted(database.name()));
        parts = Parts.open(ChangedStatements.of(database.pool(1), sql -> mutation.apply(sql)), database.dataSource());
    }

    @AfterEach
    void close() {
        parts.close();
    }

    @TestFactory
    Stream<DynamicTest> a_shared_transaction() {
        shared = true;
        return sessionChecks();
    }

    @TestFactory
    Stream<DynamicTest> a_transaction_per_event() {
        return Stream.concat(sessionChecks(), gateChecks());
    }

    private Stream<DynamicTest> sessionChecks() {
        String level = "synchronous_commit";
        return Stream.of(
                check(
                        "refuses a handler's COMMIT",
                        "is distinct from 'begun'",
                        "= 'never'",
                        () -> assertThat(deliver("commit")).hasMessageContaining("ended the transaction")),
                check(
                        "undoes SET ROLE",
                        "set_config('role'",
                        "set_config('mutant.role'",
                        () -> assertThat(settingAfter("set role pg_monitor", "role"))
                                .isEqualTo("none")),
                check(
                        "commits an append at the session's level",
                        ", s.level,",
                        ", 'on',",
                        () -> assertThat(settingAfter(APPEND, level)).isEqualTo("local")),
                check(
                        "detects an append",
                        "xact_tuples_inserted",
                        "xact_tuples_deleted",
                        () -> assertThat(settingAfter(APPEND, level)).isEqualTo("local")),
                check(
                        "detects an append in a second schema",
                        "c.relname = 'event'",
                        "c.oid = 'fanout.event'::regclass",
                        () -> assertThat(settingAfter("insert into second.event default values", level))
                                .isEqualTo("local")),
                check(
                        "detects a deferred trigger's append",
                        "all immediate",
                        "all deferred",
                        () -> assertThat(settingAfter("insert into effect default values", level))
                                .isEqualTo("local")),
                check(
                        "assumes an append without statistics",
                        "('track_counts') = 'off'",
                        "('track_counts') is null",
                        () -> assertThat(settingAfter("set local track_counts = off", level))
                                .isEqualTo("local")),
                check(
                        "stays asynchronous without an append",
                        ", s.level,",
                        ", s.level, 1 +",
                        () -> assertThat(settingAfter("select", level)).isEqualTo("off")),
                check(
                        "keeps the handler's level",
                        "('synchronous_commit') = 'off'",
                        "('synchronous_commit') <> ''",
                        () -> assertThat(settingAfter("set local synchronous_commit = on;" + APPEND, level))
                                .isEqualTo("on")),
                overrides("idle_in_transaction_session_timeout", "0"),
                overrides("plan_cache_mode", "auto"),
                overrides("enable_seqscan", "on"),
                overrides("enable_bitmapscan", "on"),
                overrides("jit", "on"));
    }

    private DynamicTest overrides(String name, String value) {
        return check(
                "overrides " + name,
                "set_config('" + name,
                "set_config('mutant." + name,
                () -> assertThat(settingAfter("set local " + name + " = " + value, name))
                        .isNotEqualTo(value));
    }

    private Stream<DynamicTest> gateChecks() {
        return Stream.of(
                check(
                        "refuses a stale lease",
                        "l.token = ?",
                        "l.token >= ?",
                        () -> assertThat(deliverAfter(TAKEOVER)).isInstanceOf(FencedException.class)),
                check(
                        "refuses an ended epoch",
                        "a.detached_at is null",
                        "true",
                        () -> assertThat(deliverAfter("update fanout.attachment set detached_at = now()"))
                                .isInstanceOf(FencedException.class)),
                check(
                        "waits for a takeover",
                        "for share",
                        "",
                        () -> assertThat(deliverDuring(TAKEOVER)).isInstanceOf(FencedException.class)),
                check(
                        "waits for an attempt that is still committing",
                        "pg_catalog.pg_advisory_xact_lock(",
                        "(",
                        () -> assertThat(deliverDuring("""
                    select pg_advisory_xact_lock(hashtextextended(epoch, entity_no)) from fanout.attachment, fanout.gate;
                    update fanout.gate set version = 3""")).isInstanceOf(StaleStateException.class)),
                refuses(
                        "an applied event",
                        "update fanout.gate set version = 3",
                        "when 0 then",
                        "when 1 then true when 0 then"),
                refuses("a lost gate", "delete from fanout.gate", "when -1 then", "when -1 then true or"),
                refuses(
                        "a lost checkpoint",
                        "delete from fanout.cursor",
                        "c.step desc limit 1), 0)",
                        "c.step desc limit 1), 9)"),
                refuses(
                        "a repeated publication",
                        "update fanout.log set committed_at = committed_at + interval '1 s'",
                        "::bigint = ?",
                        "::bigint >= ?"),
                refuses(
                        "another event at the position",
                        "update fanout.event set id = gen_random_uuid()",
                        "= ?::uuid",
                        "= ?::uuid is not null"));
    }

    private DynamicTest refuses(String name, String damage, String original, String mutant) {
        return check(
                "refuses " + name,
                original,
                mutant,
                () -> assertThat(deliverAfter(damage)).isInstanceOf(StaleStateException.class));
    }

    private DynamicTest check(String name, String original, String mutant, ThrowingCallable test) {
        return dynamicTest(name, () -> {
            reset();
            test.call();

            reset();
            mutation = sql -> sql.replace(original, mutant);

            assertThat(deliver("select"))
                    .as("the mutant's failure in an ordinary delivery")
                    .isNull();

            reset();
            mutation = sql -> sql.replace(original, mutant);
            assertThatThrownBy(test, "the mutant survives").isInstanceOf(AssertionError.class);
        });
    }

    /** Leaves an entity with two events, of which the first is checkpointed. */
    private void reset() throws Exception {
        mutation = UnaryOperator.identity();
        execute(
                "delete from fanout.gate; delete from fanout.cursor; delete from fanout.log; delete from fanout.outbox;"
                        + " delete from fanout.event; delete from fanout.entity; update fanout.attachment set detached_at = null");
        parts.append(others, "a0", "a0");
        parts.publish(parts.lease(Parts.LANE), Frontier.START);
        record = parts.log
                .read(parts.partition(0), 1, 1, 1, Duration.ZERO)
                .records()
                .get(0);
        lease = parts.lease("child/search/0");
        from = Cursor.START.next(1, Counts.NONE);
        parts.cursors.advance(advance(Cursor.START, from, 1));
        execute("delete from seen");
    }

    private String settingAfter(String handler, String name) {
        assertThat(deliver(handler)).isNull();
        return database.text("select setting from seen where name = ?", name);
    }

    private Throwable deliverAfter(String sql) throws SQLException {
        execute(sql);
        return deliver("select");
    }

    /** Commits {@code sql} once the delivery has ended or waits for a lock. */
    private Throwable deliverDuring(String sql) throws SQLException {
        try (Connection other = others.getConnection()) {
            other.setAutoCommit(false);
            execute(other, sql);
            CompletableFuture<Throwable> failure = CompletableFuture.supplyAsync(() -> deliver("select"));
            String waiting =
                    "select count(*) from pg_stat_activity where datname = current_database() and wait_event_type = 'Lock'";
            await().atMost(Engines.PATIENCE).until(() -> failure.isDone() || database.number(waiting) > 0);
            // A takeover ends only the sessions that lock the lease, so no other may keep the entity's lock.
            execute(
                    other,
                    "select fanout.demand(pg_try_advisory_xact_lock(hashtextextended(epoch, entity_no)), 'P0001',"
                            + " 'the entity is locked before the lease') from fanout.attachment, fanout.gate");
            other.commit();
            return failure.join();
        }
    }

    /** Delivers the second event to a handler that runs SQL. Returns the failure, or null. */
    private Throwable deliver(String handler) {
        return catchThrowable(() -> parts.cursors.advance("search", tx -> {
            execute(tx, handler);
            return advance(from, shared ? from.next(2, Counts.NONE) : from, 2);
        }));
    }

    private Checkpoint advance(Cursor start, Cursor end, long version) {
        long entity = record.entityNo();
        return new Checkpoint(
                lease,
                parts.child(),
                0,
                start,
                end,
                Map.of(entity, version),
                Map.of(entity, version - 1),
                Parking.NONE,
                List.of(),
                Optional.of(record));
    }

    private void execute(String sql) throws SQLException {
        try (Connection connection = others.getConnection()) {
            execute(connection, sql);
        }
    }

    private static void execute(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }
}
