// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.tables;

import static dev.fanout.spring.boot.tables.Shop.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Status.Problem;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.tables.Shop.Model;
import dev.fanout.spring.boot.tables.Shop.Sold;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.core.simple.SimpleJdbcInsert;
import org.springframework.transaction.annotation.Transactional;

/** Rebuilds a handler that writes with {@link SimpleJdbcInsert}, which looks its table up in all schemas. */
@FanoutTest
@Tag("long")
class TablesSchemaTest {

    static class Inserts {
        private final Model model;
        volatile UnaryOperator<SimpleJdbcInsert> options = UnaryOperator.identity();

        Inserts(Model model) {
            this.model = model;
        }

        void insert(Sold sale) {
            options.apply(new SimpleJdbcInsert(model.jdbc).withTableName("sale"))
                    .execute(Map.of("id", sale.id(), "cents", model.price));
        }
    }

    static class Single {
        private final Inserts inserts;

        Single(Inserts inserts) {
            this.inserts = inserts;
        }

        @Transactional
        @FanoutHandler(value = "revenue", tables = "sale", noRetryOn = DataAccessException.class)
        public void on(Sold sale) {
            inserts.insert(sale);
        }
    }

    static class Lists {
        private final Inserts inserts;

        Lists(Inserts inserts) {
            this.inserts = inserts;
        }

        @Transactional
        @FanoutHandler(value = "revenue", tables = "shop.sale")
        public void on(List<Sold> sales) {
            sales.forEach(inserts::insert);
        }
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

    private void moveToShop() {
        database.execute("create schema shop; alter table sale set schema shop");
        database.execute("alter database " + database.name() + " set search_path = shop");
    }

    @ParameterizedTest
    @ValueSource(classes = {Single.class, Lists.class})
    void outside_public_no_event_is_parked_and_both_remedies_work(Class<?> handler) {
        moveToShop();
        shop.start(List.of(Inserts.class, handler)).sell(2);

        shop.startRebuild();
        eventually().until(() -> !shop.copies().isEmpty());
        shop.publish(2);

        eventually()
                .untilAsserted(() -> assertThat(shop.problems())
                        .filteredOn(problem -> problem.cause().contains("withoutTableColumnMetaDataAccess()"))
                        .extracting(Problem::subject)
                        .contains("revenue", "revenue@1"));
        assertThat(database.number("select count(*) from fanout.parked_entity")).isZero();

        shop.cancel();
        eventually().until(() -> database.number("select count(*) from sale") == 4);

        shop.bean(Inserts.class).options =
                insert -> insert.usingColumns("id", "cents").withoutTableColumnMetaDataAccess();
        shop.model.price = 2;
        shop.rebuild();
        assertThat(database.number("select sum(cents) from sale")).isEqualTo(8);
    }

    @Test
    void in_public_it_is_rebuilt() {
        shop.start(List.of(Inserts.class, Single.class)).sell(2);
        shop.model.price = 2;

        shop.rebuild();

        assertThat(database.number("select sum(cents) from sale")).isEqualTo(4);
    }
}
