// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Fanout;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.ChildJvm;
import dev.fanout.testkit.EmbeddedPostgres;
import dev.fanout.testkit.TcpProxy;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Three Spring processes and a standby go through a rolling deploy, an event that kills its process, a repartition and a
 * switchover, while all processes place orders. The test only restarts dead processes, as an orchestrator would.
 */
@Tag("long")
@Timeout(600)
class ReplicatedApplicationTest {

    private static final Duration LIMIT = Duration.ofMinutes(3);
    private static final int REPLICAS = 3;
    private static final String TABLES = """
            create table shop as select true as open;
            create table fatal_request ();
            create table orders (id bigserial primary key, fatal boolean not null);
            create table mail (id bigint);
            create table booking (id bigint);
            create table total as select 0::bigint as orders""";

    private final EmbeddedPostgres primary =
            EmbeddedPostgres.builder().set("wal_keep_size", "1GB").start();
    private TestDatabase database = primary.template(empty -> {}).newDatabase();
    private final EmbeddedPostgres standby =
            EmbeddedPostgres.builder().standbyOf(primary.port()).start();
    private final TcpProxy address = TcpProxy.inFrontOf(database.jdbcUrl());
    private final List<ChildJvm> replicas = new ArrayList<>();
    private int deaths;

    @AfterEach
    void stop() {
        for (ChildJvm replica : replicas) {
            replica.close();
            System.out.println(replica.output());
        }
        address.close();
        standby.close();
        primary.close();
    }

    @Test
    void onlyTheFatalEventNeedsAnOperator() {
        database.execute(TABLES);
        for (int i = 0; i < REPLICAS; i++) {
            replicas.add(start());
        }
        awaitTraffic();

        deploy();
        placeFatalOrder();
        repartition();
        switchOver();

        database.execute("update shop set open = false");
        awaitHandled(Long.MAX_VALUE);
        List<String> orders = database.column("select id from orders order by id");
        assertThat(database.column("select id from booking order by id")).isEqualTo(orders);
        assertThat(database.column("select id from mail except select id from orders"))
                .isEmpty();
        try (Fanout<Connection> operator = operator()) {
            eventually(() -> assertThat(operator.inspect().problems(operator.status()))
                    .extracting(problem -> problem.kind() + " " + problem.subject())
                    .containsExactly("parked_events send-mail"));
            assertThat(operator.children().parked("send-mail"))
                    .extracting(parked -> parked.entity().id())
                    .isEqualTo(database.column("select id from orders where fatal"));
        }
        assertThat(database.number("select orders from total")).isEqualTo(orders.size());
        assertThat(deaths).isBetween(1, 5);
    }

    private void deploy() {
        for (int i = 0; i < REPLICAS; i++) {
            try (ChildJvm old = replicas.set(i, start())) {
                old.terminate();
                old.awaitExit(LIMIT);
            }
            awaitTraffic();
        }
    }

    private void placeFatalOrder() {
        database.execute("insert into fatal_request default values");
        eventually(() -> assertThat(database.number("select count(*) from fanout.parked_event"))
                .isPositive());
        awaitTraffic();
    }

    private void repartition() {
        try (Fanout<Connection> operator = operator()) {
            database.column("select name from fanout.stream").forEach(stream -> operator.repartition(stream, 6));
        }
        awaitTraffic();
    }

    /** A primary that shuts down cleanly sends all its commits to the standby first. */
    private void switchOver() {
        primary.stop();
        database = standby.database(database.name());
        assertThat(database.text("select pg_promote()")).isEqualTo("t");
        address.moveTo(database.jdbcUrl());
        awaitTraffic();
        assertThat(database.number("select count(*) from fanout.incarnation")).isEqualTo(2);
    }

    /** Waits until all processes run, and 20 further orders are placed and handled. */
    private void awaitTraffic() {
        eventually(
                () -> assertThat(replicas).allMatch(replica -> replica.output().contains("shop is ready")));
        long before = database.number("select count(*) from orders");
        eventually(
                () -> assertThat(database.number("select count(*) from orders")).isGreaterThan(before + 20));
        awaitHandled(database.number("select max(id) from orders"));
    }

    private void awaitHandled(long lastOrder) {
        String unhandled = """
                select id from orders
                 where id <= ? and (id not in (select id from booking) or not fatal and id not in (select id from mail))""";
        eventually(() -> assertThat(database.column(unhandled, lastOrder)).isEmpty());
    }

    private void eventually(ThrowingRunnable assertion) {
        await().atMost(LIMIT)
                .pollInSameThread()
                .pollInterval(Duration.ofMillis(250))
                .untilAsserted(() -> {
                    replicas.replaceAll(replica -> replica.isAlive() ? replica : restart(replica));
                    assertion.run();
                });
    }

    private ChildJvm restart(ChildJvm dead) {
        dead.close();
        if (dead.awaitExit(LIMIT) != ReplicatedShop.KILLED_BY_EVENT || ++deaths > 5) {
            throw new IllegalStateException(
                    "unexpected exit, with " + deaths + " deaths by the event:\n" + dead.output());
        }
        return start();
    }

    private ChildJvm start() {
        return ChildJvm.running(ReplicatedShop.class)
                .options("-Xmx192m", "-XX:+UseSerialGC")
                .arguments(
                        "--spring.main.banner-mode=off",
                        "--spring.autoconfigure.exclude=org.springframework.boot.hibernate.autoconfigure.HibernateJpaAutoConfiguration,"
                                + "org.springframework.boot.jooq.autoconfigure.JooqAutoConfiguration",
                        "--spring.data.jpa.repositories.enabled=false",
                        "--spring.datasource.url=" + address.jdbcUrl(),
                        "--spring.datasource.username=" + database.user(),
                        "--spring.datasource.password=" + database.password(),
                        "--fanout.lease-length=6s")
                .start();
    }

    private Fanout<Connection> operator() {
        return Fanout.builder(PostgresStore.of(database.dataSource())).build();
    }
}
