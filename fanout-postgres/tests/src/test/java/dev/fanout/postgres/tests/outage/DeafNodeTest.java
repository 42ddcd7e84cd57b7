// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.outage;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Fanout;
import dev.fanout.LagLimits;
import dev.fanout.Settings;
import dev.fanout.Status;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.kit.Diary;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.postgres.tests.kit.Warnings;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TcpProxy;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.sql.DataSource;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.postgresql.ds.PGSimpleDataSource;
import org.springframework.jdbc.datasource.DelegatingDataSource;

/**
 * A node whose listener alone is cut off, while another process appends. Guards against this failure: a row committed between the poll and the
 * listening waited for the next append. Guards against this failure: a listener was deaf for sixteen minutes.
 */
@FanoutTest
@Tag("long")
class DeafNodeTest {

    private static final String LISTENERS =
            "select count(*) from pg_stat_activity where application_name = 'fanout listener' and datname = current_database()";

    private final TestDatabase database;
    private final Diary diary = new Diary();
    private final List<Long> attempts = new CopyOnWriteArrayList<>();
    private TcpProxy ears;
    private HikariDataSource pool;
    private Fanout<Connection> host;

    DeafNodeTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void begin() {
        database.reset();
        ears = TcpProxy.inFrontOf(database.jdbcUrl());
        pool = database.pool(4);
        host = Engines.on(database.dataSource()).build();
    }

    @AfterEach
    void end() {
        host.close();
        pool.close();
        ears.close();
    }

    @Test
    void what_is_committed_before_the_node_listens_is_delivered_with_the_poll_an_hour_away() {
        ears.refuse();
        try (Fanout<Connection> node = node(Engines.BRISK.pollInterval(Duration.ofHours(1)))) {
            node.start();
            Engines.append(host, "x");
            diary.awaitLine("x", 1);
            assertThat(database.number(LISTENERS))
                    .as("the relay has looked and nobody listens")
                    .isZero();

            Engines.append(host, "x");
            ears.resume();

            diary.awaitLine("x", 2);
            Awaitility.await().atMost(Engines.PATIENCE).until(() -> database.number(LISTENERS) == 1);
            Engines.append(host, "x");
            diary.awaitLine("x", 3);
        }
        diary.assertToldOnceInOrder();
    }

    @Test
    void while_the_listener_is_deaf_events_come_by_the_poll() {
        try (Fanout<Connection> node = node(Engines.BRISK)) {
            node.start();
            Awaitility.await().atMost(Engines.PATIENCE).until(() -> database.number(LISTENERS) == 1);
            Engines.append(host, "x");
            diary.awaitLine("x", 1);

            ears.blackHole();
            for (int version = 2; version <= 4; version++) {
                Engines.append(host, "x");
                diary.awaitLine("x", version);
            }

            assertThat(ears.connections()).as("it has not noticed yet").isOne();
            ears.resume();
        }
        diary.assertToldOnceInOrder();
    }

    /** Guards against this failure: a listener spun against a server that refused it, or gave up while health stayed green. */
    @Test
    void a_listener_that_is_refused_tries_at_most_once_a_second_and_health_tells_until_it_is_let_in() {
        ears.refuse();
        try (Warnings warnings = new Warnings();
                Fanout<Connection> node = node(Engines.BRISK)) {
            node.start();
            Status status = Awaitility.await().atMost(Engines.PATIENCE).until(node::status, Status::deaf);
            assertThat(node.inspect().problems(status))
                    .filteredOn(problem -> problem.kind().equals("listen_down"))
                    .map(Status.Problem::severity)
                    .containsExactly(Status.Severity.WARNING);
            Awaitility.await().atMost(Engines.PATIENCE).until(() -> attempts.size() >= 3);
            Awaitility.await()
                    .atMost(Engines.PATIENCE)
                    .until(() -> warnings.ofAnyLevel().contains("kind=listen_down"));

            ears.resume();
            Awaitility.await().atMost(Engines.PATIENCE).until(node::status, now -> now.isHealthy() && !now.deaf());
            assertThat(database.number(LISTENERS)).isOne();
            assertThat(warnings.lines())
                    .filteredOn(line -> line.contains("problem started kind=listen_down"))
                    .hasSize(1);
        }
        for (int i = 1; i < attempts.size(); i++) {
            assertThat(Duration.ofNanos(attempts.get(i) - attempts.get(i - 1)))
                    .isGreaterThanOrEqualTo(Duration.ofSeconds(1));
        }
    }

    private Fanout<Connection> node(Settings settings) {
        PostgresStore store = PostgresStore.builder(pool).direct(deafened()).build();
        return Engines.on(Storage.of(store), 1)
                .settings(settings)
                .lagLimits(LagLimits.defaults().late(Duration.ofSeconds(1)))
                .child(
                        Engines.CHILD,
                        child -> child.of(Engines.STREAM).projection(diary).fromBeginning())
                .build();
    }

    /** Only the listener's connection goes by the proxy; the thread that opens it says what it is for. */
    private DataSource deafened() {
        PGSimpleDataSource proxied = new PGSimpleDataSource();
        proxied.setUrl(ears.jdbcUrl());
        proxied.setUser(database.user());
        proxied.setPassword(database.password());
        return new DelegatingDataSource(database.dataSource()) {
            @Override
            public Connection getConnection() throws SQLException {
                boolean listens = Thread.currentThread().getName().endsWith("-listener");
                if (!listens) {
                    return super.getConnection();
                }
                attempts.add(System.nanoTime());
                return proxied.getConnection();
            }
        };
    }
}
