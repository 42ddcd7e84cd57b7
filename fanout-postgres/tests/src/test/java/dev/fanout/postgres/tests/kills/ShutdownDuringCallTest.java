// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.kills;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.ChildJvm;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.postgresql.ds.PGSimpleDataSource;

/** A shutdown hook closes the engine during a suspected event's call, which ignores the interrupt. */
@FanoutTest
@Tag("long")
class ShutdownDuringCallTest {

    public static void main(String[] arguments) {
        PGSimpleDataSource source = new PGSimpleDataSource();
        source.setURL(arguments[0]);
        source.setUser(arguments[1]);
        source.setPassword(arguments[2]);
        Semaphore called = new Semaphore(0);
        Fanout<Connection> fanout = Engines.started(source, event -> {
            if (arguments[3].equals("handler")) {
                System.exit(7);
            }
            called.release();
            new Semaphore(0).acquireUninterruptibly();
            return Outcome.applied();
        });
        Runtime.getRuntime().addShutdownHook(new Thread(() -> fanout.close(Duration.ofMillis(100))));
        called.acquireUninterruptibly();
        System.exit(7);
    }

    @ParameterizedTest
    @CsvSource({"deploy, 0", "handler, 1"})
    void only_an_exit_in_the_handler_counts_against_the_event(String cause, long notes, TestDatabase database)
            throws Exception {
        database.reset();
        try (Fanout<Connection> host = Engines.on(database.dataSource())
                .child(
                        Engines.CHILD,
                        child -> child.of(Engines.STREAM).fromBeginning().projection(event -> Outcome.applied()))
                .build()) {
            Engines.append(host, "asset-1");
        }
        // A node without the child publishes the event, so that the next owner finds it at once.
        try (Fanout<Connection> relay = Engines.on(database.dataSource()).build()) {
            relay.start();
            await().atMost(Engines.PATIENCE).until(() -> database.number("select count(*) from fanout.log") == 1);
        }
        database.execute("insert into fanout.lease (resource, token, deaths) values ('child/search/0', 2, 2)"
                + " on conflict (resource) do update set deaths = 2");
        try (ChildJvm replica = ChildJvm.running(ShutdownDuringCallTest.class)
                .arguments(database.jdbcUrl(), database.user(), String.valueOf(database.password()), cause)
                .start()) {
            assertThat(replica.awaitExit(Engines.PATIENCE)).isEqualTo(7);
        }
        assertThat(database.number("select count(calling) from fanout.lease")).isEqualTo(notes);
    }
}
