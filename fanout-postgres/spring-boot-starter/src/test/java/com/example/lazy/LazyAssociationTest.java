// SPDX-License-Identifier: Apache-2.0
package com.example.lazy;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.autoconfigure.FanoutAppenderAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutHandlersAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutTransactionAutoConfiguration;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import jakarta.persistence.ElementCollection;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Id;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import javax.sql.DataSource;
import org.hibernate.LazyInitializationException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.annotation.Bean;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

/** Checks what transactions.md says of lazy JPA associations. */
@FanoutTest
@Tag("long")
class LazyAssociationTest {

    private static final Duration PATIENCE = Duration.ofSeconds(90);

    @FanoutEvent(type = "cart.filled", entity = "cart", id = "id")
    record CartFilled(long id) {}

    @Entity(name = "cart")
    static class Cart {
        @Id
        long id;

        @ElementCollection
        List<String> products = new ArrayList<>();
    }

    record Results(CompletableFuture<Object> plain, CompletableFuture<Object> transactional) {}

    static class Readers {
        private final EntityManager entities;
        private final Results results;

        Readers(EntityManagerFactory factory, Results results) {
            this.entities = SharedEntityManagerCreator.createSharedEntityManager(factory);
            this.results = results;
        }

        @FanoutHandler("plain")
        public void plain(CartFilled cart) {
            results.plain().complete(productsOrFailure(cart));
        }

        @FanoutHandler("transactional")
        @Transactional
        public void transactional(CartFilled cart) {
            results.transactional().complete(productsOrFailure(cart));
        }

        private Object productsOrFailure(CartFilled cart) {
            try {
                return List.copyOf(entities.find(Cart.class, cart.id()).products);
            } catch (LazyInitializationException failure) {
                return failure;
            }
        }
    }

    @ImportAutoConfiguration({
        FanoutAutoConfiguration.class,
        FanoutAppenderAutoConfiguration.class,
        FanoutHandlersAutoConfiguration.class,
        FanoutTransactionAutoConfiguration.class
    })
    @EnableTransactionManagement
    static class Application {
        @Bean
        DataSource dataSource(TestDatabase database) {
            return database.pool(6);
        }

        @Bean
        LocalContainerEntityManagerFactoryBean entityManagerFactory(DataSource dataSource) {
            var factory = new LocalContainerEntityManagerFactoryBean();
            factory.setDataSource(dataSource);
            factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
            factory.setPackagesToScan(Cart.class.getPackageName());
            return factory;
        }

        @Bean
        JpaTransactionManager transactionManager(EntityManagerFactory factory) {
            return new JpaTransactionManager(factory);
        }

        @Bean
        Results results() {
            return new Results(new CompletableFuture<>(), new CompletableFuture<>());
        }
    }

    @Test
    void only_a_transactional_handler_loads_a_lazy_association(TestDatabase database) {
        database.execute("""
                create table cart (id bigint primary key);
                create table cart_products (cart_id bigint, products text);
                insert into cart values (1);
                insert into cart_products values (1, 'teapot')""");
        try (var application = new SpringApplicationBuilder(Application.class, Readers.class)
                .web(WebApplicationType.NONE)
                .properties("spring.main.banner-mode=off")
                .initializers(starting -> starting.getBeanFactory().registerSingleton("database", database))
                .run()) {
            new TransactionTemplate(application.getBean(JpaTransactionManager.class))
                    .executeWithoutResult(_ -> application.publishEvent(new CartFilled(1)));

            Results results = application.getBean(Results.class);
            assertThat(results.transactional()).succeedsWithin(PATIENCE).isEqualTo(List.of("teapot"));
            assertThat(results.plain()).succeedsWithin(PATIENCE).isInstanceOf(LazyInitializationException.class);
        }
    }
}
