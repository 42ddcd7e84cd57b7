// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.postgres.MigrationMode;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import dev.fanout.testkit.TestTime;
import java.sql.Connection;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests of row security connect as a member of the runner role, because a superuser bypasses the policies. */
@Tag("long")
@FanoutTest
class RunnerRoleResetTest {

    private static final String GRANT =
            "grant insert, update, delete, truncate on all tables in schema tested to \"Tested App\"";

    private final TestDatabase database;
    private final List<String> received = new CopyOnWriteArrayList<>();

    RunnerRoleResetTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void createSchemas() {
        database.reset();
        database.execute(PostgresStore.script("tested"));
        database.execute(PostgresStore.script("unrelated"));
        database.execute("create role \"Tested App\" login password 'x' in role tested_runner");
    }

    @AfterEach
    void dropRoles() {
        database.execute("""
                drop schema tested, unrelated cascade;
                drop role "Tested App", tested_reader, tested_appender, tested_runner;
                drop role unrelated_reader, unrelated_appender, unrelated_runner""");
    }

    @Test
    void the_statement_in_the_message_makes_a_reset_and_advancing_the_time_work() throws Exception {
        try (HikariDataSource pool = new HikariDataSource()) {
            pool.setJdbcUrl(database.jdbcUrl());
            pool.setUsername("Tested App");
            pool.setPassword("x");
            try (Fanout<Connection> fanout = engine(pool)) {
                fanout.start();
                schedule(fanout, "first");
                assertThatThrownBy(() -> TestTime.advance(Duration.ofHours(2), fanout))
                        .hasMessageStartingWith("could not advance the time")
                        .hasMessageEndingWith(": " + GRANT);
                assertThatThrownBy(() -> Drained.reset(fanout))
                        .hasMessageStartingWith("could not reset fanout")
                        .hasMessageContaining("never in production")
                        .hasMessageEndingWith(": " + GRANT);

                database.execute(GRANT);

                TestTime.advance(Duration.ofHours(2), fanout);
                assertThat(received).containsExactly("first");
                Drained.reset(fanout);
                assertThat(database.number("select count(*) from tested.event")).isZero();

                Drained.reset(() -> database.execute("truncate tested.stream restart identity cascade"), fanout);
                assertThat(database.number("""
                        select nextval(pg_get_serial_sequence('tested.stream', 'no')) - max(no) from tested.stream""")).isPositive();
                schedule(fanout, "second");
                assertThat(TestTime.advance(Duration.ofHours(2), fanout).problems())
                        .isEmpty();
                assertThat(received).containsExactly("first", "second");
            }
        }
    }

    private Fanout<Connection> engine(HikariDataSource pool) {
        return Fanout.builder(PostgresStore.builder(pool)
                        .schema("tested")
                        .migration(MigrationMode.VALIDATE)
                        .build())
                .stream("orders", stream -> stream.entities("order"))
                .child(
                        "view",
                        child -> child.of("orders").projection(event -> {
                            received.add(event.type());
                            return Outcome.applied();
                        }))
                .build();
    }

    private static void schedule(Fanout<Connection> fanout, String type) throws Exception {
        fanout.inTransaction(tx -> {
            fanout.schedule(
                    tx,
                    type,
                    Instant.now().plusSeconds(3600),
                    Append.to("order", "1").event(type, 1));
            return true;
        });
    }
}
