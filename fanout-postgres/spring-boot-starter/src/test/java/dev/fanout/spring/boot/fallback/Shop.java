// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.fallback;

import dev.fanout.Fanout;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.testkit.TestDatabase;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Id;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.Collectors;
import javax.sql.DataSource;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.orm.jpa.EntityManagerFactoryUtils;
import org.springframework.transaction.support.TransactionTemplate;

/** A Boot application on JDBC or JPA, whose handlers write entries to a journal. */
public final class Shop implements AutoCloseable {

    public sealed interface PurchaseEvent {
        String id();
    }

    @FanoutEvent(type = "purchase.placed", entity = "purchase", id = "id")
    public record Placed(String id) implements PurchaseEvent {}

    @FanoutEvent(type = "purchase.shipped", entity = "purchase", id = "id")
    public record Shipped(String id) implements PurchaseEvent {}

    @Entity(name = "journal_entry")
    static class JournalEntry {
        @Id
        UUID id;

        String purchase;
        String note;
    }

    /** Writes in the current transaction. With JPA, the write waits for a flush. No write is idempotent. */
    public static class Journal {
        private final JdbcTemplate jdbc;
        private final EntityManagerFactory jpa;

        Journal(JdbcTemplate jdbc, ObjectProvider<EntityManagerFactory> jpa) {
            this.jdbc = jdbc;
            this.jpa = jpa.getIfAvailable();
        }

        public void write(String purchase, String note) {
            if (jpa == null) {
                jdbc.update("insert into journal_entry values (?, ?, ?)", UUID.randomUUID(), purchase, note);
                return;
            }
            JournalEntry entry = new JournalEntry();
            entry.id = UUID.randomUUID();
            entry.purchase = purchase;
            entry.note = note;
            Objects.requireNonNull(EntityManagerFactoryUtils.getTransactionalEntityManager(jpa))
                    .persist(entry);
        }
    }

    @EnableAutoConfiguration
    static class Root {}

    private final ConfigurableApplicationContext context;

    public Shop(DataSource dataSource, boolean jpa, Class<?> handlers, String... properties) {
        context = new SpringApplicationBuilder(Root.class, Journal.class, handlers)
                .web(WebApplicationType.NONE)
                .registerShutdownHook(false)
                .properties(
                        "spring.main.banner-mode=off",
                        "spring.autoconfigure.exclude=" + unneeded(jpa),
                        "fanout.retry-schedule=100ms")
                .properties(properties)
                .initializers((GenericApplicationContext beans) -> beans.registerBean(
                        "dataSource",
                        DataSource.class,
                        () -> dataSource,
                        definition -> definition.setDestroyMethodName("")))
                .run();
    }

    private static String unneeded(boolean jpa) {
        String needed = "Fanout.*|Aop|DataSource|DataSourceTransactionManager|JdbcTemplate|Transaction"
                + (jpa ? "|HibernateJpa" : "");
        return ImportCandidates.load(AutoConfiguration.class, null).getCandidates().stream()
                .filter(name -> !name.matches(".*\\.(" + needed + ")AutoConfiguration"))
                .collect(Collectors.joining(","));
    }

    public static void reset(TestDatabase database) {
        database.reset();
        database.execute("drop table if exists journal_entry");
        database.execute("create table journal_entry (id uuid, purchase text, note text not null, no serial)");
    }

    /** Returns the committed notes of a purchase in their order. */
    static List<String> notes(TestDatabase database, String purchase) {
        return database.column("select note from journal_entry where purchase = ? order by no", purchase);
    }

    public void publish(Object... events) {
        context.getBean(TransactionTemplate.class)
                .executeWithoutResult(status -> List.of(events).forEach(context::publishEvent));
    }

    public Fanout<?> fanout() {
        return context.getBean(Fanout.class);
    }

    @Override
    public void close() {
        context.close();
    }
}
