// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.tables;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Event;
import dev.fanout.StartRefusedException;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.tables.Shop.Model;
import dev.fanout.spring.boot.tables.Shop.Sold;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.event.EventListener;
import org.springframework.transaction.annotation.Transactional;

/** Deploys a new handler whose table already has rows. Each sale adds 1 to the total. */
@FanoutTest
@Tag("long")
class TablesAdoptionTest {

    private static void add(Model model) {
        model.jdbc.update(
                "insert into revenue values ('all', 1) on conflict (name) do update set cents = revenue.cents + 1");
    }

    static class Adding {
        @Autowired
        Model model;

        @Transactional
        @FanoutHandler(value = "${name:revenue}", tables = "${tables:revenue}", renamedFrom = "${former:}")
        public void on(Sold sale, Event event) {
            model.first.accept(event);
            add(model);
        }
    }

    /** Makes the application store its sales. */
    static class Mail {
        @FanoutHandler("mail")
        public void on(Sold sale) {}
    }

    static class Listener {
        @Autowired
        Model model;

        @EventListener
        public void on(Sold sale) {
            add(model);
        }
    }

    static class Overwriting {
        @Autowired
        Model model;

        @Transactional
        @FanoutHandler(value = "revenue", tables = "sale", fromHistory = true)
        public void on(Sold sale) {
            model.jdbc.update("insert into sale values (?, 7) on conflict (id) do update set cents = 7", sale.id());
        }
    }

    static class FromHistory {
        @Autowired
        Model model;

        @Transactional
        @FanoutHandler(value = "revenue", tables = "revenue", fromHistory = true)
        public void on(Sold sale) {
            add(model);
        }
    }

    static class FromBeginning {
        @Autowired
        Model model;

        @Transactional
        @FanoutHandler(value = "revenue", tables = "revenue", fromBeginning = true)
        public void on(Sold sale) {
            add(model);
        }
    }

    static class OfDeletions {
        @Transactional
        @FanoutHandler(value = "deletions", tables = "revenue")
        public void on(Shop.Erased sale) {}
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
    void a_forgotten_former_name_is_refused_and_declaring_it_keeps_the_total() {
        shop.start(List.of(Adding.class), "name=takings").publish(10);
        awaitTotal(10);
        shop.stopOldest();

        assertRefused();
        assertRefused("former=misspelled");

        shop.start(List.of(Adding.class), "former=takings").publish(1);
        awaitTotal(11);
    }

    @Test
    void a_deploy_without_tables_takes_over_from_a_listener() {
        sellWith(Listener.class);
        assertRefused();

        shop.start(List.of(Adding.class), "tables=").publish(1);
        awaitTotal(11);
        shop.stopOldest();
        shop.start(List.of(Adding.class)).publish(1);
        awaitTotal(12);

        shop.rebuild();
        awaitTotal(12);
    }

    @Test
    void an_emptied_table_is_filled_from_the_history() {
        sellWith(Listener.class);
        assertRefused();

        database.execute("delete from revenue");

        shop.start(List.of(Adding.class)).publish(1);
        awaitTotal(11);
    }

    @Test
    void a_handler_that_overwrites_by_key_declares_the_history() {
        sellWith();
        database.execute("insert into sale select n, 1 from generate_series(1, 10) n");

        shop.start(List.of(Overwriting.class)).sell(1);

        assertThat(database.text("select count(*) || ' rows, ' || sum(cents) from sale"))
                .isEqualTo("11 rows, 77");
    }

    @ParameterizedTest
    @ValueSource(classes = {FromHistory.class, FromBeginning.class})
    void a_declared_start_adds_to_seeds(Class<?> handler) {
        sellWith();
        database.execute("insert into revenue values ('all', 100)");
        assertRefused();

        shop.start(List.of(handler)).publish(1);

        awaitTotal(111);
    }

    @Test
    void an_empty_history_lets_a_handler_adopt_the_rows() {
        shop.start(List.of(Mail.class)).stopOldest();
        database.execute("insert into revenue values ('all', 100)");

        shop.start(List.of(Adding.class)).publish(1);

        awaitTotal(101);
    }

    @Test
    void events_of_other_types_refuse_nothing() {
        sellWith(Listener.class);

        shop.start(List.of(OfDeletions.class));

        awaitTotal(10);
    }

    @Test
    void a_second_replica_starts_during_the_backfill() {
        shop.start(List.of(Mail.class)).publish(1_500);
        shop.stopOldest();
        CompletableFuture<Void> started = new CompletableFuture<>();
        shop.model.first = event -> {
            if (event.entity().id().equals("1500")) {
                started.join();
            }
        };
        try {
            shop.start(List.of(Adding.class));
            Shop.eventually().until(() -> shop.total() > 0);

            shop.start(List.of(Adding.class));
        } finally {
            started.complete(null);
        }

        awaitTotal(1_500);
    }

    @Test
    void a_detached_handler_is_not_new() {
        shop.start(List.of(Adding.class)).publish(10);
        awaitTotal(10);
        shop.fanout().children().detach("revenue");
        shop.stopOldest();

        shop.start(List.of(Adding.class));

        assertThat(shop.total()).isEqualTo(10);
    }

    @Test
    void rows_in_a_partition_count() {
        sellWith();
        database.execute("""
                create table "By day" (day int) partition by list (day);
                create table first_day partition of "By day" for values in (1);
                insert into "By day" values (1)
                """);

        assertThatThrownBy(() -> shop.start(List.of(Adding.class), "tables=revenue, public.\"By day\", missing"))
                .hasStackTraceContaining("[\"By day\"] already have rows");
    }

    @Test
    void rows_that_row_security_hides_count_until_the_table_is_truncated() {
        sellWith(Listener.class);
        shop.close();
        String role = "adopter_" + database.name();
        database.execute("""
                create role %1$s;
                grant all on schema fanout to %1$s;
                grant all on all tables in schema public, fanout to %1$s;
                grant all on all sequences in schema fanout to %1$s;
                grant all on all functions in schema fanout to %1$s;
                alter table revenue enable row level security
                """.formatted(role));
        HikariConfig config = new HikariConfig();
        config.setDataSource(database.dataSource());
        config.setConnectionInitSql("set role " + role);
        shop = new Shop(database, new HikariDataSource(config));
        try {
            assertRefused();

            database.execute("truncate revenue; create policy open on revenue using (true)");

            shop.start(List.of(Adding.class));
            awaitTotal(10);
        } finally {
            shop.close();
            database.execute("drop owned by " + role + "; drop role " + role);
        }
    }

    /** Runs the previous release, which stores 10 sales. */
    private void sellWith(Class<?>... beans) {
        shop.start(Stream.concat(Stream.of(Mail.class), Stream.of(beans)).toList())
                .publish(10);
        Shop.eventually().until(() -> shop.fanout().status().isDrained());
        shop.stopOldest();
    }

    private void assertRefused(String... properties) {
        long before = shop.total();
        assertThatThrownBy(() -> shop.start(List.of(Adding.class), properties))
                .rootCause()
                .isInstanceOf(StartRefusedException.class)
                .hasMessageContainingAll(
                        "'revenue' is new",
                        "[revenue] already have rows",
                        "declare renamedFrom",
                        "once without tables",
                        "empty the tables",
                        "fromHistory only if the handler overwrites rows by their key, or the rows are seeds");
        assertThat(shop.total()).isEqualTo(before);
        assertThat(database.number("select count(*) from fanout.attachment where child = 'revenue'"))
                .isZero();
    }

    private void awaitTotal(long total) {
        Shop.eventually()
                .until(() -> shop.total() >= total && shop.fanout().status().isDrained());
        assertThat(shop.total()).isEqualTo(total);
    }
}
