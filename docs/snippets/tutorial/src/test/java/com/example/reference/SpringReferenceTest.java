// SPDX-License-Identifier: Apache-2.0
package com.example.reference;

import static com.example.support.Applications.PATIENCE;
import static com.example.support.Applications.publish;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.example.support.Applications;
import dev.fanout.Append;
import dev.fanout.Fanout;
import dev.fanout.spring.boot.EventAppender;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import dev.fanout.testkit.TestTime;
import java.time.Duration;
import java.util.Map;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Primary;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Runs the Spring examples of the reference, each in an application of its own. */
@FanoutTest
@Tag("long")
class SpringReferenceTest {

    private static final OrderPlaced ADA = new OrderPlaced("7", "ada", 700);
    private static final OrderPlaced BOB = new OrderPlaced("8", "bob", 800);

    private final Remote remote = new Remote();
    private TestDatabase database;

    @BeforeEach
    void createTables(TestDatabase database) {
        this.database = database;
        database.reset();
        database.execute("""
                create table orders (id text primary key, customer text);
                create table total (customer text primary key, cents bigint);
                create table booking (id text, cents bigint, transaction bigint default txid_current());
                create table sale (event uuid primary key, cents bigint)""");
    }

    @Test
    void handlers_receive_a_committed_event_and_none_that_rolled_back() {
        try (var application = start(null, Orders.class, Confirmations.class, Totals.class)) {
            Orders orders = application.getBean(Orders.class);
            application.getBean(TransactionTemplate.class).executeWithoutResult(transaction -> {
                orders.place(BOB);
                transaction.setRollbackOnly();
            });
            orders.place(ADA);
            drain(application);

            assertThat(remote.calls).containsExactly("send ada");
            assertThat(database.column("select customer || cents from total")).containsExactly("ada700");
        }
    }

    @Test
    void a_rebuild_resets_the_totals_and_fills_them_again() {
        try (var application = start(null, Totals.class)) {
            publish(application, ADA, new OrderPlaced("9", "ada", 1));
            drain(application);
            database.execute("update total set cents = 5");

            Fanout<?> fanout = application.getBean(Fanout.class);
            fanout.rebuilds().start("totals");

            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(database.column("select cents::text from total"))
                            .containsExactly("701"));
        }
    }

    @Test
    void a_renamed_handler_continues_at_its_position() {
        try (var application = start(null, Confirmations.class)) {
            publish(application, ADA);
            drain(application);
        }
        try (var application = Applications.of(database, Orders.class).run("--fanout.streams.order.entities=order")) {
            publish(application, BOB);
        }
        try (var application = start(null, RenamedConfirmations.class)) {
            drain(application);
            assertThat(remote.calls).containsExactly("send ada", "send bob");
        }
    }

    @Test
    void a_handler_gets_the_events_id() {
        try (var application = start(null, KeyedConfirmations.class)) {
            publish(application, ADA);
            drain(application);

            assertThat(remote.calls)
                    .containsExactlyElementsOf(database.column("select 'send ada ' || id from fanout.event"));
        }
    }

    @Test
    void requires_new_gives_each_event_its_own_transaction() {
        try (var application = start(null, Bookings.class)) {
            publish(application, ADA, BOB);
            drain(application);

            assertThat(database.number("select count(distinct transaction) from booking"))
                    .isEqualTo(2);
        }
    }

    @Test
    void a_handler_writes_through_another_transaction_manager() {
        var reporting = database.pool(2);
        var manager = new JdbcTransactionManager(reporting);
        try (var application = Applications.of(database, OwnManager.class)
                .initializers((GenericApplicationContext starting) -> {
                    starting.getBeanFactory().registerSingleton("reporting", manager);
                    starting.registerBean(Reports.class, () -> new Reports(new JdbcTemplate(reporting)));
                })
                .run("--fanout.streams.order.entities=order")) {
            publish(application, ADA, BOB);
            drain(application);

            assertThat(database.number("select sum(cents) from sale")).isEqualTo(1500);
        }
    }

    static class OwnManager {
        @Bean
        @Primary
        JdbcTransactionManager transactionManager(DataSource dataSource) {
            return new JdbcTransactionManager(dataSource);
        }
    }

    @Test
    void a_delayed_handler_waits_three_days() {
        try (var application = start(null, Reviews.class)) {
            publish(application, ADA);
            Fanout<?> fanout = application.getBean(Fanout.class);

            TestTime.advance(Duration.ofHours(71), fanout);
            assertThat(remote.calls).isEmpty();
            TestTime.advance(Duration.ofHours(1), fanout);
            assertThat(remote.calls).containsExactly("send ada");
        }
    }

    @Test
    void only_the_handler_that_declares_it_drops_behind() {
        try (var application = start("reference/projections.md", OrderStatistics.class, Confirmations.class)) {
            publish(application, ADA);
            drain(application);

            assertThat(application.getBean(OrderStatistics.class).orders.sum()).isEqualTo(1);
            assertThat(database.column("select child from fanout.attachment where drop_behind"))
                    .containsExactly("statistics");
            assertThat(database.column("select name from fanout.stream where retention = '14 days'"))
                    .containsExactly("orders");
        }
    }

    @Test
    void a_method_for_a_base_class_receives_a_subclass() {
        try (var application = start(null, PaymentReceipts.class)) {
            var payment = new PaymentReceipts.CardPayment();
            payment.customer = "ada";
            publish(application, payment);
            drain(application);

            assertThat(remote.calls).containsExactly("send ada");
        }
    }

    @Test
    void a_property_gives_a_handler_its_rate_limit() {
        try (var application = start("reference/rate-limits.md", Shipments.class)) {
            publish(application, ADA);
            drain(application);

            assertThat(remote.calls).containsExactly("ship 7");
            assertThat(database.column("select r::text from fanout.rate_limits r"))
                    .satisfiesExactlyInAnyOrder(
                            limit -> assertThat(limit).startsWith("(warehouse,CHILD,,,20/s,"),
                            limit -> assertThat(limit).startsWith("(warehouse,REBUILD,,,200/s,"));
        }
    }

    @Test
    void a_projection_sends_each_event_to_its_most_specific_method() {
        try (var application = start("reference/projections.md", OrderSearch.class)) {
            publish(application, ADA);
            application
                    .getBean(TransactionTemplate.class)
                    .executeWithoutResult(transaction -> application
                            .getBean(EventAppender.class)
                            .append(Append.to("order", "7").deleted()));
            drain(application);

            assertThat(remote.calls).hasSize(2).endsWith("delete 7");
            assertThat(remote.calls.get(0)).startsWith("put 7").contains("ada");
        }
    }

    @Test
    void a_filter_passes_only_the_matching_payloads() {
        try (var application = start("reference/projections.md", AdasOrders.class)) {
            publish(application, BOB, ADA);
            drain(application);

            assertThat(remote.calls).containsExactly("put 7 " + ADA);
        }
    }

    @Test
    void a_consumer_runs_a_job_for_each_event() {
        try (var application = start("reference/queues.md", Invoices.class)) {
            publish(application, ADA, BOB);

            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(remote.calls).containsExactlyInAnyOrder("render 7", "render 8"));
        }
    }

    @Test
    void a_subscriber_evicts_only_the_changed_order() {
        try (var application = start("reference/subscriptions.md", OrderCache.class)) {
            Map<String, String> cache = application.getBean(OrderCache.class).cache;
            cache.put("8", "old");
            publish(application, BOB);
            await().atMost(PATIENCE).until(cache::isEmpty); // The call of onGap at the start has passed too.

            cache.putAll(Map.of("7", "old", "9", "old"));
            publish(application, ADA);

            await().atMost(PATIENCE).untilAsserted(() -> assertThat(cache).containsOnlyKeys("9"));
        }
    }

    @Test
    void a_timer_expires_only_the_unpaid_order() {
        try (var application = start("reference/projections.md", Deadlines.class)) {
            Deadlines deadlines = application.getBean(Deadlines.class);
            deadlines.reserve("7");
            deadlines.reserve("8");
            deadlines.pay("7");

            TestTime.advance(Duration.ofMinutes(31), application.getBean(Fanout.class));

            assertThat(database.column("select payload ->> 'id' from fanout.event"))
                    .containsExactly("8");
            assertThatThrownBy(() -> deadlines.pay("8")).hasMessage("the order has expired");
        }
    }

    /** Starts the beans with the first properties of the page, if one is given. */
    private ConfigurableApplicationContext start(@Nullable String page, Class<?>... beans) {
        return Applications.of(database, beans)
                .properties(page == null ? new String[0] : Applications.allProperties(page))
                .initializers(starting -> starting.getBeanFactory().registerSingleton("remote", remote))
                .run();
    }

    private static void drain(ConfigurableApplicationContext application) {
        Drained.await(application.getBean(Fanout.class), PATIENCE);
    }
}
