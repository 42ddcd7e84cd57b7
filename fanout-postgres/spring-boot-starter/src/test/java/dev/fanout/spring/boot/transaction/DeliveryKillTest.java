// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.transaction;

import static dev.fanout.spring.boot.transaction.Application.CHILD;
import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Applied;
import dev.fanout.testkit.ChildJvm;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.transaction.event.TransactionPhase;

/** SIGKILL just before a delivery commits, and again just after it has committed. */
@FanoutTest
@Tag("long")
@Tag("core")
class DeliveryKillTest {

    private static final Duration TIMEOUT = Duration.ofMinutes(3);
    private static final Duration LEASE = Duration.ofSeconds(6);

    @ParameterizedTest(name = "jpa={0}")
    @ValueSource(booleans = {false, true})
    void effectsHappenOnceAcrossKills(boolean jpa, TestDatabase database) throws Exception {
        database.reset();
        Application.createTables(database);
        killAt(TransactionPhase.BEFORE_COMMIT, jpa, database);
        assertThat(database.number("select count(*) from effect")).isZero();
        killAt(TransactionPhase.AFTER_COMMIT, jpa, database);
        assertThat(database.number("select count(*) from effect")).isPositive();

        try (Application app = new Application(database.pool(6), jpa, LEASE, Application::writeEverywhere)) {
            assertThat(app.fanout.awaitApplied(CHILD, app.append("c").get(0), TIMEOUT))
                    .isEqualTo(Applied.APPLIED);
            for (String id : List.of("a", "b", "c")) {
                assertThat(database.column("select writer from effect where id = ? order by 1", id))
                        .isEqualTo(Application.WRITERS);
                assertThat(app.auditVersion(id)).isEqualTo(2);
            }
            assertThat(database.column("select balance from account"))
                    .isEqualTo(jpa ? List.of("1", "1", "1") : List.of());
        }
    }

    private static void killAt(TransactionPhase phase, boolean jpa, TestDatabase database) {
        try (ChildJvm child = ChildJvm.running(Child.class)
                .options("-Xmx256m")
                .arguments(database.jdbcUrl(), database.user(), database.password(), "" + jpa, phase.name())
                .start()) {
            child.awaitLine("reached " + phase, TIMEOUT);
            child.kill();
        }
    }

    /** Delivers until the given phase, and waits there to be killed. */
    public static final class Child {

        private Child() {}

        public static void main(String[] arguments) throws Exception {
            HikariDataSource pool = new HikariDataSource();
            pool.setJdbcUrl(arguments[0]);
            pool.setUsername(arguments[1]);
            pool.setPassword(arguments[2]);
            TransactionPhase stop = TransactionPhase.valueOf(arguments[4]);
            Services.Phases hang = new Services.Phases(phase -> {
                if (phase != stop) {
                    return;
                }
                while (true) {
                    System.out.println("reached " + phase);
                    LockSupport.park();
                }
            });
            Application application = new Application(pool, Boolean.parseBoolean(arguments[3]), LEASE, (app, id) -> {
                app.writeEverywhere(id);
                app.context.publishEvent(hang);
            });
            if (stop == TransactionPhase.BEFORE_COMMIT) {
                application.append("a", "b");
            }
            new CountDownLatch(1).await();
        }
    }
}
