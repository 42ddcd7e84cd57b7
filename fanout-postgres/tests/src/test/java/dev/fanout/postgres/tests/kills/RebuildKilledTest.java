// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.kills;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.Fanout;
import dev.fanout.Rebuild;
import dev.fanout.Rebuilds.Option;
import dev.fanout.postgres.tests.kills.RebuildingProcess.Point;
import dev.fanout.postgres.tests.kit.Accounts;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.postgres.tests.kit.ToldTable;
import dev.fanout.testkit.ChildJvm;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A rebuild goes on where it was when the process that did it is killed, at whatever point. */
@FanoutTest
@Tag("long")
@Tag("core")
class RebuildKilledTest {

    private static final int KILLS = Integer.getInteger("fanout.kills", 3);
    private static final int EVENTS = 3_000;

    @BeforeEach
    void fresh(TestDatabase database) {
        database.reset();
    }

    @Test
    void each_kill_costs_a_page_at_the_most_and_nothing_is_there_twice(TestDatabase database) throws Exception {
        ToldTable table = new ToldTable("told");
        table.create(database);
        AtomicInteger told = new AtomicInteger();
        try (HikariDataSource pool = database.pool(6)) {
            try (Fanout<Connection> fanout = RebuildingProcess.engine(pool, at -> {})) {
                fanout.start();
                append(fanout, EVENTS);
                await().atMost(Engines.PATIENCE).until(() -> fanout.status().isDrained());
            }
            try (Fanout<Connection> idle = RebuildingProcess.engine(pool, at -> {})) {
                idle.rebuilds().start("told");
            }
            for (int kill = 0; kill < KILLS; kill++) {
                killAt(
                        RebuildingProcess.class,
                        kill == 0
                                ? Point.WHILE_EMPTYING
                                : kill % 2 == 0 ? Point.BEFORE_THE_EFFECT : Point.AFTER_THE_EFFECT,
                        database);
            }
            try (Fanout<Connection> fanout = RebuildingProcess.engine(pool, at -> {
                if (at == Point.AFTER_THE_EFFECT) {
                    told.incrementAndGet();
                }
            })) {
                fanout.start();
                Rebuild end = fanout.rebuilds()
                        .await("told", Engines.PATIENCE, progress -> {})
                        .orElseThrow();
                assertThat(end.state()).as(end.toString()).isEqualTo(Rebuild.State.DONE);
                assertThat(end.parked()).isZero();
            }
        }
        assertThat(table.contents(database)).isEqualTo(database.column("""
                select t.id || ' ' || string_agg(e.version::text, ' ' order by e.version)
                  from fanout.event e join fanout.entity t on t.no = e.entity_no group by t.id order by t.id"""));
        assertThat(told.get()).as("events told by the last process").isLessThan(EVENTS);
        Accounts.assertConserved(database);
    }

    @Test
    void a_copy_is_filled_takes_over_and_serves_whenever_its_process_is_killed(TestDatabase database) throws Exception {
        CopiedTable.create(database);
        try (HikariDataSource pool = database.pool(6)) {
            try (Fanout<Connection> fanout = CopyingProcess.engine(pool, at -> {})) {
                fanout.start();
                append(fanout, 400);
                await().atMost(Engines.PATIENCE).until(() -> fanout.status().isDrained());
            }
            try (Fanout<Connection> idle = CopyingProcess.engine(pool, at -> {})) {
                idle.rebuilds().start("copied", Option.BESIDE);
                killAt(CopyingProcess.class, CopyingProcess.Point.WHILE_FILLING, database);
                append(idle, 30);
                killAt(CopyingProcess.class, CopyingProcess.Point.BEFORE_ACTIVATING, database);
                append(idle, 30);
            }
            assertThat(database.column("select generation::text from serving")).isEmpty();
            try (Fanout<Connection> fanout = CopyingProcess.engine(pool, at -> {})) {
                fanout.start();
                assertThat(fanout.rebuilds()
                                .await("copied", Engines.PATIENCE, progress -> {})
                                .orElseThrow()
                                .state())
                        .isEqualTo(Rebuild.State.DONE);
                await().atMost(Engines.PATIENCE).until(() -> fanout.status().isDrained());
            }
        }
        assertThat(database.column("select generation::text from serving")).containsExactly("1");
        assertThat(CopiedTable.contents(database)).isEqualTo(database.column("""
                select '1: ' || t.id || ' ' || string_agg(e.version::text, ' ' order by e.version)
                  from fanout.event e join fanout.entity t on t.no = e.entity_no group by t.id order by t.id"""));
        assertThat(database.number("select count(*) from (select distinct asset, version from mail) m"))
                .as("each event was new to somebody")
                .isEqualTo(460);
        assertThat(database.number("select count(*) from mail where generation = 1 and version <= 4"))
                .as("and none of those from before to the copy")
                .isZero();
    }

    private static void killAt(Class<?> program, Enum<?> point, TestDatabase database) {
        try (ChildJvm process = ChildJvm.running(program)
                .options("-Xmx64m", "-XX:+UseSerialGC")
                .arguments(database.jdbcUrl(), database.user(), point.name())
                .start()) {
            process.awaitLine("in flight", Engines.PATIENCE);
            process.kill();
        }
    }

    private static void append(Fanout<Connection> fanout, int events) throws Exception {
        List<Append> batch = new ArrayList<>();
        for (int i = 0; i < events; i++) {
            batch.add(Engines.renamed("a" + i % 100));
        }
        fanout.inTransaction(tx -> fanout.append(tx, batch));
    }
}
