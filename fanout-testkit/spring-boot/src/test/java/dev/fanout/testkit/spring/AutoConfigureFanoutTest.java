// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.fanout.Append;
import dev.fanout.Fanout;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Queue;
import dev.fanout.spring.boot.EventAppender;
import dev.fanout.spring.boot.FanoutCustomizer;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Bean;
import org.springframework.dao.InvalidDataAccessApiUsageException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.TestPropertySource;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

@Tag("long")
@SpringBootTest(
        classes = AutoConfigureFanoutTest.Shop.class,
        properties = {
            "fanout.streams.orders.entities=order",
            "fanout.retry-backoff=20ms",
            "fanout.lag.late=3s",
            "spring.datasource.hikari.jdbc-url=jdbc:unused:production"
        })
@AutoConfigureFanout
@DirtiesContext
class AutoConfigureFanoutTest {

    private static final Duration SHORT = Duration.ofMillis(200);
    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final Set<String> DATABASES = ConcurrentHashMap.newKeySet();

    @Autowired
    private Shop shop;

    @Autowired
    private Fanout<Connection> fanout;

    @Autowired
    private FanoutTester tester;

    @SpringBootConfiguration
    @EnableAutoConfiguration
    static class Shop {

        final List<String> viewed = new CopyOnWriteArrayList<>();
        final List<String> reminded = new CopyOnWriteArrayList<>();
        volatile boolean down;

        @Bean
        FanoutCustomizer children() {
            return builder -> builder.child(
                            "view",
                            child -> child.of("orders").projection(event -> {
                                if (down) {
                                    throw new IllegalStateException("the index is down");
                                }
                                viewed.add(event.entity().id());
                                return Outcome.applied();
                            }))
                    .child(
                            "reminder",
                            child -> child.of("orders")
                                    .delay(Duration.ofHours(1))
                                    .projection(event -> {
                                        reminded.add(event.entity().id());
                                        return Outcome.applied();
                                    }))
                    .child("mail", child -> child.of("orders").queue());
        }
    }

    @Test
    void waits_for_due_events_but_not_for_a_delay() throws Exception {
        place("1");

        tester.awaitCaughtUp();

        assertThat(shop.viewed).contains("1");
    }

    @Test
    void advancing_the_time_fires_timers_and_ends_delays(
            @Autowired EventAppender events, @Autowired TransactionTemplate transaction) throws Exception {
        Instant later = Instant.now().plus(Duration.ofMinutes(30));
        Append expired = Append.to("order", "expired").eventJson("order.expired", "{}");
        assertThatThrownBy(() -> events.schedule("expire", later, expired))
                .isInstanceOf(InvalidDataAccessApiUsageException.class);
        place("delayed");
        transaction.executeWithoutResult(status -> {
            events.schedule("expire", later, expired);
            events.schedule("cancel", later, Append.to("order", "cancelled").eventJson("order.expired", "{}"));
            assertThat(events.cancel("cancel")).isTrue();
        });

        tester.advanceTime(Duration.ofHours(1));

        assertThat(shop.viewed).contains("expired").doesNotContain("cancelled");
        assertThat(shop.reminded).contains("delayed");
    }

    @Test
    void a_timeout_names_the_child_and_its_failure() throws Exception {
        shop.down = true;
        try {
            place("2");
            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThatThrownBy(() -> tester.awaitCaughtUp(SHORT))
                            .hasMessageContainingAll("child 'view' is 1 event(s) behind", "the index is down"));
        } finally {
            shop.down = false;
        }
        tester.awaitCaughtUp();
    }

    @Test
    void time_advances_while_a_handler_fails_and_then_brings_its_retry() throws Exception {
        shop.down = true;
        try {
            place("retried");
            tester.advanceTime(Duration.ofMinutes(10));
            assertThat(shop.viewed).doesNotContain("retried");
        } finally {
            shop.down = false;
        }

        tester.advanceTime(Duration.ofMinutes(2));

        assertThat(shop.viewed).contains("retried");
    }

    @Test
    void waits_until_a_queue_is_empty() throws Exception {
        tester.awaitCaughtUp();
        Queue mail = fanout.queue("mail");
        mail.register(InstanceSpec.of("smtp"));
        place("3");
        tester.awaitCaughtUp();
        assertThatThrownBy(() -> tester.awaitQueueEmpty("mail", SHORT))
                .hasMessageContaining("instance 'smtp' has 1 item(s)");

        mail.acknowledge(mail.claim(10, PATIENCE));

        tester.awaitQueueEmpty("mail", PATIENCE);
    }

    @Test
    @Transactional
    void refuses_to_wait_inside_a_test_transaction() {
        assertThatThrownBy(tester::awaitCaughtUp).hasMessageContaining("remove @Transactional");
    }

    @Test
    @Transactional
    void refuses_to_reset_inside_a_test_transaction() {
        assertThatThrownBy(tester::reset).hasMessageContaining("@AfterTransaction");
    }

    @Test
    void a_reset_drops_failing_and_delayed_events() throws Exception {
        shop.down = true;
        place("before reset");
        tester.reset(() -> shop.down = false);
        place("after reset");

        tester.advanceTime(Duration.ofHours(1));

        assertThat(shop.viewed).contains("after reset").doesNotContain("before reset");
        assertThat(shop.reminded).contains("after reset").doesNotContain("before reset");
    }

    @Test
    void has_its_own_database(@Autowired JdbcTemplate jdbc, @Autowired TestDatabase database) {
        assertOwnDatabase(jdbc, database);
    }

    @Nested
    @TestPropertySource(properties = "fanout.node-name=second")
    class AnotherContext {

        @Test
        void has_its_own_database(@Autowired JdbcTemplate jdbc, @Autowired TestDatabase database) {
            assertOwnDatabase(jdbc, database);
        }
    }

    private static void assertOwnDatabase(JdbcTemplate jdbc, TestDatabase database) {
        assertThat(jdbc.queryForObject("SELECT current_database()", String.class))
                .isEqualTo(database.name());
        assertThat(DATABASES.add(database.name())).isTrue();
    }

    private void place(String id) throws Exception {
        fanout.inTransaction(tx -> fanout.append(tx, Append.to("order", id).event("order.placed", Map.of())));
    }
}
