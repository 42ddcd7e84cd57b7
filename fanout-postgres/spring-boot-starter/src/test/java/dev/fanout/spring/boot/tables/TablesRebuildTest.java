// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.tables;

import static dev.fanout.spring.boot.tables.Shop.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Rebuild;
import dev.fanout.Rebuild.State;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.spring.boot.EventAppender;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.tables.Shop.Model;
import dev.fanout.spring.boot.tables.Shop.Revenue;
import dev.fanout.spring.boot.tables.Shop.Sold;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;

/** Rebuilds a handler that names its tables. */
@FanoutTest
@Tag("long")
class TablesRebuildTest {

    static class Lists {
        private final List<Integer> replayed = new CopyOnWriteArrayList<>();
        private final Model model;

        Lists(Model model) {
            this.model = model;
        }

        public List<Integer> replayed() {
            return replayed;
        }

        @Transactional
        @FanoutHandler(value = "revenue", tables = "sale, revenue", maxBatch = "7")
        public void on(List<Sold> sales, List<Event> events) {
            if (events.get(0).replayed()) {
                replayed.add(sales.size());
            }
            events.forEach(model::apply);
        }
    }

    static class OwnTransactions {
        private final Model model;

        OwnTransactions(Model model) {
            this.model = model;
        }

        @Transactional(propagation = Propagation.REQUIRES_NEW)
        @FanoutHandler(value = "revenue", tables = "public.sale, \"revenue\"")
        public void on(Sold sale, Event event) {
            model.apply(event);
        }
    }

    static class Mail {
        @FanoutHandler("mail")
        public void on(Sold sale) {}
    }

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
    @Tag("core")
    void a_reader_misses_no_row_while_two_replicas_rebuild_twice_under_traffic() throws Exception {
        shop.start().start().sell(100);

        rebuildUnderTraffic(2);
        rebuildUnderTraffic(3);

        assertThat(shop.child().generation()).isZero();
        assertThat(shop.child().needsRebuild()).isFalse();
        assertThat(EngineAccess.of(shop.fanout().inspect()).tables("revenue")).containsExactly("revenue", "sale");
    }

    @ParameterizedTest
    @ValueSource(strings = {"threads=", "threads=3"})
    void several_partitions_are_rebuilt(String threads) throws Exception {
        String[] properties = {threads, "fanout.streams.sale.partitions=3"};
        shop.start(properties).start(properties).sell(100);

        rebuildUnderTraffic(2);
    }

    @Test
    void a_list_keeps_its_limit() throws Exception {
        shop.start(List.of(Lists.class)).sell(50);

        rebuildUnderTraffic(2);

        assertThat(shop.bean(Lists.class).replayed()).contains(7).allMatch(size -> size <= 7);
    }

    @Test
    void a_handler_may_require_a_new_transaction_and_qualify_or_quote_its_declaration() throws Exception {
        shop.start(List.of(OwnTransactions.class)).sell(20);

        rebuildUnderTraffic(2);
    }

    private void rebuildUnderTraffic(int price) throws Exception {
        shop.model.price = price;
        AtomicBoolean running = new AtomicBoolean(true);
        ExecutorService threads = Executors.newFixedThreadPool(2);
        try {
            Future<?> writer = threads.submit(() -> {
                while (running.get()) {
                    shop.sell(2);
                }
            });
            Future<?> reader = threads.submit(() -> {
                long seen = 0;
                while (running.get()) {
                    // Returns -1 if the two tables disagree.
                    long rows = Objects.requireNonNull(shop.model.jdbc.queryForObject(
                            "select case when sum(cents) = (select sum(cents) from revenue) then count(*) else -1 end"
                                    + " from sale, pg_sleep(0.005)",
                            Long.class));
                    assertThat(rows).isGreaterThanOrEqualTo(seen);
                    seen = rows;
                }
            });
            Rebuild report = shop.rebuild();
            running.set(false);
            writer.get();
            reader.get();
            assertThat(report.form()).isEqualTo(Rebuild.Form.BESIDE);
            assertThat(report.cause()).isEmpty();
            assertThat(report.tables()).extracting(Rebuild.Table::name).hasSize(2);
        } finally {
            running.set(false);
            threads.shutdown();
        }
        shop.sell(1);
        eventually().untilAsserted(() -> assertThat(shop.total()).isEqualTo((long) price * shop.sales()));
        assertThat(shop.copies()).isEmpty();
    }

    @Test
    void a_new_handler_starts_from_the_history() {
        shop.start(List.of(Mail.class)).publish(5);
        Drained.await(shop.fanout(), Shop.TIMEOUT);
        shop.stopOldest();

        shop.start(List.of(Mail.class, Revenue.class));

        eventually().until(() -> shop.total() == 5);
    }

    @Test
    void a_release_without_tables_runs_beside_a_rebuild_and_after_it() {
        shop.start().sell(5);
        shop.start("tables=").start();
        shop.model.price = 2;
        shop.rebuild();
        shop.start("tables=");
        IntStream.range(0, 3).forEach(each -> shop.stopOldest());

        shop.sell(1);

        assertThat(shop.total()).isEqualTo(12);
    }

    @Test
    void a_release_without_tables_drops_the_copies_of_a_cancelled_rebuild() {
        shop.start().sell(5);
        shop.startBlockedRebuild();
        shop.stopOldest();
        shop.start("tables=").sell(1);

        shop.cancel();

        assertThat(shop.copies()).isEmpty();
        assertThat(shop.total()).isEqualTo(6);
    }

    @Test
    void a_restart_continues_with_the_same_copies() {
        shop.start().sell(5);
        shop.model.price = 2;
        shop.startBlockedRebuild();
        shop.stopOldest();
        shop.start().sell(1);

        Rebuild report = shop.forceSwitch();

        assertThat(report.tables())
                .containsExactly(new Rebuild.Table("revenue", 1, 1), new Rebuild.Table("sale", 1006, 6));
        assertThat(shop.total()).isEqualTo(12);
    }

    @Test
    void views_grants_policies_generated_columns_and_foreign_keys_stay() {
        database.execute("""
                create table line (id int generated always as identity primary key, no serial unique, sale text,
                    twice int generated always as (2 * no) stored, foreign key (sale) references sale deferrable initially deferred);
                create index on line (sale);
                create unique index on line (lower(sale)) where no > 0;
                alter table sale add line int references line on delete cascade;
                create index on sale (line);
                create view lines as select * from line;
                grant select on line to public;
                alter table line enable row level security;
                create policy even on line using (no % 2 = 0)
                """);
        shop.model.first = event -> shop.model.jdbc.update(
                "insert into line (sale) values (?)", event.entity().id());
        shop.start("tables=line, sale, revenue").sell(3);
        long highest = database.number("select max(id) from line");

        shop.rebuild();
        shop.sell(1);

        assertThat(database.number("select count(*) from lines where twice = 2 * no and id > ?", highest))
                .isEqualTo(4);
        assertThat(database.column("select policyname from pg_policies")).containsExactly("even");
        assertThat(database.text("select relacl::text from pg_class where oid = 'line'::regclass"))
                .contains(",=r/");
    }

    @Test
    void a_replay_neither_publishes_nor_sets_a_timer() {
        shop.start();
        EventAppender appender = shop.bean(EventAppender.class);
        shop.model.first = event -> {
            String id = event.entity().id();
            appender.append(Append.to("sale", "receipt-" + id).event("receipt.issued", id));
            appender.schedule(
                    "remind-" + id,
                    Instant.parse("2999-01-01T00:00:00Z"),
                    Append.to("sale", id).event("sale.reminded", id));
        };
        shop.sell(3);
        database.execute("delete from fanout.timer");

        Rebuild report = shop.rebuild();

        assertThat(report.ignoredAppends()).isEqualTo(3);
        assertThat(database.number("select count(*) from fanout.event")).isEqualTo(6);
        assertThat(database.number("select count(*) from fanout.timer")).isZero();
        shop.sell(1);
        assertThat(database.column("select key from fanout.timer")).containsExactly("remind-4");
    }

    @Test
    void an_erasure_reaches_the_live_table_and_its_copy() {
        shop.start().sell(3);
        shop.startBlockedRebuild();
        String copy = shop.copies().get(0) + ".sale";

        shop.fanout().erase(EntityRef.of("sale", "2"));

        eventually()
                .until(() -> database.column(
                                "select id from sale where id = '2' union select id from " + copy + " where id = '2'")
                        .isEmpty());
        shop.forceSwitch();
        assertThat(database.column("select id from sale order by 1")).containsExactly("1", "3");
    }

    @Test
    void an_event_that_only_the_copies_have_parked_blocks_the_switch_until_it_is_requeued() {
        shop.start().sell(5);
        shop.model.price = 2;
        shop.model.first = event -> rejectSale(event, "3");
        shop.startRebuild();
        shop.awaitCause("has parked events");
        assertThat(shop.total()).isEqualTo(5);

        shop.model.first = event -> {};
        shop.fanout().children().requeue("revenue@1");

        shop.awaitState(State.DONE);
        assertThat(shop.total()).isEqualTo(10);
    }

    @Test
    void a_rebuild_applies_an_event_that_the_live_tables_have_parked() {
        shop.model.first = event -> rejectSale(event, "3");
        shop.start().sell(5);
        eventually().until(() -> !shop.fanout().children().parked("revenue").isEmpty());
        shop.model.first = event -> {};

        shop.rebuild();

        assertThat(shop.total()).isEqualTo(5);
        assertThat(shop.fanout().children().parked("revenue")).isEmpty();
    }

    private static void rejectSale(Event event, String id) {
        if (event.entity().id().equals(id)) {
            throw new IllegalArgumentException("a planned failure");
        }
    }

    @Test
    void the_switch_waits_while_the_live_tables_are_ahead_of_their_cursor() {
        shop.start("threads=2").sell(5);
        CompletableFuture<Void> slow = new CompletableFuture<>();
        shop.model.first = event -> {
            if (event.entity().id().equals("6")) {
                slow.join();
            }
        };
        try {
            shop.publish(1);
            shop.sell(1);
            shop.startRebuild();
            eventually()
                    .until(() -> shop.report().state() != State.FILLING
                            || database.number(
                                            "select count(*) from fanout.rebuild where last_counted_at > first_counted_at")
                                    == 1);
            assertThat(shop.report().state()).isEqualTo(State.FILLING);
        } finally {
            slow.complete(null);
        }

        assertThat(shop.awaitState(State.DONE).tables()).contains(new Rebuild.Table("sale", 7, 7));
    }
}
