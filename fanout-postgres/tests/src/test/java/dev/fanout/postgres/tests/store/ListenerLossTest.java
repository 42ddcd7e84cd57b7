// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TcpProxy;
import dev.fanout.testkit.TestDatabase;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.postgresql.ds.PGSimpleDataSource;

/** Guards against this failure: a listener that was deaf for sixteen minutes, and one that was lost and spun, or never came back. */
@FanoutTest
@Tag("long")
class ListenerLossTest {

    private static final String LISTENERS =
            "select count(*) from pg_stat_activity where application_name = 'fanout listener' and datname = current_database()";

    @Test
    void a_killed_listener_connects_again_at_most_once_a_second_and_says_so(TestDatabase database) throws Exception {
        Heard heard = new Heard();
        try (Parts parts = Parts.open(database.pool(2), database.dataSource())) {
            parts.wakes.listen(heard);
            for (int kills = 1; kills <= 3; kills++) {
                heard.awaitConnected(kills);
                await().until(() -> parts.wakes.hold(0));
                database.execute("select pg_terminate_backend(pid) from pg_stat_activity where application_name ="
                        + " 'fanout listener' and datname = current_database()");
                await().atMost(Duration.ofSeconds(2)).until(() -> !parts.wakes.hold(0));
                assertThat(parts.wakes.letGo(0))
                        .as("what was lost proves nothing")
                        .isEmpty();
            }
            heard.awaitConnected(4);
            List<Long> times = heard.connections();
            for (int i = 1; i < times.size(); i++) {
                assertThat(Duration.ofNanos(times.get(i) - times.get(i - 1))).isGreaterThan(Duration.ofMillis(990));
            }
            parts.append(database.dataSource(), "a0");
            heard.awaitAppended(1);
        }
        await().until(() -> database.number(LISTENERS) == 0);
    }

    @Test
    void a_listener_that_is_deaf_is_noticed_and_made_again_within_15_seconds(TestDatabase database) throws Exception {
        Heard heard = new Heard();
        try (TcpProxy proxy = TcpProxy.inFrontOf(database.jdbcUrl());
                Parts parts = Parts.open(database.pool(2), through(proxy, database))) {
            parts.wakes.listen(heard);
            heard.awaitConnected(1);
            await().until(() -> parts.wakes.hold(0));

            proxy.blackHole();
            long begun = System.nanoTime();
            proxy.resumeWithNewConnectionsOnly();

            heard.awaitConnected(2);
            assertThat(Duration.ofNanos(heard.connections().get(1) - begun)).isLessThan(Duration.ofSeconds(15));
            // the old session may still hold the lock on the server: it is ended
            await().atMost(Duration.ofSeconds(15)).until(() -> parts.wakes.hold(0));
        }
    }

    @Test
    void a_dead_connection_does_not_keep_the_relay_from_letting_go(TestDatabase database) throws Exception {
        Heard heard = new Heard();
        try (TcpProxy proxy = TcpProxy.inFrontOf(database.jdbcUrl());
                Parts parts = Parts.open(database.pool(2), through(proxy, database))) {
            parts.wakes.listen(heard);
            heard.awaitConnected(1);
            await().until(() -> parts.wakes.hold(0));
            proxy.blackHole();

            assertThat(parts.wakes.letGo(0)).isEmpty();

            assertThat(heard.disconnections())
                    .as("the listener still waits for its network timeout")
                    .isZero();
            await().atMost(Engines.PATIENCE).until(() -> heard.disconnections() > 0);
            proxy.resume();
        }
    }

    @Test
    void an_idle_listener_is_quiet(TestDatabase database) throws Exception {
        Heard heard = new Heard();
        try (TcpProxy proxy = TcpProxy.inFrontOf(database.jdbcUrl());
                Parts parts = Parts.open(database.pool(2), through(proxy, database))) {
            parts.wakes.listen(heard);
            heard.awaitConnected(1);
            long before = proxy.roundTrips();
            parts.append(database.dataSource(), "a0");
            heard.awaitAppended(1);
            await().during(Duration.ofSeconds(3))
                    .atMost(Duration.ofSeconds(30))
                    .untilAsserted(() -> assertThat(proxy.roundTrips() - before).isLessThanOrEqualTo(1));
        }
    }

    @Test
    void without_a_connection_beside_the_pool_nothing_is_held(TestDatabase database) {
        // Hides the type: fanout opens direct connections from a PGSimpleDataSource or a HikariCP pool.
        try (Parts parts = Parts.open(opaque(database.dataSource()), null)) {
            assertThat(parts.storeContext.direct().available()).isFalse();
            parts.wakes.listen(new Heard());
            assertThat(parts.wakes.hold(0)).isFalse();
            assertThat(parts.wakes.letGo(0)).isEmpty();
            assertThat(parts.leases.beat(parts.leases.join("n", Duration.ofSeconds(10), java.util.Set.of())))
                    .isTrue();
        }
    }

    private static DataSource opaque(DataSource source) {
        return (DataSource) Proxy.newProxyInstance(
                DataSource.class.getClassLoader(),
                new Class<?>[] {DataSource.class},
                (proxy, method, arguments) -> method.invoke(source, arguments));
    }

    private static PGSimpleDataSource through(TcpProxy proxy, TestDatabase database) {
        PGSimpleDataSource source = new PGSimpleDataSource();
        source.setUrl(proxy.jdbcUrl());
        source.setUser(database.user());
        source.setPassword(database.password());
        source.setConnectTimeout(2);
        source.setLoginTimeout(2);
        return source;
    }
}
