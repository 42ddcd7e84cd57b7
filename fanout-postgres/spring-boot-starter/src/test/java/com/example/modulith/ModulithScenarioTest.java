// SPDX-License-Identifier: Apache-2.0
package com.example.modulith;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.context.TestConfiguration;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.event.EventListener;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.modulith.test.EnableScenarios;
import org.springframework.modulith.test.Scenario;
import org.springframework.retry.annotation.Backoff;
import org.springframework.retry.annotation.EnableRetry;
import org.springframework.retry.annotation.Recover;
import org.springframework.retry.annotation.Retryable;
import org.springframework.stereotype.Component;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;

/** Runs the recipe's forms of a {@code Scenario} and of a listener that retries. */
@FanoutTest
@Tag("long")
@ExtendWith(OutputCaptureExtension.class)
@SpringBootTest(webEnvironment = SpringBootTest.WebEnvironment.NONE)
@EnableScenarios
@DirtiesContext
class ModulithScenarioTest {

    private static TestDatabase database;

    @FanoutEvent(type = "order.completed", entity = "order", id = "orderId")
    record OrderCompleted(String orderId) {}

    record Invoiced(String orderId) {}

    @Configuration
    @EnableAutoConfiguration
    @EnableRetry
    @Import({ShippingHandler.class, Shipping.class})
    static class Application {
        @Autowired
        ApplicationEventPublisher publisher;

        @FanoutHandler("invoice")
        @Transactional(propagation = Propagation.REQUIRES_NEW)
        void invoice(OrderCompleted order) {
            publisher.publishEvent(new Invoiced(order.orderId()));
        }
    }

    // snippet: from-modulith-retry
    @Component
    record ShippingHandler(Shipping shipping) {
        @FanoutHandler("ship-order") // no transaction
        void on(OrderCompleted event) {
            shipping.ship(event);
        }
    }

    @Component
    static class Shipping {
        @Autowired
        JdbcTemplate jdbc;

        @Retryable(backoff = @Backoff(50))
        @Transactional // instead of @ApplicationModuleListener
        public void ship(OrderCompleted event) {
            jdbc.update("insert into shipment values (?) on conflict do nothing", event.orderId());
        }

        @Recover
        @Transactional
        public void giveUp(RuntimeException failure, OrderCompleted event) {
            jdbc.update("insert into unshipped values (?) on conflict do nothing", event.orderId());
        }
    }
    // end

    @BeforeAll
    static void prepare(TestDatabase given) {
        database = given;
        database.execute("create table shipment (id text primary key check (id <> 'refused'), attempt serial)");
        database.execute("create table unshipped (id text primary key)");
    }

    @DynamicPropertySource
    static void connect(DynamicPropertyRegistry properties) {
        properties.add("spring.datasource.url", database::jdbcUrl);
        properties.add("spring.datasource.username", database::user);
        properties.add("spring.datasource.password", database::password);
    }

    // snippet: from-modulith-scenario
    @TestConfiguration
    static class Seen {
        final List<Invoiced> events = new CopyOnWriteArrayList<>();

        @EventListener
        void on(Invoiced event) {
            events.add(event);
        }
    }

    @Test
    void a_completed_order_is_invoiced(Scenario scenario, @Autowired Seen seen) {
        scenario.publish(new OrderCompleted("1"))
                .andWaitAtMost(Duration.ofSeconds(60))
                .forStateChange(() -> seen.events.contains(new Invoiced("1")))
                .andVerify(arrived -> assertThat(arrived).isTrue());
    }
    // end

    @Test
    void the_recovery_commits_after_the_attempts_have_failed(Scenario scenario, CapturedOutput output) {
        scenario.publish(new OrderCompleted("refused"))
                .andWaitAtMost(Duration.ofSeconds(60))
                .forStateChange(() -> database.column("select id from unshipped"), ids -> !ids.isEmpty())
                .andVerify(ids -> assertThat(ids).containsExactly("refused"));

        assertThat(database.number("select last_value from shipment_attempt_seq"))
                .isGreaterThanOrEqualTo(3);
        assertThat(output.getAll()).doesNotContain("retries inside", "rollback-only");
    }
}
