// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.repartition;

import static dev.fanout.postgres.tests.kit.Engines.PATIENCE;
import static dev.fanout.postgres.tests.kit.Engines.STREAM;
import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Fanout;
import dev.fanout.InstanceSpec;
import dev.fanout.Repartition;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.ChildJvm;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Repartitions under load on two node processes, and kills one while a child is before its barrier. */
@Tag("long")
@FanoutTest
class RepartitionKilledTest {

    private static final int ASSETS = 50;
    private static final int LOCK = 4715;

    /** A JVM starts slowly next to the load. */
    private static final Duration START_LIMIT = Duration.ofMinutes(3);

    private final TestDatabase database;
    private final AtomicBoolean appending = new AtomicBoolean(true);
    private final AtomicLong appended = new AtomicLong();

    RepartitionKilledTest(TestDatabase database) {
        this.database = database;
    }

    @Test
    void from_2_to_8_to_3_partitions_nothing_is_lost_reordered_or_applied_twice() throws Exception {
        database.execute(Deliveries.TABLE);
        // While the test holds the lock, the deliveries of the child "table" stop inside their transactions.
        database.execute("create function hold() returns trigger language plpgsql as $$ begin"
                + " perform pg_advisory_xact_lock_shared(" + LOCK + "); return null; end $$;"
                + " create trigger hold after insert on delivery for each row"
                + " when (new.child = 'table') execute function hold()");
        try (HikariDataSource pool = database.pool(4);
                Fanout<Connection> application = NodeProcess.engine(pool);
                ChildJvm first = node("first");
                ChildJvm second = node("second")) {
            first.awaitLine("started", START_LIMIT);
            second.awaitLine("started", START_LIMIT);
            application.queue("jobs").register(InstanceSpec.of("worker"));
            List<CompletableFuture<Void>> appenders = IntStream.range(0, 2)
                    .mapToObj(no -> CompletableFuture.runAsync(() -> append(application), Engines.ASIDE))
                    .toList();
            try {
                until(() -> database.number("select count(distinct node) from fanout.lease") == 2);
                awaitMoreAppends();

                Repartition up = repartitionAndKill(application, first, second);
                try (ChildJvm replacement = node("replacement")) {
                    assertThat(up.await(PATIENCE)).isTrue();
                    replacement.awaitLine("started", START_LIMIT);
                    awaitMoreAppends();
                    application.repartition("copy", 3);
                    assertThat(application.repartition(STREAM, 3).await(PATIENCE))
                            .isTrue();
                    awaitMoreAppends();
                    appending.set(false);
                    appenders.forEach(CompletableFuture::join);
                    assertAllDelivered();
                }
            } finally {
                appending.set(false);
                appenders.forEach(CompletableFuture::join);
            }
        }
    }

    /** Repartitions to 8, and kills the node that is in a delivery transaction of a sealed partition. */
    private Repartition repartitionAndKill(Fanout<Connection> application, ChildJvm first, ChildJvm second)
            throws Exception {
        try (Connection holder = database.connect();
                Statement statement = holder.createStatement()) {
            statement.execute("select pg_advisory_lock(" + LOCK + ")");
            until(() -> !heldNodes().isEmpty());
            Repartition repartition = application.repartition(STREAM, 8);
            awaitMoreAppends();
            until(() -> database.number("select count(*) from fanout.log where partition >= 2") > 0);
            assertThat(repartition.waitingFor()).contains("table");
            String held = Awaitility.await()
                    .atMost(PATIENCE)
                    .until(this::heldNodes, nodes -> !nodes.isEmpty())
                    .get(0);
            (held.equals("first") ? first : second).kill();
            return repartition;
        }
    }

    private List<String> heldNodes() {
        return database.column("""
                select a.application_name from pg_locks l join pg_stat_activity a using (pid)
                 where l.locktype = 'advisory' and l.objid = %d and not l.granted and a.datname = current_database()
                """.formatted(LOCK));
    }

    private void assertAllDelivered() {
        assertThat(database.number("select count(*) from fanout.event")).isEqualTo(appended.get());
        Deliveries.assertExactlyOnceInOrder(database, "table");
        Deliveries.assertExactlyOnceInOrder(database, "below");
        Deliveries.assertAtLeastOnceInOrder(database, "external");
        Deliveries.assertQueuedOnceInOrder(database, "worker");
        Deliveries.assertAuditBalances(database);
        assertThat(database.number(
                        "select count(distinct l.partition) from fanout.log l"
                                + " join fanout.stream s on s.no = l.stream where s.name = ?",
                        STREAM))
                .isEqualTo(2 + 8 + 3);
    }

    /** Both appenders write to the same entities. They stay a bounded distance ahead of the slowest running child. */
    private void append(Fanout<Connection> application) {
        for (int i = 0; appending.get(); i++) {
            Engines.append(application, "asset-" + i % ASSETS);
            appended.incrementAndGet();
            if (i % ASSETS == 0) {
                until(() -> !appending.get() || appended.get() - Deliveries.count(database, "external") < 600);
            }
        }
    }

    private void awaitMoreAppends() {
        long target = appended.get() + 6 * ASSETS;
        until(() -> appended.get() >= target);
    }

    private ChildJvm node(String name) {
        String url = database.jdbcUrl();
        return ChildJvm.running(NodeProcess.class)
                .options("-Xmx96m", "-XX:+UseSerialGC")
                .arguments(url + (url.contains("?") ? "&" : "?") + "ApplicationName=" + name, database.user())
                .start();
    }

    private static void until(Callable<Boolean> condition) {
        Awaitility.await().atMost(PATIENCE).until(condition);
    }
}
