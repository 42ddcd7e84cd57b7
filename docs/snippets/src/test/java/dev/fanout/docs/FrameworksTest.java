// SPDX-License-Identifier: Apache-2.0
package dev.fanout.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.Appended;
import dev.fanout.Applied;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.Rebuild;
import dev.fanout.Settings;
import dev.fanout.TransactionalProjection;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.function.Consumer;
import org.apache.ibatis.annotations.Update;
import org.apache.ibatis.mapping.Environment;
import org.apache.ibatis.session.Configuration;
import org.apache.ibatis.session.SqlSession;
import org.apache.ibatis.session.SqlSessionFactory;
import org.apache.ibatis.session.SqlSessionFactoryBuilder;
import org.apache.ibatis.transaction.TransactionFactory;
import org.apache.ibatis.transaction.jdbc.JdbcTransactionFactory;
import org.apache.ibatis.transaction.managed.ManagedTransactionFactory;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.Jdbi;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.postgresql.jdbc.PgConnection;

/** Appends in the transactions of JDBI and MyBatis, and uses both libraries in fanout's transactions. */
@FanoutTest
@Tag("long")
class FrameworksTest {

    private static final Duration SOON = Duration.ofSeconds(60);
    private static final String INSERT = "insert into orders values (1)";

    enum Library {
        JDBI,
        JDBI_TRANSACTION,
        MYBATIS,
        MYBATIS_MANAGED
    }

    interface Orders {
        @Update("${sql}")
        void write(String sql);
    }

    private final Append placed = Append.to("order", "1").event("order.placed", 1);
    private final TestDatabase database;
    private final HikariDataSource pool;
    private final PostgresStore store;
    private final Fanout<Connection> fanout;
    private final SqlSessionFactory sessions;

    FrameworksTest(TestDatabase database) {
        this.database = database;
        database.reset();
        database.execute("drop table if exists orders; create table orders (id int)");
        pool = database.pool(4);
        store = PostgresStore.of(pool);
        fanout =
                Fanout.builder(store).stream("orders", s -> s.entities("order")).build();
        sessions = sessions(new JdbcTransactionFactory());
    }

    @AfterEach
    void close() {
        fanout.close();
        pool.close();
    }

    private void appendWithJdbi(Consumer<Handle> work) {
        Jdbi jdbi = Jdbi.create(pool);
        // snippet: jdbi-append
        jdbi.useTransaction(handle -> {
            fanout.append(handle.getConnection(), placed);
            work.accept(handle); // your own statements
        });
        // end
    }

    private void appendWithMyBatis(Consumer<SqlSession> work) {
        // snippet: mybatis-append
        try (SqlSession session = sessions.openSession()) {
            try {
                fanout.append(session.getConnection(), placed);
                work.accept(session); // your own statements
                session.commit(true);
            } finally {
                session.rollback(true); // does nothing after the commit
            }
        }
        // end
    }

    @ParameterizedTest
    @CsvSource({"JDBI,0", "JDBI,1", "MYBATIS,0", "MYBATIS,1"})
    void an_event_rolls_back_and_commits_with_the_library(Library library, int writes) throws Exception {
        Consumer<Runnable> transaction = last -> {
            if (library == Library.JDBI) {
                appendWithJdbi(handle -> {
                    if (writes > 0) {
                        handle.execute(INSERT);
                    }
                    last.run();
                });
            } else {
                appendWithMyBatis(session -> {
                    if (writes > 0) {
                        session.getMapper(Orders.class).write(INSERT);
                    }
                    last.run();
                });
            }
        };
        assertThatThrownBy(() -> transaction.accept(() -> {
                    throw new IllegalStateException("out of stock");
                }))
                .hasMessage("out of stock");
        assertStored(false, 0);
        transaction.accept(() -> {});
        assertStored(true, writes);
    }

    @ParameterizedTest
    @EnumSource
    void a_projection_applies_and_resets_through_the_library(Library library) throws Exception {
        TransactionalProjection<Connection> copy = new TransactionalProjection<>() {
            @Override
            public Outcome apply(Event event, Connection tx) {
                write(library, tx, INSERT);
                write(library, tx, INSERT);
                assertThat(rows()).as("rows before the commit").isZero();
                assertSessionCannotRollBack(tx);
                return Outcome.applied();
            }

            @Override
            public void reset(Connection tx) {
                long before = rows();
                write(library, tx, "delete from orders");
                assertThat(rows()).as("rows before the commit").isEqualTo(before);
                assertSessionCannotRollBack(tx);
            }
        };
        try (Fanout<Connection> node = Fanout.builder(PostgresStore.of(pool)).stream("orders", s -> s.entities("order"))
                .child("copy", c -> c.of("orders").transactional(copy))
                .settings(Settings.defaults().reconcileInterval(Duration.ofMillis(100)))
                .build()) {
            node.start();
            Appended appended = node.inTransaction(tx -> node.append(tx, placed));
            assertThat(node.awaitApplied("copy", appended, SOON)).isEqualTo(Applied.APPLIED);
            assertThat(rows()).isEqualTo(2);
            database.execute(INSERT);
            node.rebuilds().start("copy");
            assertThat(node.rebuilds().await("copy", SOON, progress -> {}).map(Rebuild::state))
                    .contains(Rebuild.State.DONE);
            assertThat(rows()).isEqualTo(2);
        }
    }

    @Test
    void inTransaction_fails_if_a_session_rolls_back_as_it_closes() throws Exception {
        assertThatThrownBy(() -> fanout.inTransaction(tx -> {
                    Appended appended = fanout.append(tx, placed);
                    write(Library.MYBATIS, tx, INSERT);
                    return appended;
                }))
                .hasStackTraceContaining("closed");
        assertStored(false, 0);
    }

    @Test
    void a_reset_may_recover_from_a_failure_and_commit_and_use_autocommit() throws Exception {
        Storage.of(store).lifecycle().resetProjection(tx -> {
            try (Statement statement = tx.createStatement()) {
                assertThat(catchThrowable(() -> statement.execute("truncate missing")))
                        .isInstanceOf(SQLException.class);
                tx.rollback();
                statement.execute("select from orders");
                tx.rollback();
                statement.execute(INSERT);
                tx.commit();
                assertThat(rows()).isOne();
                tx.setAutoCommit(true);
                statement.execute("vacuum orders");
                tx.setAutoCommit(false);
            }
            tx.setAutoCommit(true);
            try (Statement statement = tx.createStatement()) {
                statement.execute("vacuum orders");
            }
            tx.setAutoCommit(false);
            return true;
        });
    }

    @Test
    void inTransaction_keeps_an_explicit_rollback_and_the_class_of_the_driver() throws Exception {
        try (Fanout<Connection> unpooled =
                Fanout.builder(PostgresStore.of(database.dataSource())).build()) {
            unpooled.inTransaction(tx -> {
                assertThat(tx).isInstanceOf(PgConnection.class);
                try (Statement statement = tx.createStatement()) {
                    statement.execute(INSERT);
                }
                tx.rollback();
                return true;
            });
        }
        assertThat(rows()).isZero();
    }

    private void write(Library library, Connection tx, String sql) {
        if (library == Library.JDBI || library == Library.JDBI_TRANSACTION) {
            try (var handle = Jdbi.open(tx)) {
                if (library == Library.JDBI) {
                    handle.execute(sql);
                } else {
                    handle.useTransaction(inner -> inner.execute(sql));
                }
            }
        } else {
            var factory = library == Library.MYBATIS ? sessions : sessions(new ManagedTransactionFactory());
            try (SqlSession session = factory.openSession(tx)) {
                session.getMapper(Orders.class).write(sql);
            }
        }
    }

    private void assertSessionCannotRollBack(Connection tx) {
        try (SqlSession session = sessions.openSession(tx)) {
            assertThatThrownBy(() -> session.rollback(true)).hasMessageContaining("rollback() within");
        }
    }

    private SqlSessionFactory sessions(TransactionFactory transactions) {
        Configuration configuration = new Configuration(new Environment("test", transactions, pool));
        configuration.addMapper(Orders.class);
        return new SqlSessionFactoryBuilder().build(configuration);
    }

    private long rows() {
        return database.number("select count(*) from orders");
    }

    private void assertStored(boolean event, int rows) throws Exception {
        boolean found = fanout.inTransaction(tx -> fanout.find(tx, "order", "1").isPresent());
        assertThat(found).as("the event is stored").isEqualTo(event);
        assertThat(rows()).isEqualTo(rows);
    }
}
