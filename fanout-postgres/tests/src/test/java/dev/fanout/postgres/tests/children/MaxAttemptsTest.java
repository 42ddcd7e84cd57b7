// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.children;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.ChildSpec;
import dev.fanout.Outcome;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@FanoutTest
@Tag("long")
class MaxAttemptsTest extends MaxAttemptsScenarios<Connection> {

    /** What release 0.11 writes for a failed retry. Takes the version and the number of failures. */
    private static final String FAILURES_OF_RELEASE_0_11 = """
            update fanout.parked_entity b
               set version = n.version, cause = 'a failure in 0.11', attempts = b.attempts + n.failures,
                   last_tried_at = clock_timestamp(), retryable_attempt = b.attempts + n.failures, automatic_attempt = null,
                   other_failures = b.other_failures + n.failures, wish = null, wish_up_to = null, asked_at = null
              from (select ?::bigint as version, ?::integer as failures) n""";

    /** A pool that is closed under a running node can miss a connection. The engine's own sessions have other names. */
    private static final String END_POOLED_SESSIONS = """
            select pg_terminate_backend(pid) from pg_stat_activity
             where datname = current_database() and application_name = 'PostgreSQL JDBC Driver'
               and pid <> pg_backend_pid()""";

    private final TestDatabase database;
    private final List<HikariDataSource> pools = new ArrayList<>();
    private HikariDataSource pool;
    private boolean restricted;

    MaxAttemptsTest(TestDatabase database) {
        this.database = database;
        database.reset();
        database.execute("drop table if exists public.journal;"
                + " create table public.journal (no bigint generated always as identity, id text, line text)");
    }

    /** The nodes share a pool until a crash closes it, because new sessions are slow. */
    @Override
    Link<Connection> connect() {
        if (pool == null || pool.isClosed()) {
            pool = restricted ? runnerPool() : database.pool(12);
            pools.add(pool);
        }
        return new Link<>(
                Storage.of(PostgresStore.builder(pool)
                        .schema(restricted ? "limited" : "fanout")
                        .build()),
                pool::close);
    }

    private HikariDataSource runnerPool() {
        HikariDataSource asRunner = new HikariDataSource();
        asRunner.setDataSource(database.dataSource());
        asRunner.setConnectionInitSql("set role limited_runner");
        asRunner.setMinimumIdle(1);
        return asRunner;
    }

    @Override
    void write(Connection tx, String id, String line) throws SQLException {
        try (PreparedStatement insert = tx.prepareStatement("insert into public.journal (id, line) values (?, ?)")) {
            insert.setString(1, id);
            insert.setString(2, line);
            insert.executeUpdate();
        }
    }

    @Override
    List<String> journal(String id) {
        return database.column("select line from public.journal where id = ? order by no", id);
    }

    @AfterEach
    void closePools() {
        stop();
        boolean crashed = pools.stream().anyMatch(HikariDataSource::isClosed);
        pools.forEach(HikariDataSource::close);
        if (crashed) {
            database.execute(END_POOLED_SESSIONS);
        }
        if (restricted) {
            database.execute("drop schema limited cascade; drop table public.journal;"
                    + " drop role limited_reader, limited_appender, limited_runner");
        }
    }

    @Override
    @Tag("sample")
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void the_fallback_follows_the_last_attempt_and_precedes_the_later_events(boolean transactional) throws Exception {
        super.the_fallback_follows_the_last_attempt_and_precedes_the_later_events(transactional);
    }

    @Override
    @Tag("core")
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void restarts_and_takeovers_do_not_change_the_count(boolean transactional) throws Exception {
        super.restarts_and_takeovers_do_not_change_the_count(transactional);
    }

    @ParameterizedTest
    @ValueSource(ints = {200, 0})
    void a_slow_statement_counts_at_either_timeout(int statementTimeout) throws Exception {
        start(ChildSpec.<Connection>named(CHILD)
                .of("orders")
                .transactional((event, tx) -> {
                    try (Statement slow = tx.createStatement()) {
                        slow.execute("set local statement_timeout = " + statementTimeout);
                        slow.execute("select pg_sleep(4)");
                    }
                    return Outcome.applied();
                })
                .timeout(Duration.ofSeconds(1))
                .maxAttempts(1)
                .fallback((event, cause, tx) -> fallbacks.add(new Fallen(name(event), cause))));

        append("7");

        await().until(() -> fallbacks.size() == 1);
    }

    @Test
    void failures_in_release_0_11_neither_count_nor_reset_the_count() throws Exception {
        start(withFallback(true, 3).retrySchedule(NEVER));
        append("7");
        awaitParked("7", 1);
        stop();

        database.execute(FAILURES_OF_RELEASE_0_11, 1, 5);
        start(withFallback(true, 3).retrySchedule(SOON));

        awaitFallbacks("7/1");
        assertThat(attempts("7/1")).hasSize(3);
        assertThat(fallbacks).containsExactly(new Fallen("7/1", declined("7/1", 3)));
    }

    @Test
    void an_exhausted_event_that_fails_in_release_0_11_returns_to_its_fallback() throws Exception {
        ChildSpec<Connection> child = failInTheFallback();

        database.execute(FAILURES_OF_RELEASE_0_11, 1, 2);
        start(child);

        awaitFallbacks("7/1");
        assertThat(attempts("7/1")).containsExactly(1, 2);
        assertThat(fellBack).containsExactly(new Fallen("7/1", declined("7/1", 2)));
        assertThat(journal("7")).containsExactly("failed 1", "charged 2");
    }

    @Test
    void an_event_that_release_0_11_has_parked_counts_one_failure_and_inherits_nothing() throws Exception {
        failInTheFallback();
        handler = this::decline;

        // Release 0.11 delivers version 1, and then fails for version 2.
        assertThat(database.execute("delete from fanout.parked_event where version = 1"))
                .isOne();
        database.execute(FAILURES_OF_RELEASE_0_11, 2, 4);
        start(withFallback(true, 3).retrySchedule(SOON));

        awaitFallbacks("7/2");
        assertThat(attempts("7/2")).containsExactly(2, 3);
        assertThat(fellBack).containsExactly(new Fallen("7/2", declined("7/2", 2)));
    }

    @Test
    void an_erasure_leaves_the_summary_in_no_column_while_no_node_runs_the_child() throws Exception {
        handler = event -> Outcome.park("the card of Ada Lovelace is stolen");
        breakFallback();
        start(withFallback(false, 3).retrySchedule(NEVER));
        append("7");
        awaitFailedFallback("7");
        node.children().pause(CHILD);
        assertThat(database.text("select summary from fanout.parked_entity")).contains("Lovelace");

        node.erase(order("7"));

        assertThat(database.text("select p::text from fanout.parked_entity p")).doesNotContain("Lovelace");
    }

    @Test
    void the_runner_role_suffices() throws Exception {
        database.execute(PostgresStore.script("limited"));
        restricted = true;
        database.execute("grant insert on public.journal to limited_runner");

        start(failInTheFallback());
        awaitFallbacks("7/1");
        assertThat(attempts("7/1")).containsExactly(1, 2);
        assertThat(journal("7")).containsExactly("failed 1", "charged 2");

        handler = event -> event.erased() ? Outcome.applied() : decline(event);
        start(child(true).maxAttempts(2).retrySchedule(SOON));
        append("8");
        await().untilAsserted(() -> assertThat(gaveUp).containsExactly("8/1"));
        assertThat(database.text("select max_attempts || ' ' || has_fallback from limited.attachment"))
                .isEqualTo("2 false");
        assertThat(node.erase(order("8"))).isTrue();
        await().until(() -> !attempts("8/2").isEmpty());
        awaitSettled();
    }

    /** Leaves 7/1 parked by a failure of its fallback, 7/2 behind it, no node running, and the fallback fixed. */
    private ChildSpec<Connection> failInTheFallback() throws Exception {
        ChildSpec<Connection> child = withFallback(true, 2).retrySchedule(SOON);
        breakFallback();
        start(child);
        append("7", "7");
        await().until(() -> awaitFailedFallback("7").waiting() == 2);
        stop();
        fixFallback();
        return child;
    }
}
