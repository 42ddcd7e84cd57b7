// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import com.zaxxer.hikari.pool.HikariPool;
import dev.fanout.Appended;
import dev.fanout.Applied;
import dev.fanout.Fanout;
import dev.fanout.FanoutException;
import dev.fanout.InstanceSpec;
import dev.fanout.StoreUnavailableException;
import dev.fanout.postgres.tests.kit.Diary;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import javax.sql.DataSource;
import org.hibernate.SessionFactory;
import org.hibernate.cfg.Configuration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.vendor.HibernateJpaDialect;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Calls that borrow a connection never end the transaction that the calling thread is in. */
@FanoutTest
@Tag("long")
class ApplicationTransactionTest {

    private static final ThreadLocal<Connection> BOUND = new InheritableThreadLocal<>();

    private final TestDatabase database;

    ApplicationTransactionTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void createTable() {
        database.reset();
        database.execute("create table note (id text)");
    }

    @ParameterizedTest(name = "{0}, autoCommit={1}, statement first={2}")
    @CsvSource({
        "aware, true, true",
        "aware, false, true",
        "aware, false, false",
        "aware around lazy, true, false",
        "aware around lazy, false, true",
        "lazy around aware, true, true",
        "lazy around aware, false, false"
    })
    void calls_work_inside_a_spring_transaction(String wrapping, boolean autoCommit, boolean statementFirst) {
        try (HikariDataSource pool = pool(autoCommit)) {
            DataSource managed = wrapping.equals("aware around lazy") ? new LazyConnectionDataSourceProxy(pool) : pool;
            DataSource aware = new TransactionAwareDataSourceProxy(managed);
            DataSource source = wrapping.equals("lazy around aware") ? new LazyConnectionDataSourceProxy(aware) : aware;
            callAndRollBack(new JdbcTransactionManager(managed), managed, source, statementFirst);
        }
    }

    @Test
    void calls_work_inside_a_jpa_transaction() {
        try (HikariDataSource pool = pool(true)) {
            Configuration configuration = new Configuration()
                    .setProperty("hibernate.connection.handling_mode", "DELAYED_ACQUISITION_AND_HOLD");
            configuration.getProperties().put("hibernate.connection.datasource", pool);
            try (SessionFactory sessions = configuration.buildSessionFactory()) {
                JpaTransactionManager manager = new JpaTransactionManager(sessions);
                manager.setDataSource(pool);
                manager.setJpaDialect(new HibernateJpaDialect());
                callAndRollBack(manager, pool, new TransactionAwareDataSourceProxy(pool), true);
            }
        }
    }

    @ParameterizedTest(name = "autoCommit={0}")
    @ValueSource(booleans = {true, false})
    void calls_work_with_any_thread_bound_data_source(boolean autoCommit) throws SQLException {
        try (HikariDataSource pool = pool(autoCommit);
                Fanout<Connection> fanout = Engines.on(new DelegatingDataSource(pool) {
                            @Override
                            public Connection getConnection() throws SQLException {
                                Connection current = BOUND.get();
                                return current == null
                                        ? super.getConnection()
                                        : new OneConnection(current).getConnection();
                            }
                        })
                        .build();
                Connection tx = pool.getConnection()) {
            tx.setAutoCommit(false);
            BOUND.set(tx);
            insert(tx);
            fanout.status();
            Engines.append(fanout, "a");
            tx.rollback();
        } finally {
            BOUND.remove();
        }
        assertOnlyTheAppendWasCommitted();
    }

    @ParameterizedTest(name = "autoCommit={0}")
    @ValueSource(booleans = {true, false})
    void a_data_source_with_a_single_connection_is_refused_during_its_transaction(boolean autoCommit)
            throws SQLException {
        Engines.on(database.dataSource()).build().close();
        try (Connection tx = database.connect()) {
            tx.setAutoCommit(autoCommit);
            try (Fanout<Connection> fanout = Engines.on(new OneConnection(tx)).build()) {
                tx.setAutoCommit(false);
                insert(tx);

                assertThatThrownBy(fanout::status)
                        .isInstanceOf(FanoutException.class)
                        .hasMessageContaining("inside a transaction of the application");

                assertThat(database.column("select id from note")).isEmpty();
                tx.commit();
                assertThat(database.column("select id from note")).hasSize(1);
            }
        }
    }

    @Test
    void a_pool_that_leaves_its_initial_sql_uncommitted_keeps_working() {
        try (HikariDataSource pool = pool(false)) {
            pool.setConnectionInitSql("select 1");
            try (Fanout<Connection> fanout =
                    Engines.on(new DelegatingDataSource(pool)).build()) {
                assertThat(Engines.append(fanout, "a")).isOne();
            }
        }
    }

    @Test
    void an_exhausted_pool_names_the_second_connection() {
        try (HikariDataSource pool = new AdjustableTimeoutPool()) {
            pool.setDataSource(database.dataSource());
            pool.setMaximumPoolSize(1);
            try (Fanout<Connection> fanout =
                    Engines.on(new TransactionAwareDataSourceProxy(pool)).build()) {
                new TransactionTemplate(new JdbcTransactionManager(pool)).executeWithoutResult(status -> {
                    pool.setConnectionTimeout(250);
                    assertThatThrownBy(fanout::status)
                            .isInstanceOf(StoreUnavailableException.class)
                            .hasMessageContaining("needs a second connection");
                });
            }
        }
    }

    private void callAndRollBack(
            PlatformTransactionManager manager, DataSource managed, DataSource source, boolean statementFirst) {
        JdbcTemplate jdbc = new JdbcTemplate(managed);
        new TransactionTemplate(manager).executeWithoutResult(status -> {
            if (statementFirst) {
                jdbc.update("insert into note values ('before')");
            }
            callEverything(source);
            jdbc.update("insert into note values ('after')");
            assertThat(jdbc.queryForObject("select count(*) from note", Integer.class))
                    .isEqualTo(statementFirst ? 2 : 1);
            status.setRollbackOnly();
        });
        assertOnlyTheAppendWasCommitted();
    }

    private static void callEverything(DataSource source) {
        try (Fanout<Connection> fanout = Engines.on(source)
                .child("search", child -> child.of(Engines.STREAM).projection(new Diary()))
                .child("reviews", child -> child.of(Engines.STREAM).queue())
                .build()) {
            fanout.start();
            assertThat(fanout.queue("reviews").register(InstanceSpec.of("x"))).isTrue();
            Appended appended = fanout.inTransaction(tx -> fanout.append(tx, Engines.renamed("a")));
            assertThat(fanout.awaitApplied("search", appended, Engines.PATIENCE))
                    .isEqualTo(Applied.APPLIED);
            assertThat(fanout.status().children()).hasSize(2);
            assertThat(fanout.children().pause("search")).isTrue();
            fanout.queue("reviews").claim(1, Duration.ofMinutes(1));
        } catch (Exception e) {
            throw new IllegalStateException(e);
        }
    }

    private void assertOnlyTheAppendWasCommitted() {
        assertThat(database.column("select id from note")).isEmpty();
        assertThat(database.column("select id from fanout.entity")).containsExactly("a");
    }

    private static void insert(Connection tx) throws SQLException {
        try (Statement statement = tx.createStatement()) {
            statement.execute("insert into note values ('a')");
        }
    }

    private HikariDataSource pool(boolean autoCommit) {
        HikariDataSource pool = new HikariDataSource();
        pool.setDataSource(database.dataSource());
        pool.setAutoCommit(autoCommit);
        pool.setMaximumPoolSize(4);
        pool.setMinimumIdle(0);
        return pool;
    }

    /** Applies a changed connection timeout at once. Hikari itself reads it only every 30 seconds. */
    private static final class AdjustableTimeoutPool extends HikariDataSource {
        @Override
        public Connection getConnection() throws SQLException {
            return getHikariPoolMXBean() instanceof HikariPool started
                    ? started.getConnection(getConnectionTimeout())
                    : super.getConnection();
        }
    }
}
