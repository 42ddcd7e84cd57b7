// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static dev.fanout.spring.boot.internal.handlers.Applications.TIMEOUT;
import static dev.fanout.spring.boot.internal.handlers.Services.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.HandlerTimeoutException;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.OnReset;
import dev.fanout.spring.boot.autoconfigure.FanoutTransactionAutoConfiguration;
import dev.fanout.spring.boot.internal.handlers.Services.Order;
import dev.fanout.spring.boot.internal.handlers.Services.Service;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;

@FanoutTest
@Tag("long")
class HandlerAttributesTest {

    private static final String HISTORY = "fanout.streams.order.history=all";
    private static final List<Order> MAILS = new CopyOnWriteArrayList<>();

    private final TestDatabase database;
    private final Services services;

    HandlerAttributesTest(TestDatabase database) {
        this.database = database;
        this.services = new Services(database);
        MAILS.clear();
    }

    @AfterEach
    void stop() {
        services.close();
    }

    static class Mail {
        @FanoutHandler(value = "${name:mail}", renamedFrom = "${from:}")
        void on(Order order) {
            MAILS.add(order);
        }
    }

    private Service start(Class<?> bean, String... properties) {
        return services.start("shop", List.of(bean), properties);
    }

    private static List<Order> orders(int from, int to) {
        return IntStream.range(from, to).mapToObj(i -> new Order("o" + i)).toList();
    }

    private static void awaitMails(Service service, int count) {
        eventually().until(() -> MAILS.size() >= count);
        Drained.await(service.fanout(), TIMEOUT);
        assertThat(MAILS).containsExactlyInAnyOrderElementsOf(orders(0, count));
    }

    private static void awaitDetached(Service service, boolean reported) {
        eventually()
                .until(() -> service.problems().stream()
                                .anyMatch(problem -> problem.kind().equals("handler_detached"))
                        == reported);
    }

    @Test
    void a_rename_and_its_rollback_lose_no_mail_and_repeat_only_those_of_the_handover() {
        Service old = start(Mail.class);
        old.publish(orders(0, 10));
        awaitMails(old, 10);

        Service next = start(Mail.class, "name=confirm", "from=mail");
        old.publish(orders(10, 20));
        next.publish(orders(20, 30));
        // Until the old process notices the rename, it can make calls whose checkpoint is refused.
        eventually().until(() -> MAILS.containsAll(orders(0, 30)));
        Drained.await(next.fanout(), TIMEOUT);
        orders(10, 30).stream()
                .filter(order -> Collections.frequency(MAILS, order) == 2)
                .forEach(MAILS::remove);
        awaitMails(next, 30);

        services.stop(next);
        old.publish(orders(30, 40));
        awaitDetached(old, true);
        next = start(Mail.class, "name=confirm", "from=mail");
        awaitDetached(old, false);
        awaitMails(next, 40);

        services.stop(next);
        services.stop(old);
        Service rolledBack = start(Mail.class);
        rolledBack.publish(orders(40, 50));
        awaitDetached(rolledBack, true);
        rolledBack.fanout().children().rename("confirm", "mail");
        awaitMails(rolledBack, 50);
        eventually().untilAsserted(() -> assertThat(rolledBack.problems()).isEmpty());
    }

    @Test
    void a_renamed_handler_keeps_its_stream_and_its_backlog() {
        services.stop(start(Mail.class));
        start(Mail.class, "fanout.append-only=true").publish(orders(0, 5));

        Service next = start(Mail.class, "name=confirm", "from=mail", "fanout.streams.all.entities=order");
        awaitMails(next, 5);
        services.stop(next);

        Service reverted = start(Mail.class, "from=confirm");
        reverted.publish(orders(5, 10));
        awaitMails(reverted, 10);
    }

    static class Options {
        final List<Order> retained = new CopyOnWriteArrayList<>();
        volatile long remindedAt;

        @FanoutHandler(value = "retained", fromBeginning = true)
        void retained(Order order) {
            retained.add(order);
        }

        @FanoutHandler(value = "remind", delay = "1s")
        void remind(Order order) {
            remindedAt = System.nanoTime();
        }

        @FanoutHandler(value = "retry", retrySchedule = "10ms, 1d")
        void retry(Order order) {}
    }

    @Test
    void a_handler_takes_a_start_position_a_delay_and_a_retry_schedule() {
        Service old = start(Mail.class);
        old.publish(orders(0, 2));
        awaitMails(old, 2);

        Service next = start(Options.class);
        Options bean = next.context().getBean(Options.class);
        long publishedAt = System.nanoTime();
        next.publish(orders(2, 3));

        eventually().until(() -> bean.remindedAt != 0 && bean.retained.size() == 3);
        assertThat(Duration.ofNanos(bean.remindedAt - publishedAt)).isGreaterThanOrEqualTo(Duration.ofSeconds(1));
        assertThat(next.context().getBean(HandlerRegistry.class).handlers())
                .filteredOn(handler -> handler.name().equals("retry"))
                .flatMap(handler -> handler.child().retryIntervals())
                .containsExactly(Duration.ofMillis(10), Duration.ofDays(1));
    }

    static class Slow {
        final AtomicInteger calls = new AtomicInteger();
        final CountDownLatch laterCallTimedOut = new CountDownLatch(1);
        final List<Integer> networkTimeouts = new CopyOnWriteArrayList<>();

        @FanoutHandler(value = "slow", timeout = "1h")
        @Transactional
        void on(Order order, Connection tx) throws Exception {
            calls.incrementAndGet();
            laterCallTimedOut.await();
            networkTimeouts.add(tx.getNetworkTimeout());
        }

        @FanoutHandler("default-timeout")
        void on(Services.Invoice invoice) {
            try {
                laterCallTimedOut.await();
            } catch (InterruptedException timeout) {
                laterCallTimedOut.countDown();
            }
        }

        @OnReset("slow")
        void reset(Connection tx) {}
    }

    @Test
    void a_longer_timeout_covers_the_call_and_its_connection_also_in_a_rebuild() {
        Service shop = start(Slow.class, "fanout.handler-timeout=100ms", HISTORY);
        shop.publish(orders(0, 1));
        Slow bean = shop.context().getBean(Slow.class);
        eventually().until(() -> bean.calls.get() > 0);
        shop.publish(List.of(new Services.Invoice("1")));
        Drained.await(shop.fanout(), TIMEOUT);
        Applications.rebuild(shop.context(), "slow");

        assertThat(bean.networkTimeouts)
                .as("calls that were not interrupted")
                .hasSize(bean.calls.get())
                .hasSizeGreaterThanOrEqualTo(2)
                .allMatch(millis -> millis >= 3_600_000);
    }

    static class Hanging {
        @FanoutHandler(value = "hanging", timeout = "${timeout}", noRetryOn = HandlerTimeoutException.class)
        void on(Order order) throws InterruptedException {
            new CountDownLatch(1).await();
        }
    }

    @Test
    void a_shorter_timeout_interrupts_the_call_and_names_the_attribute() {
        Service shop = start(Hanging.class, "timeout=50ms");
        shop.publish(orders(0, 1));

        eventually()
                .untilAsserted(() ->
                        assertThat(shop.problems().toString()).contains("PT0.05S", "timeout of its @FanoutHandler"));
    }

    @EnableTransactionManagement
    static class Sales {
        private final JdbcTemplate jdbc;

        Sales(DataSource dataSource) {
            jdbc = new JdbcTemplate(dataSource);
        }

        @FanoutHandler("sales")
        @Transactional
        void on(Order order) {
            jdbc.update("insert into sale values (?)", order.id());
        }

        @OnReset("sales")
        void reset() {
            jdbc.update("delete from sale");
        }
    }

    @Test
    void only_a_handler_with_a_reset_method_is_rebuilt() {
        database.execute("create table sale as select 'stale'::text as id");
        Service old = start(Mail.class);
        old.publish(orders(0, 2));
        awaitMails(old, 2);
        services.stop(old);

        Service shop = services.start(
                "shop", List.of(Mail.class, Sales.class, FanoutTransactionAutoConfiguration.class), HISTORY);
        Applications.rebuild(shop.context(), "sales");

        assertThat(new JdbcTemplate(database.dataSource()).queryForList("select id from sale", String.class))
                .containsExactlyInAnyOrder("o0", "o1");
        assertThatThrownBy(() -> shop.fanout().rebuilds().start("mail")).hasMessageContaining("@OnReset(\"mail\")");
        awaitMails(shop, 2);
    }

    static class ResetsMail {
        @OnReset("mail")
        void reset() {
            MAILS.clear();
        }
    }

    @Test
    void another_bean_can_reset_a_plain_handler() {
        Service shop = services.start("shop", List.of(Mail.class, ResetsMail.class), HISTORY);
        shop.publish(orders(0, 2));
        awaitMails(shop, 2);
        MAILS.add(new Order("stale"));

        Applications.rebuild(shop.context(), "mail");
        awaitMails(shop, 2);
    }

    static class UnnamedReset extends Mail {
        @OnReset
        void reset() {}
    }

    static class AlsoResetsMail extends ResetsMail {}

    @Test
    void mistakes_fail_the_start() {
        assertThatThrownBy(() -> start(Hanging.class, "timeout=0s"))
                .hasStackTraceContaining("correct the attribute timeout");
        assertThatThrownBy(() -> start(ResetsMail.class)).hasStackTraceContaining("no @FanoutHandler is named 'mail'");
        assertThatThrownBy(() -> start(UnnamedReset.class))
                .hasStackTraceContaining("To reset a @FanoutHandler, name it");
        assertThatThrownBy(() -> services.start("shop", List.of(Mail.class, ResetsMail.class, AlsoResetsMail.class)))
                .hasStackTraceContaining("keep one @OnReset method");
    }
}
