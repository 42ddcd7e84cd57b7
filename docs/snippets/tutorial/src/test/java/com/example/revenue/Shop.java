// SPDX-License-Identifier: Apache-2.0
package com.example.revenue;

import static org.awaitility.Awaitility.await;

import com.example.revenue.Events.OrderSaved;
import com.example.revenue.Events.ProductSaved;
import dev.fanout.Fanout;
import dev.fanout.cli.InProcessCli;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.TestDatabase;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.support.TransactionTemplate;

/** A shop on default streams whose history was pruned before it deployed {@link Revenue}. */
final class Shop implements AutoCloseable {

    static final Duration PATIENCE = Duration.ofMinutes(3);
    private static final Path PAGE = Path.of("..", "..", "recipes", "add-a-read-model.md");

    /** The first release, which sends a mail for each order. */
    @EnableAutoConfiguration
    static class Application {
        final AtomicInteger mails = new AtomicInteger();

        @FanoutHandler("mail")
        public void send(OrderSaved order) {
            mails.incrementAndGet();
        }
    }

    private final TestDatabase database;
    private final ConfigurableApplicationContext context;

    /** Places 20 orders of 4 products, waits until a window of 7 days has pruned them, and deploys the model. */
    Shop(TestDatabase database) throws IOException {
        this.database = database;
        database.reset();
        database.execute("""
                create table product (id bigint primary key, category text);
                create table orders (id bigint primary key, product_id bigint, cents int)
                """);
        try (ConfigurableApplicationContext old = start("20ms", Application.class)) {
            JdbcTemplate jdbc = old.getBean(JdbcTemplate.class);
            old.getBean(TransactionTemplate.class).executeWithoutResult(status -> {
                for (long id = 0; id < 4; id++) {
                    jdbc.update("insert into product values (?, ?)", id, "category " + id);
                    old.publishEvent(new ProductSaved(id, "category " + id));
                }
                for (int id = 1; id <= 20; id++) {
                    jdbc.update("insert into orders values (?, ?, ?)", id, id % 4, id);
                    old.publishEvent(new OrderSaved(id, id % 4, id));
                }
            });
            Drained.await(old.getBean(Fanout.class), PATIENCE);
            await().atMost(PATIENCE).until(() -> database.number("select count(*) from fanout.outbox") == 0);
            database.execute("update fanout.event set occurred_at = now() - interval '30 days';"
                    + " update fanout.log set committed_at = now() - interval '30 days'");
            // Each stream keeps its last event.
            await().atMost(PATIENCE).until(() -> database.number("select count(*) from fanout.event") == 2);
        }
        database.execute(sql("create table"));
        context = start("1s", Application.class, Revenue.class);
        drain();
    }

    private ConfigurableApplicationContext start(String reconcileInterval, Class<?>... sources) {
        return new SpringApplicationBuilder(sources)
                .run(
                        "--spring.config.name=none",
                        "--spring.main.web-application-type=none",
                        "--spring.datasource.url=" + database.jdbcUrl(),
                        "--spring.datasource.username=" + database.user(),
                        "--spring.datasource.password=" + database.password(),
                        "--fanout.streams.order.history=7d",
                        "--fanout.streams.product.history=7d",
                        "--fanout.reconcile-interval=" + reconcileInterval);
    }

    /** Returns the page's block of SQL that starts with these words. */
    static String sql(String start) throws IOException {
        return Pattern.compile("```sql\n(.*?)```", Pattern.DOTALL)
                .matcher(Files.readString(PAGE))
                .results()
                .map(block -> block.group(1))
                .filter(block -> block.startsWith(start))
                .findFirst()
                .orElseThrow();
    }

    /** Runs the page's procedure for the products and then for the orders. */
    void importRows() throws IOException {
        database.execute(sql("create or replace procedure"));
        sql("call").lines().forEach(call -> database.execute(call));
    }

    void inTransaction(Runnable request) {
        context.getBean(TransactionTemplate.class).executeWithoutResult(status -> request.run());
    }

    JdbcTemplate jdbc() {
        return context.getBean(JdbcTemplate.class);
    }

    void publish(Object event) {
        context.publishEvent(event);
    }

    void drain() {
        Drained.await(context.getBean(Fanout.class), PATIENCE);
    }

    int mails() {
        return context.getBean(Application.class).mails.get();
    }

    /** Runs the {@code fanout} command, and returns its output. */
    String fanout(String... arguments) {
        return InProcessCli.run(
                List.of(arguments),
                Map.of(
                        "DATABASE_URL",
                        database.jdbcUrl(),
                        "PGUSER",
                        database.user(),
                        "PGPASSWORD",
                        database.password()));
    }

    /** Runs the page's comparison of the model with the shop's tables. */
    long wrongRows() throws IOException {
        return database.number(sql("select count"));
    }

    @Override
    public void close() {
        context.close();
    }
}
