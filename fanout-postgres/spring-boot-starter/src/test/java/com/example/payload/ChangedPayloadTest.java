// SPDX-License-Identifier: Apache-2.0
package com.example.payload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Fanout;
import dev.fanout.Upcaster;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.transaction.support.TransactionTemplate;

/** Runs the guide's chapter on changing a payload. */
@FanoutTest
@Tag("long")
class ChangedPayloadTest {

    @FanoutEvent(type = "order.placed", entity = "order", id = "id")
    record OldPlaced(String id, String email, String item, int cents) {}

    @FanoutEvent(type = "order.placed", entity = "order", id = "id")
    record Placed(String id, String email, String product, int cents, int quantity) {}

    @EnableAutoConfiguration
    static class OldRelease {
        @FanoutHandler("log")
        void on(OldPlaced order) {}
    }

    @EnableAutoConfiguration
    static class NewRelease {
        static final List<Placed> received = new CopyOnWriteArrayList<>();

        // snippet: changed-payload
        @Bean
        Upcaster orderPlacedRevision2() {
            return Upcaster.ofMap("order.placed", 1, order -> {
                order.putIfAbsent("quantity", 1);
                if (order.containsKey("item")) {
                    order.put("product", order.remove("item"));
                }
            });
        }
        // end

        @FanoutHandler("log")
        void on(Placed order) {
            received.add(order);
        }
    }

    /** Removes {@code email} and {@code cents}, renames {@code item}, and adds an object. */
    @FanoutEvent(type = "order.placed", entity = "order", id = "id")
    record WithObjects(String id, String product, Integer quantity) {}

    @EnableAutoConfiguration
    static class WithoutUpcaster {
        final List<WithObjects> withObjects = new CopyOnWriteArrayList<>();
        final List<Placed> withInt = new CopyOnWriteArrayList<>();

        @FanoutHandler("objects")
        void onObjects(WithObjects order) {
            withObjects.add(order);
        }

        @FanoutHandler("int")
        void onInt(Placed order) {
            withInt.add(order);
        }
    }

    private static void publish(ApplicationContext context, Object event) {
        context.getBean(TransactionTemplate.class).executeWithoutResult(status -> context.publishEvent(event));
    }

    @Test
    void an_upcaster_fills_the_new_field_and_the_renamed_one(TestDatabase database) {
        database.reset();
        ApplicationContextRunner runner = new ApplicationContextRunner()
                .withBean(DataSource.class, database::dataSource, definition -> definition.setDestroyMethodName(""));
        runner.withUserConfiguration(OldRelease.class)
                .withPropertyValues("fanout.append-only=true")
                .run(context -> publish(context, new OldPlaced("1", "ada", "teapot", 25)));

        runner.withUserConfiguration(NewRelease.class).run(context -> {
            Placed current = new Placed("1", "ada", "cup", 9, 3);
            publish(context, current);
            await().atMost(Duration.ofSeconds(60))
                    .untilAsserted(() -> assertThat(NewRelease.received)
                            .containsExactly(new Placed("1", "ada", "teapot", 25, 1), current));
        });
    }

    @Test
    void without_an_upcaster_an_added_int_parks_the_event(TestDatabase database) {
        database.reset();
        new ApplicationContextRunner()
                .withBean(DataSource.class, database::dataSource, definition -> definition.setDestroyMethodName(""))
                .withUserConfiguration(WithoutUpcaster.class)
                // By default, a handler retries its only event for 15 minutes before parking it.
                .withPropertyValues("fanout.undecided-for=100ms", "fanout.retry-backoff=10ms")
                .run(context -> {
                    Fanout<?> fanout = context.getBean(Fanout.class);
                    WithoutUpcaster handlers = context.getBean(WithoutUpcaster.class);
                    publish(context, new OldPlaced("1", "ada", "teapot", 25));
                    Drained.await(fanout, Duration.ofSeconds(60));

                    assertThat(handlers.withObjects).containsExactly(new WithObjects("1", null, null));
                    assertThat(handlers.withInt).isEmpty();
                    assertThat(fanout.children().parked("int")).hasSize(1);
                });
    }
}
