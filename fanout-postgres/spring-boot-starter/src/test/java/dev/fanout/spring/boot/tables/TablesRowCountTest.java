// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.tables;

import static dev.fanout.spring.boot.tables.Shop.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Rebuild;
import dev.fanout.Rebuild.State;
import dev.fanout.Rebuilds.Option;
import dev.fanout.Status.Problem;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.dao.TransientDataAccessResourceException;
import org.springframework.transaction.annotation.Transactional;

/** Tests when a copy with fewer rows than its table holds the switch, and when it only trails the table. */
@FanoutTest
@Tag("long")
class TablesRowCountTest {

    private TestDatabase database;
    private Shop shop;

    @BeforeEach
    void open(TestDatabase given) {
        database = given;
        shop = new Shop(given);
    }

    @AfterEach
    void close() {
        shop.close();
    }

    @Test
    void rows_from_before_the_first_event_hold_the_switch_until_their_loss_is_accepted() {
        shop.start().sell(60);
        addOlderRows(40);
        shop.startRebuild();

        shop.awaitCause("sale has 100 live rows and 60 in its copy");
        assertThat(shop.problems())
                .filteredOn(problem -> problem.kind().equals("switch_blocked"))
                .extracting(Problem::remedy)
                .singleElement()
                .asString()
                .contains("--accept-fewer-rows revenue");
        shop.sell(1);
        assertThat(rows()).isEqualTo(101);

        assertThat(shop.rebuilds().acceptFewerRows("revenue")).isTrue();
        assertThat(shop.awaitState(State.DONE).tables()).contains(new Rebuild.Table("sale", 101, 61));
        assertThat(shop.rebuilds().acceptFewerRows("revenue")).isFalse();
    }

    @Test
    void the_switch_follows_once_the_one_missing_row_is_deleted() {
        shop.start().sell(5);
        addOlderRows(1);
        shop.startRebuild();
        shop.awaitCause("sale has 6 live rows and 5 in its copy");

        database.execute("delete from sale where id like 'older%'");

        shop.awaitState(State.DONE);
    }

    @Test
    void accepting_fewer_rows_accepts_no_parked_event() {
        shop.start().sell(5);
        shop.model.first = event -> {
            if (event.entity().id().equals("3")) {
                throw new IllegalArgumentException("a planned failure");
            }
        };

        shop.startRebuild(Option.ACCEPT_FEWER_ROWS);

        shop.awaitCause("has parked events");
        shop.cancel();
        assertThat(rows()).isEqualTo(5);
    }

    @Test
    void a_table_that_grows_faster_than_its_older_rows_keeps_them() {
        shop.start().sell(20);
        addOlderRows(3);

        during(() -> shop.sell(10), () -> {
            shop.startRebuild();
            shop.awaitCause("rows would be lost");
        });

        assertThat(database.number("select count(*) from sale where id like 'older%'"))
                .isEqualTo(3);
    }

    @Test
    void a_rebuild_under_steady_inserts_and_deletes_switches_unasked() {
        shop.start().sell(20);

        rebuildUnasked(() -> {
            shop.sell(3);
            shop.fanout().erase(EntityRef.of("sale", "" + (shop.sales() - 10)));
            shop.fanout().erase(EntityRef.of("sale", "" + (shop.sales() - 11)));
        });

        assertThat(rows()).isEqualTo(20 + (shop.sales() - 20) / 3);
    }

    @Test
    void eight_threads_on_four_partitions_switch_unasked_under_load() {
        shop.start("threads=8", "fanout.streams.sale.partitions=4").sell(100);
        shop.model.price = 2;

        rebuildUnasked(() -> shop.sell(40));

        assertThat(rows()).isEqualTo(shop.sales());
        assertThat(shop.total()).isEqualTo(2L * shop.sales());
    }

    @Test
    void a_rebuild_that_repairs_a_failing_event_switches_unasked() {
        shop.start("fanout.undecided-for=1h").sell(2);
        shop.model.price = 2;
        shop.model.first = event -> {
            if (event.entity().id().equals("3")
                    && shop.model
                                    .jdbc
                                    .queryForList("select 1 from sale where cents = 1")
                                    .size()
                            == 2) {
                throw new TransientDataAccessResourceException("the old rows are wrong");
            }
        };
        shop.sell(6);

        rebuildUnasked(() -> eventually().until(() -> shop.report().state() == State.DONE));

        eventually().until(() -> shop.total() == 16);
    }

    /** The live tables are ahead by more events than there are older rows, but those events add no row. */
    @Test
    void updates_behind_a_slow_call_do_not_hide_older_rows() {
        shop.start(List.of(Overwriting.class)).sell(10);
        addOlderRows(3);

        duringSlowCall(() -> {
            shop.publishAgain(10);
            eventually().until(() -> database.number("select count(*) from sale where cents = 2") == 10);
            shop.startRebuild();
            shop.awaitCause("rows would be lost");
        });

        assertThat(database.number("select count(*) from sale where id like 'older%'"))
                .isEqualTo(3);
    }

    @Test
    void inserts_behind_a_slow_call_switch_unasked() {
        shop.start(List.of(Overwriting.class)).sell(10);

        duringSlowCall(() -> {
            shop.sell(10);
            shop.startRebuild();
            eventually().until(() -> shop.report().state() != State.FILLING);
        });

        eventually().until(() -> rows() == 21);
    }

    /** Keeps the first call for a further sale from returning, so that the cursor stays behind the events that follow. */
    private void duringSlowCall(Runnable action) {
        CompletableFuture<Void> entered = new CompletableFuture<>();
        CompletableFuture<Void> released = new CompletableFuture<>();
        shop.model.first = _ -> {
            if (entered.complete(null)) {
                released.join();
            }
        };
        try {
            shop.publish(1);
            eventually().until(entered::isDone);
            action.run();
        } finally {
            released.complete(null);
        }
    }

    @Test
    void a_synchronized_handler_switches_under_steady_traffic() {
        shop.start(List.of(Synchronized.class)).sell(10);

        rebuildUnasked(() -> shop.sell(1));

        assertThat(rows()).isEqualTo(shop.sales());
    }

    static class Synchronized {
        @Autowired
        Shop.Model model;

        @Transactional
        @FanoutHandler(value = "revenue", tables = "sale, revenue")
        public synchronized void on(Shop.Sold sale, Event event) {
            model.apply(event);
        }
    }

    static class Overwriting {
        @Autowired
        Shop.Model model;

        @Transactional
        @FanoutHandler(value = "revenue", tables = "sale", concurrency = "8", timeout = "5m")
        public void on(Shop.Sold sale, Event event) {
            model.first.accept(event);
            model.jdbc.update(
                    "insert into sale values (?, 1) on conflict (id) do update set cents = sale.cents + 1", sale.id());
        }
    }

    private void rebuildUnasked(Runnable traffic) {
        shop.startRebuild();
        during(
                traffic,
                () -> eventually().until(() -> {
                    Rebuild report = shop.report();
                    assertThat(report.cause().orElse("")).doesNotContain("rows would be lost");
                    return report.state() == State.DONE;
                }));
        Drained.await(shop.fanout(), Shop.TIMEOUT);
    }

    private static void during(Runnable traffic, Runnable action) {
        AtomicBoolean running = new AtomicBoolean(true);
        CompletableFuture<Void> writer = CompletableFuture.runAsync(() -> {
            while (running.get()) {
                traffic.run();
            }
        });
        try {
            action.run();
        } finally {
            running.set(false);
        }
        writer.join();
    }

    private void addOlderRows(int count) {
        database.execute("insert into sale select 'older-' || n, 0 from generate_series(1, ?) n", count);
    }

    private long rows() {
        return database.number("select count(*) from sale");
    }
}
