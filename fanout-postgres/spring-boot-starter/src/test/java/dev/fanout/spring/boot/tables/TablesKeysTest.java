// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.tables;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.StartRefusedException;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.tables.Shop.Model;
import dev.fanout.spring.boot.tables.Shop.Sold;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import jakarta.persistence.ElementCollection;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Id;
import jakarta.persistence.PersistenceContext;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.context.annotation.Bean;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.annotation.Transactional;

/** Tests the publications and foreign keys with which the switch could not delete the live rows, or only slowly. */
@FanoutTest
@Tag("long")
class TablesKeysTest {

    @Entity(name = "receipt")
    static class Receipt {
        @Id
        String id;

        @ElementCollection
        List<Integer> prices = new ArrayList<>();
    }

    static class Jpa {
        @Bean
        LocalContainerEntityManagerFactoryBean entityManagerFactory(DataSource dataSource) {
            var factory = new LocalContainerEntityManagerFactoryBean();
            factory.setDataSource(dataSource);
            factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
            factory.setManagedTypes(PersistenceManagedTypes.of(Receipt.class.getName()));
            factory.setJpaPropertyMap(
                    Map.of("hibernate.hbm2ddl.auto", "create-only", "hibernate.cache.use_second_level_cache", "false"));
            return factory;
        }

        @Bean
        JpaTransactionManager transactionManager(EntityManagerFactory factory) {
            return new JpaTransactionManager(factory);
        }
    }

    static class Receipts {
        private final Model model;

        @PersistenceContext
        EntityManager entities;

        Receipts(Model model) {
            this.model = model;
        }

        @Transactional
        @FanoutHandler(value = "revenue", tables = "receipt, receipt_prices, sale")
        public void on(Sold sale) {
            Receipt receipt = new Receipt();
            receipt.id = sale.id();
            receipt.prices.addAll(List.of(model.price, model.price));
            entities.persist(receipt);
            model.jdbc.update("insert into sale values (?, 0)", sale.id());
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

    @Test
    void a_publication_that_forbids_the_delete_refuses_the_rebuild() {
        shop.start().sell(2);

        assertRefused("create publication p for table sale where (cents > 0)", "WHERE expression");
        assertRefused("create publication p for table sale (cents)", "Column list");
        database.execute("alter table sale drop constraint sale_pkey, add primary key (id) deferrable");
        assertRefused("create publication p for table sale", "replica identity");

        shop.sell(1);
        assertThat(shop.total()).isEqualTo(3);
    }

    private void assertRefused(String publication, String words) {
        database.execute(publication);
        assertThatThrownBy(shop::startRebuild)
                .isInstanceOf(StartRefusedException.class)
                .hasMessageContainingAll("would reject the switch's delete from sale", words, "pass IN_PLACE");
        assertThat(shop.copies()).isEmpty();
        database.execute("drop publication p");
    }

    @Test
    void publications_that_allow_the_delete_and_an_unpublished_deferrable_key_are_rebuilt() {
        database.execute("""
                create table extra (id text primary key deferrable);
                create table visit (id text);
                create publication by_key for table sale where (id <> '');
                create publication inserts for table visit with (publish = 'insert');
                alter table revenue replica identity full;
                create publication by_value for table revenue where (cents > 0)
                """);
        shop.start("tables=sale, revenue, extra, visit").sell(2);
        shop.model.price = 2;

        shop.rebuild();

        assertThat(shop.total()).isEqualTo(4);
    }

    @Test
    void the_checks_do_not_wait_for_a_migration() throws SQLException {
        shop.start();
        try (Connection migration = database.connect();
                Statement statement = migration.createStatement()) {
            migration.setAutoCommit(false);
            statement.execute("lock table sale");

            assertThat(refusal("sale", "revenue")).isEmpty();
        }
    }

    @Test
    void a_foreign_key_needs_an_index_only_if_the_switch_would_scan_many_rows() {
        database.execute("""
                create table head (shop int, "No" int, primary key (shop, "No"));
                create table line (shop int, head int, open boolean, constraint k foreign key (shop, head) references head);
                insert into head select 1, n from generate_series(1, 100) n;
                insert into line select * from head
                """);
        shop.start();
        assertThat(refusal("head", "line")).isEmpty();

        database.execute("""
                insert into head select 1, n from generate_series(101, 8000) n;
                insert into line select * from head where "No" > 100
                """);
        assertThat(refusal("head", "line"))
                .contains("the foreign key k needs an index (`create index on line (shop, head)`), or the switch scans"
                        + " 64000000 rows to check it");
        for (String useless : List.of(
                "(shop)",
                "(shop, open, head)",
                "(shop) include (head)",
                "(shop, head) where open",
                "using brin (head)")) {
            assertThat(refusalWithIndex(useless)).as(useless).isPresent();
        }
        for (String useful : List.of(
                "(shop, head)",
                "(head, shop, open)",
                "(head)",
                "using hash (head)",
                "(shop, head) where head is not null")) {
            assertThat(refusalWithIndex(useful)).as(useful).isEmpty();
        }
        database.execute("create index on line (shop)");
        assertThat(refusalWithIndex("(head)")).isEmpty();
    }

    @Test
    void a_large_table_that_refers_to_itself_refuses_the_rebuild_until_it_has_the_index() {
        database.execute("create table tree (id int primary key, parent int references tree)");
        shop.start("tables=sale, revenue, tree").sell(1);
        database.execute("insert into tree select n, 1 from generate_series(1, 8000) n");

        assertThatThrownBy(shop::startRebuild).hasMessageContaining("`create index on tree (parent)`");

        database.execute("create index on tree (parent)");
        shop.startRebuild();
        shop.cancel();
    }

    private Optional<String> refusalWithIndex(String definition) {
        database.execute("create index tried on line " + definition);
        Optional<String> refusal = refusal("head", "line");
        database.execute("drop index tried");
        return refusal;
    }

    private Optional<String> refusal(String... tables) {
        return EngineAccess.of(shop.fanout()).tableCopies().copyRefusal(List.of(tables));
    }

    @Test
    void the_tables_that_hibernate_creates_for_an_element_collection_are_rebuilt() {
        shop.start(List.of(Jpa.class, Receipts.class), "jpa=true").sell(3);
        assertThat(database.number("select count(*) from pg_indexes where tablename = 'receipt_prices'"))
                .isZero();
        shop.model.price = 2;

        shop.rebuild();

        assertThat(database.number("select sum(prices) from receipt_prices")).isEqualTo(12);
    }
}
