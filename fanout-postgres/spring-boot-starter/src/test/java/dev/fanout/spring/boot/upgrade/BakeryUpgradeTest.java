// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.upgrade;

import static dev.fanout.spring.boot.upgrade.BakeryApplication.EVERY_SECOND;
import static dev.fanout.spring.boot.upgrade.BakeryApplication.SCHEDULES;
import static dev.fanout.spring.boot.upgrade.OrderApplication.TIMEOUT;
import static dev.fanout.spring.boot.upgrade.OrderApplication.deliveries;
import static dev.fanout.spring.boot.upgrade.OrderApplication.publish;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Fanout;
import dev.fanout.Queue;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.upgrade.BakeryApplication.Invoiced;
import dev.fanout.spring.boot.upgrade.BakeryApplication.LoafOrdered;
import dev.fanout.spring.boot.upgrade.BakeryApplication.Opened;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.PostgresServer;
import dev.fanout.testkit.TestDatabase;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.transaction.annotation.Transactional;

/** Opens a dump of schema V79 that release 0.14.0 wrote. {@code .ci/upgrade-dumps/BakeryDumpGenerator.java} describes it. */
@FanoutTest
@Tag("long")
@Tag("core")
class BakeryUpgradeTest {

    private static final int LOAVES = 200;

    private static final String EVENTS =
            "select concat_ws(' ', seq, id, entity_no, version, type, streams, payload, headers) from fanout.event";
    private static final String CALLS = "select id from delivery where handler = ? order by no";
    private static final String LAST_DUE = """
            select e.headers::jsonb ->> 'due-at'
              from fanout.entity n join fanout.event e on e.entity_no = n.no and e.version = n.version
             where n.id = ?""";
    private static final String CLAIMED_LOAVES = """
            select n.id
              from fanout.queue_flight f
              join fanout.queue_item i on i.instance = f.instance and i.no = any (f.items)
              join fanout.entity n on n.no = i.entity_no
             where f.step = (select max(step) from fanout.queue_flight where instance = f.instance)
               and exists (select from unnest(f.holders) holder where holder & 1024 <> 0)""";

    /** Is {@link Invoiced} with another name for {@code number}. */
    @FanoutEvent(type = "invoice.issued", entity = "invoice", id = "id", tenant = "shop")
    record Renamed(String shop, String id, int amount) {}

    static class RenamingLedger {

        @FanoutHandler("ledger")
        @Transactional
        void open(Opened account) {}

        @FanoutHandler("ledger")
        @Transactional
        void book(Renamed invoice) {}
    }

    private final TestDatabase database;
    private final DataSource pool;

    BakeryUpgradeTest(PostgresServer server) throws Exception {
        database = server.createDatabase();
        Dump.load(database, "bakery");
        database.execute(PaymentUpgradeTest.ADOPT_DATABASE);
        pool = database.pool(24);
    }

    @AfterEach
    void dropDatabase() {
        database.close();
    }

    @Test
    void schedules_jobs_and_the_held_tenant_keep_their_state_and_continue() {
        List<String> events = database.column(EVENTS);
        String failingRun = database.text(LAST_DUE, "stocktake");
        String pausedRun = database.text(LAST_DUE, "newsletter");
        List<String> baked = calls("loaves");
        List<String> claimed = database.column(CLAIMED_LOAVES);
        assertThat(claimed)
                .as("the running job, and those that are claimed ahead")
                .filteredOn(loaf -> !baked.contains(loaf))
                .hasSizeGreaterThan(2);

        bakery(true).run(context -> {
            Fanout<?> fanout = context.getBean(Fanout.class);
            publish(context, new Invoiced("north", "north-bill", 3), new Invoiced("south", "south-bill", 2));
            publish(context, loaves().map(id -> new LoafOrdered(id, 2)).toArray());
            awaitDeliveries("ledger south-bill 1,2", "cakes wedding 1");
            awaitNumber("select count(*) from delivery where handler = 'loaves' and number = 2", LOAVES);

            assertThat(deliveries(database)).contains("ledger north-bill 1");
            assertThat(fanout.children().parked("ledger")).isEmpty();
            assertThat(fanout.queue("cakes").allDead(10))
                    .singleElement()
                    .satisfies(dead -> assertThat(dead.cause()).contains("cakes has failed"));
            assertThat(fanout.queue(SCHEDULES).paused(10)).hasSize(1);
            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(fanout.status().problems())
                            .anyMatch(problem -> problem.cause().contains("stocktake has failed")));
        });

        bakery(false).run(context -> {
            Fanout<?> fanout = context.getBean(Fanout.class);
            Queue schedules = fanout.queue(SCHEDULES);
            // Skips the pause after the last failure, which may be a minute.
            schedules.retryNow("default", "stocktake");
            awaitDeliveries("ledger north-bill 1,2,3", "stocktake " + failingRun + " 1");
            assertThat(calls("newsletter")).isEmpty();
            assertThat(calls("cakes")).containsExactly("birthday", "wedding");

            assertThat(schedules.resume("default", "newsletter")).isTrue();
            assertThat(fanout.queue("cakes").requeueAll()).isEqualTo(1);
            awaitDeliveries("newsletter " + pausedRun + " 1", "cakes bad 1");
            Drained.await(fanout, TIMEOUT);
        });

        assertThat(database.column(EVENTS)).containsAll(events);
        assertThat(calls("stocktake")).containsExactly(failingRun);
        assertThat(calls("newsletter")).containsExactly(pausedRun);
        assertThat(database.column("select entity_id from fanout.timer"))
                .containsExactlyInAnyOrder("stocktake", "newsletter");
        assertThat(calls("cakes")).containsExactly("birthday", "wedding", "bad");
        assertThat(calls("ledger"))
                .containsExactly(
                        "ann", "north-bill", "bob", "south-bill", "south-bill", "bad", "north-bill", "north-bill");
        // A crash repeats the jobs that had finished, but were still claimed.
        assertThat(deliveries(database))
                .containsAll(loaves().map(
                                id -> "loaves " + id + (baked.contains(id) && claimed.contains(id) ? " 1,1,2" : " 1,2"))
                        .toList());

        bakery(false).withPropertyValues(EVERY_SECOND).run(_ -> {
            await().atMost(TIMEOUT)
                    .until(() ->
                            calls("stocktake").size() > 1 && calls("newsletter").size() > 1);
        });
    }

    @Test
    void the_stored_property_names_refuse_a_rename_at_the_first_start() {
        OrderApplication.starter(pool)
                .withBean(RenamingLedger.class)
                .run(context -> assertThat(context)
                        .getFailure()
                        .hasStackTraceContaining("drops the properties [number] and adds [amount]"));
    }

    private ApplicationContextRunner bakery(boolean failing) {
        return BakeryApplication.runner(pool, failing, _ -> {});
    }

    private List<String> calls(String handler) {
        return database.column(CALLS, handler);
    }

    private void awaitDeliveries(String... lines) {
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(deliveries(database)).contains(lines));
    }

    private void awaitNumber(String query, long expected) {
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(database.number(query)).isEqualTo(expected));
    }

    private static Stream<String> loaves() {
        return IntStream.rangeClosed(1, LOAVES).mapToObj(no -> "loaf-" + no);
    }
}
