// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.kills;

import static dev.fanout.postgres.tests.kills.SlowHandlerProcess.MAIL_MILLIS;
import static dev.fanout.postgres.tests.kills.SlowHandlerProcess.UPDATE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Fanout;
import dev.fanout.postgres.tests.kit.Books;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.ChildJvm;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;

/**
 * Sends signals to a process whose slow handler works on a backlog, with default settings. The bounds count calls, because a
 * loaded machine makes fewer calls per second, never more. The scenarios mostly wait, so they run concurrently.
 */
@FanoutTest
@Tag("long")
@Tag("core")
class SlowHandlerSignalsTest {

    private static final Duration LIMIT = Duration.ofMinutes(2);
    private static final int EVENTS = 500;

    private interface Scenario {
        void run(TestDatabase database, ChildJvm slow, Fanout<Connection> successor) throws Exception;
    }

    @TestFactory
    List<DynamicTest> scenarios(TestDatabase shared) {
        return List.of(
                start(shared, "SIGTERM starts no call and repeats none", "held", EVENTS, this::terminate),
                start(shared, "SIGKILL repeats at most two seconds of calls", "mails", EVENTS, this::kill),
                start(shared, "after SIGCONT only the running call finishes", "mails", 100, this::pause),
                start(shared, "a row stays locked for a second and one call", "accounts", EVENTS, this::update));
    }

    private void terminate(TestDatabase database, ChildJvm slow, Fanout<Connection> successor) {
        awaitCalls(slow, SlowHandlerProcess.HELD_CALL);
        slow.terminate();
        slow.awaitLine("closed in time: true", LIMIT);
        slow.awaitExit(LIMIT);
        assertThat(slow.output().lines().dropWhile(line -> !line.equals("close is waiting")))
                .contains("close is waiting")
                .doesNotContain("handler called");

        assertThat(repeatsAfterTakeover(database, successor)).isZero();
    }

    private void kill(TestDatabase database, ChildJvm slow, Fanout<Connection> successor) {
        awaitCalls(slow, 25);
        slow.kill();

        assertThat(repeatsAfterTakeover(database, successor)).isLessThanOrEqualTo(2_000 / MAIL_MILLIS);
    }

    private void pause(TestDatabase database, ChildJvm slow, Fanout<Connection> successor) {
        awaitCalls(slow, 8);
        slow.pause();
        repeatsAfterTakeover(database, successor);
        successor.close();
        long last = database.number("select max(no) from mail");
        slow.resume();
        // The resumed node handles this event only after its old batch has ended.
        Engines.append(successor, "marker");
        await().atMost(LIMIT).until(() -> database.number("select count(*) from mail where asset = 'marker'") > 0);

        assertThat(database.number("select count(*) from mail where no > ? and asset <> 'marker'", last))
                .as("late calls")
                .isLessThanOrEqualTo(1);
    }

    private void update(TestDatabase database, ChildJvm slow, Fanout<Connection> unused) {
        awaitCalls(slow, 1);
        database.execute("update account set balance = 1 where id = '0'");

        assertThat(database.number("""
                        select count(*) from account
                         where written_by = (select written_by from account where id = '0')"""))
                .as("calls in the transaction that the update waited for")
                .isBetween(1L, 1_000 / UPDATE_MILLIS + 1);
    }

    private static void awaitCalls(ChildJvm slow, int calls) {
        for (int i = 0; i < calls; i++) {
            slow.awaitLine("handler called", LIMIT);
        }
    }

    private static long repeatsAfterTakeover(TestDatabase database, Fanout<Connection> successor) {
        successor.start();
        await().atMost(LIMIT)
                .until(() -> database.number("select count(distinct (asset, version)) from mail") == EVENTS);
        new Books(database).awaitDrained();
        return database.number("select count(*) from mail") - EVENTS;
    }

    private static DynamicTest start(TestDatabase shared, String name, String handler, int assets, Scenario scenario) {
        FutureTask<Boolean> result = new FutureTask<>(() -> {
            try (TestDatabase database = shared.server().createDatabase();
                    HikariDataSource pool = database.pool(4);
                    Fanout<Connection> fanout = handler.equals("accounts")
                            ? SlowHandlerProcess.accounts(pool)
                            : SlowHandlerProcess.mails(pool, "successor")) {
                database.execute(SlowHandlerProcess.TABLES);
                database.execute("insert into account (id) select generate_series(0, ?)", assets - 1);
                fanout.inTransaction(tx -> {
                    for (int i = 0; i < EVENTS; i++) {
                        Engines.append(fanout, tx, "" + i % assets);
                    }
                    return EVENTS;
                });
                try (ChildJvm slow = ChildJvm.running(SlowHandlerProcess.class)
                        .options("-Xmx64m", "-XX:+UseSerialGC")
                        .arguments(database.jdbcUrl(), database.user(), handler)
                        .start()) {
                    scenario.run(database, slow, fanout);
                }
            }
            return true;
        });
        Engines.ASIDE.execute(result);
        return DynamicTest.dynamicTest(name, result::get);
    }
}
