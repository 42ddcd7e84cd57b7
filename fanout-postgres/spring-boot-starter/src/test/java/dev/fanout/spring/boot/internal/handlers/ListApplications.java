// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.autoconfigure.FanoutTransactionAutoConfiguration;
import dev.fanout.testkit.Drained;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.support.TransactionTemplate;

/** The events and the application that the tests of list handlers share. */
final class ListApplications {

    static final String TABLE = "drop table if exists booking; create table booking (no int, tx bigint, seq serial)";

    sealed interface OrderEvent {
        int no();
    }

    @FanoutEvent(type = "order.placed", entity = "order", id = "id")
    record Placed(String id, int no) implements OrderEvent {}

    @FanoutEvent(type = "order.paid", entity = "order", id = "id")
    record Paid(String id, int no) implements OrderEvent {}

    @EnableTransactionManagement(proxyTargetClass = true)
    static class Transactions {}

    /** Records each call, whether or not it commits, and writes rows that are not idempotent. */
    static class Bookings {
        final List<List<?>> calls = new CopyOnWriteArrayList<>();

        @Autowired
        JdbcTemplate jdbc;

        void write(List<? extends OrderEvent> events) {
            calls.add(List.copyOf(events));
            jdbc.batchUpdate(
                    "insert into booking values (?, txid_current())",
                    events.stream().map(event -> new Object[] {event.no()}).toList());
        }

        List<Integer> sizes() {
            return calls.stream().map(List::size).toList();
        }
    }

    private ListApplications() {}

    static ApplicationContextRunner runner(DataSource pool, Class<?> handler, String... properties) {
        return Applications.runner(pool, Transactions.class, Bookings.class, handler)
                .withConfiguration(AutoConfigurations.of(FanoutTransactionAutoConfiguration.class))
                .withBean(JdbcTemplate.class, () -> new JdbcTemplate(pool))
                .withPropertyValues(properties);
    }

    /** Returns events with the numbers from 0 on, whose orders take turns. */
    static List<Placed> placed(int events, int orders) {
        return IntStream.range(0, events)
                .mapToObj(no -> new Placed("o" + no % orders, no))
                .toList();
    }

    static List<String> numbers(int events) {
        return IntStream.range(0, events).mapToObj(Integer::toString).toList();
    }

    /** Publishes in one transaction, so that all events wait together. */
    static void publish(ApplicationContext context, List<?> events) {
        new TransactionTemplate(context.getBean(PlatformTransactionManager.class))
                .executeWithoutResult(status -> events.forEach(context::publishEvent));
    }

    static Bookings deliver(ApplicationContext context, List<?> events) {
        publish(context, events);
        Drained.await(Applications.engine(context), Applications.TIMEOUT);
        return context.getBean(Bookings.class);
    }
}
