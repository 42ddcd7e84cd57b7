// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.spring.boot.EventAppender;
import dev.fanout.spring.boot.FanoutConsumer;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.FanoutSubscriber;
import dev.fanout.spring.boot.OnEvent;
import dev.fanout.spring.boot.autoconfigure.FanoutTransactionAutoConfiguration;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.dao.InvalidDataAccessApiUsageException;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

/** Schedules an event that has a tenant, and cancels it with {@code cancel(key)}. */
@FanoutTest
@Tag("long")
class CancelTenantTest {

    private static final List<String> CALLERS = List.of("handler", "list", "fallback", "consumer", "subscriber");

    @FanoutEvent(type = "order.paid", entity = "order", id = "id", tenant = "shop")
    record Paid(String shop, int id) {}

    @FanoutEvent(type = "order.expired", entity = "order", id = "id", tenant = "shop")
    record Expired(String shop, int id) {}

    @EnableTransactionManagement(proxyTargetClass = true)
    static class Transactions {}

    static class Deadlines {
        private final EventAppender events;

        Deadlines(EventAppender events) {
            this.events = events;
        }

        @Transactional
        @FanoutHandler("single")
        public void single(Paid order) {
            events.cancel("handler");
        }

        @Transactional
        @FanoutHandler("list")
        public void list(List<Paid> orders) {
            orders.forEach(order -> events.cancel("list"));
        }

        @Transactional
        @FanoutHandler(value = "failing", maxAttempts = "1", fallback = "giveUp")
        public void fail(Paid order) {
            throw new IllegalArgumentException("a planned failure");
        }

        public void giveUp(Paid order, String cause) {
            events.cancel("fallback");
        }

        @Transactional
        @FanoutSubscriber(stream = "orders", onGap = "gap")
        public void receive(Paid order) {
            events.cancel("subscriber");
        }

        public void gap() {}
    }

    @FanoutConsumer(queue = "jobs", stream = "orders", tenant = FanoutConsumer.ALL_TENANTS, fromBeginning = true)
    static class Jobs {
        private final EventAppender events;

        Jobs(EventAppender events) {
            this.events = events;
        }

        @Transactional
        @OnEvent
        public void consume(Paid order) {
            events.cancel("consumer");
        }
    }

    @Test
    void each_kind_of_method_cancels_in_the_tenant_of_its_event(TestDatabase database) {
        database.reset();
        try (HikariDataSource pool = database.pool(8)) {
            Applications.runner(pool, Transactions.class, Deadlines.class, Jobs.class)
                    .withConfiguration(AutoConfigurations.of(FanoutTransactionAutoConfiguration.class))
                    .run(context -> {
                        EventAppender events = context.getBean(EventAppender.class);
                        var transactions = new TransactionTemplate(context.getBean(DataSourceTransactionManager.class));
                        Instant dueAt = Instant.now().plus(Duration.ofDays(1));
                        transactions.executeWithoutResult(status -> Stream.of("acme", "globex", "unpaid")
                                .forEach(shop ->
                                        CALLERS.forEach(key -> events.schedule(key, dueAt, new Expired(shop, 1)))));
                        assertThatThrownBy(() -> transactions.execute(status -> events.cancel("handler")))
                                .isInstanceOf(InvalidDataAccessApiUsageException.class)
                                .hasMessageContaining("pass the tenant");

                        transactions.executeWithoutResult(status -> {
                            context.publishEvent(new Paid("acme", 1));
                            context.publishEvent(new Paid("globex", 1));
                        });

                        Awaitility.await()
                                .atMost(Applications.TIMEOUT)
                                .untilAsserted(() -> assertThat(
                                                database.column("select tenant || ' ' || key from fanout.timers"))
                                        .containsExactlyInAnyOrderElementsOf(CALLERS.stream()
                                                .map(key -> "unpaid " + key)
                                                .toList()));
                    });
        }
    }
}
