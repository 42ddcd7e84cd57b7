// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.cutover;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import javax.sql.DataSource;
import org.awaitility.Awaitility;
import org.postgresql.PGConnection;
import org.springframework.jdbc.datasource.DelegatingDataSource;

/** A connection pool that can be disconnected and pointed at another database while its users keep running. */
final class MovablePool implements AutoCloseable {

    private final Set<Integer> backends = ConcurrentHashMap.newKeySet();
    private final HikariDataSource pool = new HikariDataSource();
    private final Semaphore mayConnect = new Semaphore(1);
    private volatile TestDatabase database;

    MovablePool(TestDatabase first) {
        database = first;
        pool.setMinimumIdle(0);
        pool.setMaximumPoolSize(12);
        pool.setDataSource(new DelegatingDataSource(first.dataSource()) {
            @Override
            public Connection getConnection() throws SQLException {
                mayConnect.acquireUninterruptibly();
                try {
                    Connection connection = database.connect();
                    backends.add(connection.unwrap(PGConnection.class).getBackendPID());
                    return connection;
                } finally {
                    mayConnect.release();
                }
            }
        });
    }

    DataSource dataSource() {
        return pool;
    }

    /** Terminates the sessions, also within a transaction. New connections wait for {@link #connectTo}. */
    void disconnect() {
        mayConnect.acquireUninterruptibly();
        Awaitility.await()
                .atMost(Engines.PATIENCE)
                .until(() -> database.number(
                                "select count(pg_terminate_backend(pid)) from pg_stat_activity where pid = any (?)",
                                backends.stream().mapToInt(Integer::intValue).toArray())
                        == 0);
        pool.getHikariPoolMXBean().softEvictConnections();
    }

    void connectTo(TestDatabase next) {
        database = next;
        mayConnect.release();
    }

    @Override
    public void close() {
        mayConnect.release();
        pool.close();
    }
}
