// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import java.util.Objects;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

/** One process of {@link ReplicatedApplicationTest}. It places orders while the table {@code shop} says that it is open. */
@EnableAutoConfiguration
@Import(DefaultTenantContext.class)
public class ReplicatedShop {

    static final int KILLED_BY_EVENT = 42;

    @FanoutEvent(type = "order.placed", entity = "order", id = "id")
    record OrderPlaced(long id, boolean fatal) {}

    static class Handlers {
        private final JdbcTemplate jdbc;

        Handlers(JdbcTemplate jdbc) {
            this.jdbc = jdbc;
        }

        @FanoutHandler("send-mail")
        public void sendMail(OrderPlaced order) {
            if (order.fatal()) {
                Runtime.getRuntime().halt(KILLED_BY_EVENT);
            }
            jdbc.update("insert into mail values (?)", order.id());
        }

        /** Reads and then writes without a lock, so overlapping calls lose an update. */
        @FanoutHandler("book")
        @Transactional
        public void book(OrderPlaced order) throws InterruptedException {
            long total = Objects.requireNonNull(jdbc.queryForObject("select orders from total", Long.class));
            Thread.sleep(10); // simulated work
            jdbc.update("update total set orders = ?", total + 1);
            jdbc.update("insert into booking values (?)", order.id());
        }
    }

    public static void main(String[] arguments) throws InterruptedException {
        ConfigurableApplicationContext context = new SpringApplicationBuilder(ReplicatedShop.class, Handlers.class)
                .web(WebApplicationType.NONE)
                .run(arguments);
        JdbcTemplate jdbc = context.getBean(JdbcTemplate.class);
        TransactionTemplate transactions = context.getBean(TransactionTemplate.class);
        System.out.println("shop is ready");
        while (context.isActive()) {
            try {
                transactions.executeWithoutResult(transaction -> placeOrders(jdbc, context));
            } catch (RuntimeException failure) {
                // The table orders shows whether the transaction committed.
                System.out.println("order failed: " + failure);
            }
            Thread.sleep(400); // simulated work
        }
    }

    private static void placeOrders(JdbcTemplate jdbc, ConfigurableApplicationContext context) {
        if (jdbc.queryForList("select open from shop where open for share").isEmpty()) {
            return;
        }
        for (int i = 0; i < 2; i++) {
            boolean fatal = jdbc.update("delete from fatal_request") > 0;
            Long id = jdbc.queryForObject("insert into orders (fatal) values (?) returning id", Long.class, fatal);
            context.publishEvent(new OrderPlaced(Objects.requireNonNull(id), fatal));
        }
    }
}
