// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.host;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import com.zaxxer.hikari.util.Credentials;
import dev.fanout.Fanout;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.internal.jdbc.DirectConnections;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Properties;
import java.util.concurrent.atomic.AtomicReference;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.postgresql.PGConnection;
import org.postgresql.ds.PGSimpleDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;

/** The store's own connections log in as the pool would at that moment, and with its driver properties. */
@FanoutTest
@Tag("long")
class CredentialsTest {

    private final TestDatabase database;
    private final AtomicReference<String> password = new AtomicReference<>("first");
    private final AtomicReference<String> presented = new AtomicReference<>("none");

    CredentialsTest(TestDatabase database) {
        this.database = database;
    }

    @Test
    void a_credentials_provider_is_asked_for_every_connection() throws SQLException {
        try (HikariDataSource pool = new HikariDataSource()) {
            pool.setDataSource(recording());
            pool.setCredentialsProvider(() -> Credentials.of(database.user(), password.get()));
            assertFollowsRotation(pool, pool, () -> password.set("second"));
        }
    }

    @Test
    void an_overridden_getCredentials_is_used_behind_spring_proxies() throws SQLException {
        try (HikariDataSource pool = new HikariDataSource() {
            @Override
            public Credentials getCredentials() {
                return Credentials.of(database.user(), password.get());
            }
        }) {
            pool.setDataSource(recording());
            DataSource wrapped = new TransactionAwareDataSourceProxy(new LazyConnectionDataSourceProxy(pool));
            assertFollowsRotation(pool, wrapped, () -> password.set("second"));
        }
    }

    @Test
    void an_overridden_getPassword_is_used() throws SQLException {
        try (HikariDataSource pool = new HikariDataSource() {
            @Override
            public String getPassword() {
                return password.get();
            }
        }) {
            pool.setDataSource(recording());
            pool.setUsername(database.user());
            assertFollowsRotation(pool, pool, () -> password.set("second"));
        }
    }

    @Test
    void a_password_set_through_the_mxbean_is_used() throws SQLException {
        try (HikariDataSource pool = new HikariDataSource()) {
            pool.setDataSource(recording());
            pool.setUsername(database.user());
            pool.setPassword("first");
            assertFollowsRotation(pool, pool, () -> pool.getHikariConfigMXBean().setPassword("second"));
        }
    }

    @Test
    void a_provider_works_with_a_data_source_class_name() throws SQLException {
        try (HikariDataSource pool = new HikariDataSource()) {
            pool.setDataSourceClassName(PGSimpleDataSource.class.getName());
            pool.addDataSourceProperty("url", database.jdbcUrl());
            pool.setUsername("no_such_role");
            pool.setCredentialsProvider(() -> Credentials.of(database.user(), database.password()));
            try (Connection own = open(DirectConnections.of(pool, null))) {
                assertThat(own.getMetaData().getUserName()).isEqualTo(database.user());
            }
        }
    }

    @Test
    void a_provider_and_numeric_properties_work_with_a_url() throws SQLException {
        try (HikariDataSource pool = new HikariDataSource()) {
            Properties properties = new Properties();
            properties.put("prepareThreshold", 0);
            pool.setJdbcUrl(database.jdbcUrl());
            pool.setDataSourceProperties(properties);
            pool.setUsername("no_such_role");
            pool.setCredentialsProvider(() -> Credentials.of(database.user(), database.password()));
            try (Connection own = open(DirectConnections.of(pool, null))) {
                assertThat(own.getMetaData().getUserName()).isEqualTo(database.user());
                assertThat(own.unwrap(PGConnection.class).getPrepareThreshold()).isZero();
            }
        }
    }

    @Test
    void the_pool_made_by_connect_has_its_socket_timeout() throws Exception {
        PostgresStore store = PostgresStore.connect(database.jdbcUrl(), database.user(), database.password());
        try (Fanout<Connection> fanout = Engines.on(Storage.of(store), 1).build()) {
            assertThat(fanout.inTransaction(Connection::getNetworkTimeout)).isEqualTo(60_000);
        }
    }

    private void assertFollowsRotation(HikariDataSource pool, DataSource given, Runnable rotate) throws SQLException {
        // With its only connection open, the pool logs in no more.
        pool.setMaximumPoolSize(1);
        pool.getConnection().close();
        DirectConnections direct = DirectConnections.of(given, null);
        presented.set("none");
        open(direct).close();
        assertThat(presented).hasValue("first");
        rotate.run();
        open(direct).close();
        assertThat(presented).hasValue("second");
    }

    private static Connection open(DirectConnections direct) {
        return direct.open("test", Duration.ofSeconds(30)).orElseThrow();
    }

    /** The test server accepts any password, so this data source records the one that it was given. */
    private DataSource recording() {
        PGSimpleDataSource source = new PGSimpleDataSource() {
            private static final long serialVersionUID = 1L;

            @Override
            public Connection getConnection(String user, String given) throws SQLException {
                presented.set(String.valueOf(given));
                return database.connect();
            }
        };
        source.setUrl(database.jdbcUrl());
        return source;
    }
}
