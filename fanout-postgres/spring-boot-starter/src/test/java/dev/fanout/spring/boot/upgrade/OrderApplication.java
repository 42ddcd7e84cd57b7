// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.upgrade;

import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.testkit.TestDatabase;
import java.time.Duration;
import java.util.List;
import javax.sql.DataSource;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.ClassUtils;

/**
 * The application on both sides of the upgrade from release 0.6. It has four handlers and declares no stream. {@code
 * .ci/upgrade-dumps/OrderDumpGenerator.java} runs it on the released jars, so it may use only the released API.
 */
public final class OrderApplication {

    public static final Duration TIMEOUT = Duration.ofSeconds(90);

    @FanoutEvent(type = "order.placed", entity = "order", id = "id")
    public record Ordered(String id, int number) {}

    @FanoutEvent(type = "customer.changed", entity = "customer", id = "id")
    public record CustomerChanged(String id, int number) {}

    @EnableTransactionManagement(proxyTargetClass = true)
    static class Transactions {}

    static class Handlers {
        private final JdbcTemplate jdbc;
        private final boolean failing;

        Handlers(JdbcTemplate jdbc, boolean failing) {
            this.jdbc = jdbc;
            this.failing = failing;
        }

        @FanoutHandler(value = "confirm", noRetryOn = IllegalArgumentException.class)
        void confirm(Ordered order) {
            if (failing && order.id().equals("rejected")) {
                throw new IllegalArgumentException("unknown address");
            }
            record("confirm", order.id(), order.number());
        }

        @FanoutHandler("reserve")
        @Transactional
        void reserve(Ordered order) {
            record("reserve", order.id(), order.number());
            if (failing && order.id().equals("broken")) {
                throw new IllegalStateException("out of stock");
            }
        }

        @FanoutHandler("greet")
        void greet(CustomerChanged customer) {
            record("greet", customer.id(), customer.number());
        }

        @FanoutHandler("audit")
        void auditOrder(Ordered order) {
            record("audit", order.id(), order.number());
        }

        @FanoutHandler("audit")
        void auditCustomer(CustomerChanged customer) {
            record("audit", customer.id(), customer.number());
        }

        private void record(String handler, String id, int number) {
            jdbc.update("insert into public.delivery (handler, id, number) values (?, ?, ?)", handler, id, number);
        }
    }

    private OrderApplication() {}

    /** If {@code failing} is set, "reserve" fails on the order "broken", and "confirm" parks the order "rejected". */
    public static ApplicationContextRunner runner(DataSource pool, boolean failing) {
        return starter(pool).withBean(Handlers.class, () -> new Handlers(new JdbcTemplate(pool), failing));
    }

    /** Returns a runner with the starter and transactions, but no handlers. */
    static ApplicationContextRunner starter(DataSource pool) {
        Class<?>[] starter = ImportCandidates.load(AutoConfiguration.class, null).getCandidates().stream()
                .filter(name -> name.startsWith("dev.fanout."))
                .map(name -> ClassUtils.resolveClassName(name, null))
                .toArray(Class<?>[]::new);
        return new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(starter))
                .withBean(DataSource.class, () -> pool, definition -> definition.setDestroyMethodName(""))
                .withBean(DataSourceTransactionManager.class, () -> new DataSourceTransactionManager(pool))
                .withUserConfiguration(Transactions.class);
    }

    public static void publish(ApplicationContext context, Object... events) {
        new TransactionTemplate(context.getBean(PlatformTransactionManager.class))
                .executeWithoutResult(status -> List.of(events).forEach(context::publishEvent));
    }

    /** Returns a line per handler and entity, with the events' numbers in the order of their delivery. */
    public static List<String> deliveries(TestDatabase database) {
        return database.column("""
                select concat_ws(' ', handler, id, string_agg(number::text, ',' order by no))
                  from public.delivery where id not like 'other-%' group by handler, id""");
    }
}
