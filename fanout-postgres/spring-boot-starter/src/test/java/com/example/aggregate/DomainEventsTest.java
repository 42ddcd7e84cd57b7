// SPDX-License-Identifier: Apache-2.0
package com.example.aggregate;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.autoconfigure.FanoutAppenderAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutAutoConfiguration;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Id;
import jakarta.persistence.Version;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.annotation.Bean;
import org.springframework.data.domain.AbstractAggregateRoot;
import org.springframework.data.jpa.repository.JpaRepository;
import org.springframework.data.jpa.repository.config.EnableJpaRepositories;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

/** Runs the JPA example of publishing.md. */
@FanoutTest
@Tag("long")
class DomainEventsTest {

    // snippet: publishing-aggregate
    @FanoutEvent(type = "invoice.paid", entity = "invoice", id = "id")
    record InvoicePaid(long id) {}

    @Entity(name = "invoice")
    static class Invoice extends AbstractAggregateRoot<Invoice> {
        @Id
        long id;

        @Version
        long version;

        boolean paid;

        void pay() {
            paid = true;
            registerEvent(new InvoicePaid(id));
        }
    }
    // end

    interface Invoices extends JpaRepository<Invoice, Long> {}

    static class Payments {
        private final Invoices invoices;

        Payments(Invoices invoices) {
            this.invoices = invoices;
        }

        // snippet: publishing-save
        @Transactional
        public void pay(long id) {
            Invoice invoice = invoices.findById(id).orElseThrow();
            invoice.pay();
            invoices.save(invoice); // publishes InvoicePaid
        }
        // end
    }

    @ImportAutoConfiguration({FanoutAutoConfiguration.class, FanoutAppenderAutoConfiguration.class})
    @EnableJpaRepositories(considerNestedRepositories = true)
    @EnableTransactionManagement
    static class Application {
        @Bean
        DataSource dataSource(TestDatabase database) {
            return database.pool(4);
        }

        @Bean
        LocalContainerEntityManagerFactoryBean entityManagerFactory(DataSource dataSource) {
            var factory = new LocalContainerEntityManagerFactoryBean();
            factory.setDataSource(dataSource);
            factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
            factory.setPackagesToScan(Invoice.class.getPackageName());
            return factory;
        }

        @Bean
        JpaTransactionManager transactionManager(EntityManagerFactory factory) {
            return new JpaTransactionManager(factory);
        }
    }

    @Test
    void save_publishes_the_aggregates_events_and_dirty_checking_does_not(TestDatabase database) {
        database.execute("""
                create table invoice (id bigint primary key, version bigint, paid boolean);
                insert into invoice values (1, 0, false), (2, 0, false)""");
        try (var application = new SpringApplicationBuilder(Application.class, Payments.class)
                .web(WebApplicationType.NONE)
                .properties("spring.main.banner-mode=off", "fanout.streams.invoices.entities=invoice")
                .initializers(starting -> starting.getBeanFactory().registerSingleton("database", database))
                .run()) {
            application.getBean(Payments.class).pay(1);
            Invoices invoices = application.getBean(Invoices.class);
            new TransactionTemplate(application.getBean(JpaTransactionManager.class))
                    .executeWithoutResult(
                            transaction -> invoices.findById(2L).orElseThrow().pay());
        }

        assertThat(database.number("select count(*) from invoice where paid")).isEqualTo(2);
        assertThat(database.column("select payload ->> 'id' from fanout.event")).containsExactly("1");
    }
}
