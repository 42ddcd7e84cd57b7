// SPDX-License-Identifier: Apache-2.0
package com.example.charges;

import static com.example.support.Applications.PATIENCE;
import static com.example.support.Applications.publish;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.example.support.Applications;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.context.ConfigurableApplicationContext;

/** Runs the manual's handler and consumer that stop after three attempts. */
@FanoutTest
@Tag("long")
class ChargesTest {

    private final List<String> keys = new CopyOnWriteArrayList<>();
    private final List<String> cancelled = new CopyOnWriteArrayList<>();
    private TestDatabase database;

    @BeforeEach
    void placeOrders(TestDatabase database) {
        this.database = database;
        database.reset();
        database.execute("create table orders (id text primary key, state text, cause text)");
        database.execute("insert into orders values ('7', 'PLACED'), ('8', 'PLACED')");
    }

    @Test
    void the_handler_tries_three_times_and_its_fallback_gets_the_cause() {
        try (var application = start(Charges.class, "--fanout.retry-schedule=1s")) {
            publish(application, new OrderPlaced("7", 700), new OrderPlaced("8", 800));

            assertThreeTries();
            assertThat(database.column("select cause from orders where id = '7'"))
                    .singleElement()
                    .asString()
                    .contains("card declined");
        }
    }

    @Test
    void the_fallback_cancels_a_charge_whose_order_could_not_be_updated() {
        database.execute("alter table orders add check (state <> 'PAID')");
        try (var application = start(Charges.class, "--fanout.retry-schedule=1s")) {
            publish(application, new OrderPlaced("8", 800));

            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(database.column("select state from orders where id = '8'"))
                            .containsExactly("FAILED"));
            assertThat(cancelled).containsExactly("charge-8");
        }
    }

    @Test
    void the_consumer_tries_three_times_across_a_restart() {
        String stream = "--fanout.streams.order.entities=order";
        try (var application = start(ChargeJobs.class, stream)) {
            publish(application, new OrderPlaced("7", 700), new OrderPlaced("8", 800));
            await().atMost(PATIENCE).until(() -> keys.containsAll(List.of("charge-7", "charge-8")));
        }
        try (var restarted = start(ChargeJobs.class, stream)) {
            assertThat(restarted.isRunning()).isTrue();
            assertThreeTries();
        }
    }

    private void assertThreeTries() {
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(database.column("select state from orders order by id"))
                        .containsExactly("FAILED", "PAID"));
        assertThat(keys).containsExactlyInAnyOrder("charge-7", "charge-7", "charge-7", "charge-8");
    }

    private ConfigurableApplicationContext start(Class<?> bean, String argument) {
        Payments payments = new Payments() {
            @Override
            public void charge(long cents, String key) {
                keys.add(key);
                if (cents == 700) {
                    throw new IllegalStateException("card declined");
                }
            }

            @Override
            public void cancel(String key) {
                cancelled.add(key);
            }
        };
        return Applications.of(database, bean)
                .initializers(starting -> starting.getBeanFactory().registerSingleton("payments", payments))
                .run(argument);
    }
}
