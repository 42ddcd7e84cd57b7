// SPDX-License-Identifier: Apache-2.0
package com.example;

import dev.fanout.Append;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.postgres.PostgresStore;
import java.sql.Connection;
import java.time.OffsetDateTime;
import javax.sql.DataSource;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.Environment;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** Places one order with fanout-postgres alone, and exits when its standard input ends. */
@SpringBootApplication
public class Shop {

    private static final String MVC = "requestMappingHandlerAdapter";

    record OrderPlaced(String id, OffsetDateTime at) {}

    public static void main(String[] arguments) throws Exception {
        try (ConfigurableApplicationContext context = SpringApplication.run(Shop.class, arguments)) {
            DataSource pool = context.getBean(DataSource.class);
            System.out.println("pool=" + pool.getClass().getName());
            if (context.containsBean(MVC)) {
                Object mvc = context.getBean(MVC);
                System.out.println("converters="
                        + mvc.getClass().getMethod("getMessageConverters").invoke(mvc));
            }
            Environment settings = context.getEnvironment();
            DataSource direct = new DriverManagerDataSource(
                    settings.getProperty("spring.datasource.url"),
                    settings.getProperty("spring.datasource.username"),
                    settings.getProperty("spring.datasource.password"));
            placeOrder(pool, direct);
        }
    }

    private static void placeOrder(DataSource pool, DataSource direct) throws Exception {
        OrderPlaced placed = new OrderPlaced("o-1", OffsetDateTime.parse("2020-03-01T10:15:30+02:00"));
        try (Fanout<Connection> fanout = Fanout.builder(
                        PostgresStore.builder(pool).direct(direct).build())
                .stream("orders", stream -> stream.entities("order"))
                .child(
                        "order-view",
                        child -> child.of("orders").fromBeginning().projection(event -> {
                            if (placed.equals(event.payload().as(OrderPlaced.class))) {
                                new JdbcTemplate(pool).update("insert into order_view values (?)", placed.id());
                            }
                            return Outcome.applied();
                        }))
                .build()) {
            fanout.start();
            fanout.inTransaction(
                    tx -> fanout.append(tx, Append.to("order", "o-1").event("order.placed", placed)));
            System.in.read();
        }
    }
}
